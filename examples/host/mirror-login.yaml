# One node that pulls from a mirror with a login and a private CA: docs/pools/egress.md#logins.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: mirror-login
  namespace: clusters
spec:
  type: host
  maxSize: 1
  template:
    pullSecretRef: {name: mirror-login}
    trustedCARef: {name: company-ca}
    imageMirrors:
      - source: docker.io
        mirrors: [mirror.example.com:5000/hub]
    host:
      inventoryRef:
        name: lab
      workers:
        replicas: 0
