# Adds what kubeadm needs on test hosts to a generated cluster. Joining nodes read the component configurations from the cluster.
resources: [cluster.yaml]
patches:
- target: {kind: KubeadmControlPlane}
  patch: |
    - {op: add, path: /spec/kubeadmConfigSpec/initConfiguration/nodeRegistration/ignorePreflightErrors, value: [SystemVerification]}
    - {op: add, path: /spec/kubeadmConfigSpec/joinConfiguration/nodeRegistration/ignorePreflightErrors, value: [SystemVerification]}
    - {op: add, path: /spec/kubeadmConfigSpec/files/-, value: {path: /run/kubeadm/components.yaml, content: COMPONENTS}}
    - {op: add, path: /spec/kubeadmConfigSpec/preKubeadmCommands/-, value: "cat /run/kubeadm/components.yaml >>/run/kubeadm/kubeadm.yaml"}
- target: {kind: KubeadmConfigTemplate}
  patch: |
    - {op: add, path: /spec/template/spec/joinConfiguration/nodeRegistration/ignorePreflightErrors, value: [SystemVerification]}
