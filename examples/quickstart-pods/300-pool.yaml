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
      image: docker.io/kindest/node:v1.38.0@sha256:c5e78f4b27a62c386aa83d7eb06611c86cba355c32b4dfd0cd22cadeab894010
      workers: 0
