apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: quickstart
  namespace: guestcluster-pods
spec:
  type: pod
  warmSpares: 1
  maxSize: 2
  lease:
    defaultTTL: 1h
    maxTTL: 24h
  template:
    memory: 2Gi
    pod:
      image: docker.io/kindest/node:v1.36.4@sha256:099e049362a1526b2db71494e1947aae99bd16290d7c895f2b7ea312e3cbfaed
      workers: 0
