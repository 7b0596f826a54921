# Two nodes on cloud VMs, or on another network that drops packets with pod addresses.
# The hosts must reach each other on 8473/udp.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: host-vxlan-pool
  namespace: clusters
spec:
  type: host
  maxSize: 1
  allowedNamespaces:
    matchLabels:
      kubernetes.io/metadata.name: ci
  lease:
    maxTTL: 8h
    maxPerNamespace: 1
  template:
    host:
      inventoryRef:
        name: lab
      cni: VXLAN
      workers:
        replicas: 1
