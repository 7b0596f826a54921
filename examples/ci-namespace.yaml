# A namespace where CI runs and takes clusters from a pool elsewhere.
apiVersion: v1
kind: Namespace
metadata:
  name: ci
---
# The controller may keep the kubeconfig Secrets of leases here.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-lease-namespace
  namespace: ci
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-lease-namespace
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
---
# For plain Kubernetes. OpenShift Pipelines creates it by itself.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: pipeline
  namespace: ci
---
# Runs of ServiceAccount pipeline may take and give back leases.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-lessee
  namespace: ci
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-lessee
subjects:
  - kind: ServiceAccount
    name: pipeline
    namespace: ci
