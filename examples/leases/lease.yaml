apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterLease
metadata:
  generateName: mine-
  namespace: ci
spec:
  poolRef: {name: okd-pool, namespace: clusters}
  ttl: 2h
  acquireTimeout: 50m
  requestedBy: me
