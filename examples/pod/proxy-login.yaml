# Nodes that pull through a proxy with a login: docs/pools/egress.md#logins. For trusted jobs only.
apiVersion: v1
kind: Secret
metadata:
  name: proxy-login
  namespace: pod-clusters
stringData:
  login.conf: |
    [Service]
    EnvironmentFile=/etc/systemd/system/containerd.service.d/login.env
  login.env: |
    HTTPS_PROXY=http://USER:PASSWORD@proxy.example.com:3128
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: proxy-login
  namespace: pod-clusters
spec:
  type: pod
  maxSize: 1
  template:
    proxy:
      httpsProxy: http://proxy.example.com:3128
    pod:
      image: docker.io/kindest/node:v1.38.0
      files:
        - path: /etc/systemd/system/containerd.service.d
          secretRef: {name: proxy-login}
          mode: 0600
