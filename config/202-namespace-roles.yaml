# ClusterRoles that an admin binds to the controller in single namespaces. Verb
# list is the sweep's, which looks for what is left of instances that are gone;
# where it is missing, the controller may list everywhere.
# guestcluster-namespace: where instances are made.
#   kubectl create rolebinding guestcluster-namespace -n NAMESPACE --clusterrole=guestcluster-namespace --serviceaccount=guestcluster-system:guestcluster-controller
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-namespace
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [""]
  resources: [secrets]
  # update sets a kubeconfig's server. patch is only handed on: each instance's ServiceAccount may fill one named Secret.
  verbs: [get, create, update, patch, delete]
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [get, list, create, delete]
- apiGroups: [""]
  resources: [services]
  verbs: [get, list, create, update, delete]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [get, list, create, delete]
- apiGroups: [route.openshift.io]
  resources: [routes]
  verbs: [get, create, update, delete]
- apiGroups: [route.openshift.io]
  resources: [routes/custom-host]
  verbs: [create]
- apiGroups: [tekton.dev]
  resources: [pipelineruns]
  verbs: [get, list, create, delete]
- apiGroups: [tekton.dev]
  resources: [taskruns]
  verbs: [get]
# template.setup is validated before a cluster is provisioned.
- apiGroups: [tekton.dev]
  resources: [pipelines, tasks]
  verbs: [get]
# Only Events say why a TaskRun is not created or a volume is not mounted.
- apiGroups: [""]
  resources: [events]
  verbs: [list]
# A failure keeps the end of its step's log.
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
# crc: steps make machine and disk; the controller starts a machine that was
# stopped, and destroys both.
- apiGroups: [kubevirt.io]
  resources: [virtualmachines]
  verbs: [get, patch, delete]
- apiGroups: [kubevirt.io]
  resources: [virtualmachineinstances]
  verbs: [get, delete]
- apiGroups: [cdi.kubevirt.io]
  resources: [datavolumes]
  verbs: [get, delete]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, delete]
# crc: the launcher pod of a leased cluster gets a label for drains and annotations for autoscalers.
- apiGroups: [""]
  resources: [pods]
  verbs: [patch]
# crc: isolates the VM, which boots with the bundle's public credentials.
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, create, update, delete]
# What step gather fills. patch and update are only handed on, as for Secrets.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, create, update, patch, delete]
# hcp: steps make the hosted cluster; the controller watches and destroys it.
- apiGroups: [hypershift.openshift.io]
  resources: [hostedclusters, nodepools]
  verbs: [get, list, delete]
# host: the API's endpoint is a host's address; a reset waits for the pods of the
# last consumer; the Role of an inventory's runs names the ConfigMap of each Host.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [get, list, create, update, delete]
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles]
  verbs: [update]
---
# guestcluster-lease-namespace: where leases of a pool elsewhere get their access Secret.
#   kubectl create rolebinding guestcluster-lease-namespace -n NAMESPACE --clusterrole=guestcluster-lease-namespace --serviceaccount=guestcluster-system:guestcluster-controller
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-lease-namespace
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, delete]
