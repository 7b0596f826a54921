apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: host-pool
  namespace: clusters
spec:
  type: host
  minSize: 1
  # Each cluster uses three hosts.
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
        name: lab
      # VXLAN also works on cloud VMs, and needs 8473/udp between the hosts. Without
      # this line, hosts in one subnet route pod traffic, which cloud networks drop.
      cni: VXLAN
      controlPlane:
        hostSelector:
          matchLabels:
            role: control-plane
      workers:
        replicas: 2
