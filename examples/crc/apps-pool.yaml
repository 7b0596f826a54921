# Clusters whose Routes, web console and OAuth server are reachable: docs/pools/console.md.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: crc-apps-pool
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
    appsRoutes: All # or Console, if the router does not admit wildcard Routes
    # Whoever reaches a crc cluster can administer it. Narrow these private networks to your clients
    # and the addresses from which the management cluster's pods reach the router: docs/operate/security.md#limit-source-addresses
    allowedSourceRanges: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
