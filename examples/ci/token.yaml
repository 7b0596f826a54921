# Kubernetes fills this Secret with a token that never expires. Deleting the Secret revokes the token.
apiVersion: v1
kind: Secret
metadata:
  name: guestcluster-ci
  annotations:
    kubernetes.io/service-account.name: guestcluster-ci
type: kubernetes.io/service-account-token
