apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: quickstart
  namespace: guestcluster-quickstart
spec:
  type: custom
  warmSpares: 1
  maxSize: 3
  lease:
    defaultTTL: 1h
    maxTTL: 24h
  provisioning:
    pipeline: single-pod-kubernetes
    timeout: 15m
  template:
    params:
      etcd-image: registry.k8s.io/etcd:3.7.3-0
      apiserver-image: registry.k8s.io/kube-apiserver:v1.38.0
      controller-manager-image: registry.k8s.io/kube-controller-manager:v1.38.0
