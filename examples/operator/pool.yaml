# Clusters of one node with OLM. For trusted jobs only.
# First run kubectl guestcluster init --pools pod-clusters --type pod, and apply install-olm.yaml.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: operator-pool
  namespace: pod-clusters
spec:
  type: pod
  warmSpares: 1
  maxSize: 2
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    defaultTTL: 1h
    maxTTL: 4h
    maxPerNamespace: 2
  template:
    pod:
      image: docker.io/kindest/node:v1.38.0
    memory: 4Gi
    cores: 2
    setup:
      pipeline: install-olm
      timeout: 15m
      params:
        release: https://github.com/operator-framework/operator-lifecycle-manager/releases/download/v0.46.0
        image: ghcr.io/fluxcd/flux-cli:v2.7.2
