# A single-node cluster with changes to kubeadm's configuration: docs/reference/host-software.md.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: host-patched-pool
  namespace: clusters
spec:
  type: host
  maxSize: 1
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    maxTTL: 8h
    maxPerNamespace: 1
  template:
    host:
      inventoryRef:
        name: lab
      kubeadmPatches: |
        kind: ClusterConfiguration
        apiServer:
          extraArgs: {runtime-config: api/beta=true}
        ---
        kind: KubeletConfiguration
        maxPods: 200
