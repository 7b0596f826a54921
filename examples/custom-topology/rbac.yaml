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
# Allows the controller to bind that role to the instance's ServiceAccount,
# although the controller does not have those permissions itself.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-bind-single-pod-kubernetes-steps
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [single-pod-kubernetes-steps]
    verbs: [bind]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: guestcluster-bind-single-pod-kubernetes-steps
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-bind-single-pod-kubernetes-steps
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
