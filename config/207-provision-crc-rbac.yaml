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
  resources: [events]
  verbs: [list, create]
---
# The controller hands that role to the instance's ServiceAccount. Without this
# it may not: it holds no such rights itself.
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: guestcluster-bind-provision-crc
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-bind-provision-crc
subjects:
- kind: ServiceAccount
  name: guestcluster-controller
  namespace: guestcluster-system
