# People get our kinds with the roles they have: view reads, edit leases, admin
# owns pools. Nobody gets status or claims.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-aggregate-view
  labels:
    app.kubernetes.io/part-of: guestcluster
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [guestcluster.opdev.io]
  resources: [clusterpools, clusterinstances, clusterleases, crcbundles, hostinventories, hosts]
  verbs: [get, list, watch]
- apiGroups: [infrastructure.cluster.x-k8s.io]
  resources: [sshclusters, sshclustertemplates, sshmachines, sshmachinetemplates]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-aggregate-edit
  labels:
    app.kubernetes.io/part-of: guestcluster
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- apiGroups: [guestcluster.opdev.io]
  resources: [clusterleases]
  verbs: [create, update, patch, delete, deletecollection]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-aggregate-admin
  labels:
    app.kubernetes.io/part-of: guestcluster
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
- apiGroups: [guestcluster.opdev.io]
  resources: [clusterpools]
  verbs: [create, update, patch, delete, deletecollection]
- apiGroups: [guestcluster.opdev.io]
  resources: [clusterinstances]
  verbs: [create, delete, deletecollection]
# Bundles have no namespace: this counts where admin is bound by a ClusterRoleBinding.
- apiGroups: [guestcluster.opdev.io]
  resources: [crcbundles]
  verbs: [create, update, patch, delete, deletecollection]
- apiGroups: [guestcluster.opdev.io]
  resources: [clusterpools/scale]
  verbs: [get, update, patch]
- apiGroups: [guestcluster.opdev.io]
  resources: [hostinventories]
  verbs: [create, update, patch, delete, deletecollection]
# Cluster API's managers need no role from us: theirs cover this whole group.
- apiGroups: [infrastructure.cluster.x-k8s.io]
  resources: [sshclusters, sshclustertemplates, sshmachines, sshmachinetemplates]
  verbs: [create, update, patch, delete, deletecollection]
# Patch is for the annotations that act on a Host.
- apiGroups: [guestcluster.opdev.io]
  resources: [hosts]
  verbs: [patch, delete, deletecollection]
