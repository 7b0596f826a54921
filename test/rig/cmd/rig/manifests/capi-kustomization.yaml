# The rig's changes to a provider of Cluster API.
resources: [UPSTREAM]
generatorOptions: {disableNameSuffixHash: true}
secretGenerator:
- name: PREFIX-webhook-service-cert
  namespace: PREFIX-system
  type: kubernetes.io/tls
  files: [tls.crt, tls.key]
patches:
# The managers have a fixed user ID.
- target: {kind: Namespace}
  patch: |
    - {op: add, path: /metadata/labels/rig.guestcluster.opdev.io~1scc, value: none}
# On a busy machine, a lost lease or a slow probe would restart them.
- target: {kind: Deployment}
  patch: |
    - {op: replace, path: /spec/template/spec/containers/0/image, value: "IMAGE"}
    - {op: add, path: /spec/template/spec/containers/0/args/-, value: --leader-elect=false}
    - {op: remove, path: /spec/template/spec/containers/0/livenessProbe}
    - {op: add, path: /spec/template/spec/containers/0/readinessProbe/timeoutSeconds, value: 30}
    - {op: add, path: /spec/template/spec/containers/0/readinessProbe/periodSeconds, value: 3}
