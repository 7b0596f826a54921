# The API of a hosted cluster is reached through a Route beside its control
# plane, in a namespace that HyperShift makes and nobody can prepare. An admin
# who wants hcp pools binds this in the whole cluster:
#   kubectl create clusterrolebinding guestcluster-hosted-routes --clusterrole=guestcluster-hosted-routes --serviceaccount=guestcluster-system:guestcluster-controller
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-hosted-routes
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [route.openshift.io]
  resources: [routes]
  verbs: [get, create, update, delete]
- apiGroups: [route.openshift.io]
  resources: [routes/custom-host]
  verbs: [create]
