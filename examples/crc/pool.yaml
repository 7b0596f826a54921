apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: crc-pool
  namespace: clusters
spec:
  type: crc
  minSize: 1
  warmSpares: 1
  maxSize: 3
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    defaultTTL: 2h
    maxTTL: 8h
    maxPerNamespace: 2
  template:
    # The bundle's OpenShift version. A bundle is prepared once and shared.
    crcVersion: "4.22.14"
    # Without this, a VM reserves only a tenth of its cores.
    vmCPURequest: 2
    pullSecretRef:
      name: pull-secret
