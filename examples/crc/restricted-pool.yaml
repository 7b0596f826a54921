# Clusters behind a proxy that accept only known clients: docs/pools/egress.md, docs/operate/security.md#limit-source-addresses
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: crc-restricted-pool
  namespace: clusters
spec:
  type: crc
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
    crcVersion: "4.22.14"
    vmCPURequest: 2
    allowedSourceRanges: [10.0.0.0/16, 192.0.2.7]
    proxy:
      httpProxy: http://proxy.example.com:3128
      httpsProxy: http://proxy.example.com:3128
      noProxy: .example.com,10.0.0.0/8
    trustedCARef: {name: company-ca}
    imageMirrors:
    - source: quay.io
      mirrors: [mirror.example.com:5000/quay]
