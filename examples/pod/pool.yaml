# Clusters of two nodes, each a privileged pod. For trusted jobs only.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: pod-pool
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
      workers: 1
    # Of each node.
    memory: 2Gi
    cores: 2
