apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: demo-pool
  namespace: clusters
spec:
  type: custom
  minSize: 1
  warmSpares: 1
  maxSize: 3
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values: [ci]
  lease:
    defaultTTL: 1h
    maxTTL: 4h
    maxPerNamespace: 2
  provisioning:
    pipeline: single-pod-kubernetes
    timeout: 15m
  template:
    params:
      # Your image with etcd, kube-apiserver and kube-controller-manager.
      image: registry.example.com/guest-kubernetes:latest
