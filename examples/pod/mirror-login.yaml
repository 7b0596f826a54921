# Nodes that pull from a mirror with a login and a private CA: docs/pools/egress.md#logins. For trusted jobs only.
apiVersion: v1
kind: Secret
metadata:
  name: mirror-login
  namespace: pod-clusters
stringData:
  hosts.toml: |
    [host."https://mirror.example.com:5000/v2/hub"]
    capabilities = ["pull", "resolve"]
    override_path = true
    # The output of: printf %s USER:PASSWORD | base64 | tr -d '\n'
    header.Authorization = "Basic VVNFUjpQQVNTV09SRA=="
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: mirror-login
  namespace: pod-clusters
spec:
  type: pod
  maxSize: 1
  template:
    trustedCARef: {name: company-ca}
    pod:
      image: docker.io/kindest/node:v1.38.0
      allowedEgressRanges: [10.20.0.5] # the mirror's address
      files:
        - path: /etc/containerd/certs.d/docker.io
          secretRef: {name: mirror-login}
          mode: 0600
