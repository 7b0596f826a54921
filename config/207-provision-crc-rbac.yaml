# What the steps of provision-crc may do in the instance's namespace. Filling
# its one kubeconfig Secret and its one ConfigMap, and cloning the golden volume,
# are rights of the instance's own Role and RoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-provision-crc
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [cdi.kubevirt.io]
  resources: [datavolumes]
  verbs: [get, create]
- apiGroups: [kubevirt.io]
  resources: [virtualmachines]
  verbs: [get, create]
- apiGroups: [kubevirt.io]
  resources: [virtualmachineinstances]
  verbs: [get]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get]
- apiGroups: [""]
  resources: [limitranges]
  verbs: [list]
- apiGroups: [""]
  resources: [events]
  verbs: [list, create]
---
# An administrator binds this to the controller in each namespace that may have
# crc clusters: kubectl guestcluster init --pools NAMESPACE --type crc
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-bind-provision-crc
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [guestcluster-provision-crc]
  verbs: [bind]
