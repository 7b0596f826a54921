# For hosted clusters the controller creates Routes in HyperShift's namespaces.
# An administrator grants this once, cluster-wide.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: guestcluster-hosted-routes
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-hosted-routes
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
