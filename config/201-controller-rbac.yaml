# What the controller may do everywhere: its own kinds, and reading what tells
# it who may lease and which holders still run. No Secret, pod or workload: what
# it may do in guestcluster-bundles is in 206-bundle-controller-rbac.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-controller
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [guestcluster.opdev.io]
  resources: [clusterpools]
  verbs: [get, list, watch, patch]
- apiGroups: [guestcluster.opdev.io]
  resources: [clusterinstances]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [guestcluster.opdev.io]
  resources: [clusterleases]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [guestcluster.opdev.io]
  resources: [crcbundles]
  verbs: [get, list, watch, create, patch]
- apiGroups: [guestcluster.opdev.io]
  resources: [hostinventories]
  verbs: [get, list, watch, patch]
- apiGroups: [guestcluster.opdev.io]
  resources: [hosts]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [guestcluster.opdev.io]
  resources: [clusterpools/status, clusterinstances/status, clusterleases/status, crcbundles/status, hostinventories/status, hosts/status]
  verbs: [update]
- apiGroups: [infrastructure.cluster.x-k8s.io]
  resources: [sshclusters, sshmachines]
  verbs: [get, list, watch, patch]
- apiGroups: [infrastructure.cluster.x-k8s.io]
  resources: [sshmachinetemplates]
  verbs: [get, list, watch]
- apiGroups: [infrastructure.cluster.x-k8s.io]
  resources: [sshclusters/status, sshmachines/status, sshmachinetemplates/status]
  verbs: [update]
- apiGroups: [cluster.x-k8s.io]
  resources: [clusters, machines]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, list, watch]
# The budgets of namespaces.
- apiGroups: [""]
  resources: [resourcequotas]
  verbs: [list, watch]
# The pods of runs and nodes are fitted to their namespace.
- apiGroups: [""]
  resources: [limitranges]
  verbs: [list]
- apiGroups: [""]
  resources: [events]
  verbs: [create, patch, update]
- apiGroups: [tekton.dev]
  resources: [pipelineruns]
  verbs: [get, list, watch]
# Patch is for our finalizer. Only CustomRuns of our kinds are written; RBAC cannot say so.
- apiGroups: [tekton.dev]
  resources: [customruns]
  verbs: [get, list, watch, patch]
- apiGroups: [tekton.dev]
  resources: [customruns/status]
  verbs: [patch]
# To see at once that a guest was stopped, restarted or deleted, or its Route changed.
- apiGroups: [kubevirt.io]
  resources: [virtualmachines, virtualmachineinstances]
  verbs: [list, watch]
- apiGroups: [cdi.kubevirt.io]
  resources: [datavolumes]
  verbs: [list, watch]
- apiGroups: [hypershift.openshift.io]
  resources: [hostedclusters, nodepools]
  verbs: [list, watch]
- apiGroups: [route.openshift.io]
  resources: [routes]
  verbs: [list, watch]
# The default of template.exposure.address, and the spares that must leave a cordoned node.
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch]
# The networks that a hosted cluster must not overlap.
- apiGroups: [config.openshift.io]
  resources: [networks]
  resourceNames: [cluster]
  verbs: [get]
# The sweep reports what the multicluster engine keeps of deleted hosted clusters.
- apiGroups: [cluster.open-cluster-management.io]
  resources: [managedclusters]
  verbs: [list]
# What template.idmsRef names.
- apiGroups: [config.openshift.io]
  resources: [imagedigestmirrorsets]
  verbs: [get]
- apiGroups: [operator.openshift.io]
  resources: [imagecontentsourcepolicies]
  verbs: [get]
- apiGroups: [authorization.k8s.io]
  resources: [selfsubjectaccessreviews]
  verbs: [create]
- apiGroups: [config.openshift.io]
  resources: [ingresses]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: guestcluster-controller
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-controller
subjects:
- kind: ServiceAccount
  name: guestcluster-controller
  namespace: guestcluster-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: guestcluster-controller
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, watch]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, list, watch, create, update, patch, delete]
- apiGroups: [tekton.dev]
  resources: [pipelines, tasks]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-controller
  namespace: guestcluster-system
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
