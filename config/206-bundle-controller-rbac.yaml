# What the controller may do in guestcluster-bundles: prepare bundles, hand them
# over to their CRCBundle, delete them, and let single instances clone them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: guestcluster-controller
  namespace: guestcluster-bundles
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [tekton.dev]
  resources: [pipelines, tasks]
  verbs: [get, list, watch]
- apiGroups: [tekton.dev]
  resources: [pipelineruns]
  verbs: [get, list, create, delete]
- apiGroups: [tekton.dev]
  resources: [taskruns]
  verbs: [get]
# Only Events say why a TaskRun is not created or a volume is not mounted.
- apiGroups: [""]
  resources: [events]
  verbs: [list]
- apiGroups: [""]
  resources: [persistentvolumeclaims, secrets]
  verbs: [get, patch, delete]
# A bundle is Ready only while no pod mounts its volume.
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [rolebindings]
  verbs: [get, list, create, delete]
# The steps' right to clone goes to one ServiceAccount at a time.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [guestcluster-clone]
  verbs: [bind]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-controller
  namespace: guestcluster-bundles
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: guestcluster-controller
subjects:
- kind: ServiceAccount
  name: guestcluster-controller
  namespace: guestcluster-system
---
# What the steps of one instance need to clone a golden volume: CDI asks for it
# in the namespace of the source. The controller binds it and takes it back.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-clone
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [cdi.kubevirt.io]
  resources: [datavolumes/source]
  verbs: [create]
# How large the source is: a disk that is smaller is refused before it is made.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get]
