# One namespace for the pool, its leases and the PipelineRuns.
apiVersion: v1
kind: Namespace
metadata:
  name: guestcluster-quickstart
  labels:
    app.kubernetes.io/part-of: guestcluster
    guestcluster.opdev.io/enabled: "true"
---
# Not named pipeline: OpenShift Pipelines would create that one at the same time.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quickstart
  namespace: guestcluster-quickstart
  labels:
    app.kubernetes.io/part-of: guestcluster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-namespace
  namespace: guestcluster-quickstart
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-namespace
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-lease-namespace
  namespace: guestcluster-quickstart
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-lease-namespace
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-lessee
  namespace: guestcluster-quickstart
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-lessee
subjects:
  - kind: ServiceAccount
    name: quickstart
    namespace: guestcluster-quickstart
---
# Allows the step role of the Pipeline single-pod-kubernetes in this namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-bind-single-pod-kubernetes-steps
  namespace: guestcluster-quickstart
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-bind-single-pod-kubernetes-steps
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
