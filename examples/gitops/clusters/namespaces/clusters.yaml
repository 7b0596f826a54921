# As created by: kubectl guestcluster init --pools clusters --type hcp
apiVersion: v1
kind: Namespace
metadata:
  name: clusters
  labels:
    guestcluster.opdev.io/enabled: "true"
  annotations:
    # Argo CD would otherwise delete the namespace with all that is in it. Delete it with kubectl.
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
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
---
# Allows clusters of type hcp in this namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-bind-provision-hcp
  namespace: clusters
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-bind-provision-hcp
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
---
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
