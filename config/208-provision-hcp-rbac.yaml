# What the steps of provision-hcp may do in the instance's namespace. Filling its
# one kubeconfig Secret, and reading the two Secrets in which HyperShift keeps the
# admin's credentials, are rights of the instance's own Role.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-provision-hcp
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [hypershift.openshift.io]
  resources: [hostedclusters, nodepools]
  verbs: [get, create]
# Steps report refused writes.
- apiGroups: [""]
  resources: [events]
  verbs: [create]
---
# The controller hands that role to the instance's ServiceAccount. Without this
# it may not: it holds no such rights itself.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-bind-provision-hcp
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [guestcluster-provision-hcp]
  verbs: [bind]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: guestcluster-bind-provision-hcp
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-bind-provision-hcp
subjects:
- kind: ServiceAccount
  name: guestcluster-controller
  namespace: guestcluster-system
