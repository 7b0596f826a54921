# A namespace for pools: opted in by the label and by an admin's RoleBinding.
apiVersion: v1
kind: Namespace
metadata:
  name: clusters
  labels:
    guestcluster.opdev.io/enabled: "true"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-namespace
  namespace: clusters
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-namespace
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
---
# Allows the step role of the Pipeline single-pod-kubernetes in this namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-bind-single-pod-kubernetes-steps
  namespace: clusters
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-bind-single-pod-kubernetes-steps
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
