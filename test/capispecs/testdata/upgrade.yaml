# No host is free, so each control plane is deleted first. Both versions use the older one's etcd, because
# the rig's two builds of etcd are more than a minor version apart.
# The spec expects kube-proxy's image to be in registry.k8s.io, so containerd gets the rig's registry as its mirror.
- target: {kind: KubeadmControlPlane}
  patch: |
    - {op: add, path: /spec/rollout, value: {strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0}}}}
    - {op: replace, path: /spec/kubeadmConfigSpec/clusterConfiguration/imageRepository, value: registry.k8s.io}
    - {op: add, path: /spec/kubeadmConfigSpec/clusterConfiguration/dns, value: {imageRepository: "${IMAGE_REPOSITORY}"}}
    - {op: add, path: /spec/kubeadmConfigSpec/clusterConfiguration/etcd, value: {local: {imageTag: 3.5.21-0}}}
    - op: add
      path: /spec/kubeadmConfigSpec/files/-
      value:
        path: /etc/containerd/certs.d/registry.k8s.io/hosts.toml
        content: |
          server = "${REGISTRY_MIRROR}"
          override_path = true
- target: {kind: KubeadmConfigTemplate}
  patch: |
    - op: add
      path: /spec/template/spec/files
      value:
      - path: /etc/containerd/certs.d/registry.k8s.io/hosts.toml
        content: |
          server = "${REGISTRY_MIRROR}"
          override_path = true
