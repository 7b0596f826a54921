# Two pools with one label, and a lease that accepts a cluster of either.
# To retire the older pool, delete it: no lease or Pipeline names it.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: crc-4-21
  namespace: clusters
  labels: {tier: small}
spec:
  type: crc
  maxSize: 2
  paused: true
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    maxTTL: 8h
    maxPerNamespace: 2
  template: {crcVersion: "4.21.8", vmCPURequest: 2}
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: crc-4-22
  namespace: clusters
  labels: {tier: small}
spec:
  type: crc
  maxSize: 2
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    maxTTL: 8h
    maxPerNamespace: 2
  template: {crcVersion: "4.22.14", vmCPURequest: 2}
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterLease
metadata:
  name: any-small
  namespace: ci
spec:
  poolSelector:
    namespace: clusters
    matchLabels: {tier: small}
  ttl: 2h
