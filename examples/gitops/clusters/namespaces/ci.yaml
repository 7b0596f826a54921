# A namespace for CI. For the Tasks, also add the release's lessee-tasks.yaml with this namespace.
apiVersion: v1
kind: Namespace
metadata:
  name: ci
  annotations:
    # Argo CD would otherwise delete the namespace with all that is in it. Delete it with kubectl.
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
---
# Allows the controller to manage the kubeconfig Secrets of leases here.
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
# For plain Kubernetes. OpenShift Pipelines creates it automatically.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: pipeline
  namespace: ci
  annotations:
    # The team's other pipelines use this account too.
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
---
# Allows runs of ServiceAccount pipeline to create and release leases.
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
