# OKD, the community distribution of OpenShift. It needs no account and no pull secret.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: okd-pool
  namespace: clusters
spec:
  type: crc
  warmSpares: 1
  maxSize: 3
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    maxTTL: 8h
    maxPerNamespace: 2
  template:
    crcPreset: okd
    # A tag of quay.io/crcont/okd-bundle.
    crcVersion: "4.22.0-okd-scos.10"
    vmCPURequest: 2
