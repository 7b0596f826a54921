# RBAC permissions of the steps of single-pod-kubernetes in the instance's namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: single-pod-kubernetes-steps
rules:
  - apiGroups: [""]
    resources: [pods, configmaps]
    verbs: [create, get]
---
# Allows the controller to bind that role to an instance's ServiceAccount,
# in each namespace that has a RoleBinding to this one.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-bind-single-pod-kubernetes-steps
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [single-pod-kubernetes-steps]
    verbs: [bind]
