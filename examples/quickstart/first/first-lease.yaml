apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterLease
metadata:
  name: first
  namespace: guestcluster-quickstart
spec:
  poolRef: {name: quickstart}
  ttl: 1h
