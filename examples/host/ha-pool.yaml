apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: host-ha-pool
  namespace: clusters
spec:
  type: host
  minSize: 1
  # Each cluster keeps four hosts, and needs a fifth while it starts.
  maxSize: 1
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    defaultTTL: 2h
    maxTTL: 8h
    maxPerNamespace: 1
  template:
    host:
      inventoryRef:
        name: ha-lab
      controlPlane:
        replicas: 3
        hostSelector:
          matchLabels:
            role: control-plane
      workers:
        replicas: 1
      bootstrap:
        # InPlace needs no fifth host.
        mode: Temporary
