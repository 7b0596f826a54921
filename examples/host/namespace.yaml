# The namespace of the pool and of the SSH credentials. Whoever can read Secrets
# or create pods here is root on all hosts, so CI runs in another namespace.
apiVersion: v1
kind: Namespace
metadata:
  name: clusters
  labels:
    guestcluster.opdev.io/enabled: "true"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-namespace
  namespace: clusters
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-namespace
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
