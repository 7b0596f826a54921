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
# An administrator binds this to the controller in each namespace that may have
# hcp clusters: kubectl guestcluster init --pools NAMESPACE --type hcp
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
