# Trusted jobs only: whoever can lease a cluster or create a pod in this
# namespace is root on the nodes of the management cluster.
apiVersion: v1
kind: Namespace
metadata:
  name: guestcluster-pods
  labels:
    app.kubernetes.io/part-of: guestcluster
    guestcluster.opdev.io/enabled: "true"
    guestcluster.opdev.io/pod-nodes: "true"
    pod-security.kubernetes.io/enforce: privileged
  annotations:
    guestcluster.opdev.io/previous-pod-security: ""
---
# Not named pipeline: OpenShift Pipelines would create that one at the same time.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quickstart
  namespace: guestcluster-pods
  labels:
    app.kubernetes.io/part-of: guestcluster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-namespace
  namespace: guestcluster-pods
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
  namespace: guestcluster-pods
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
  namespace: guestcluster-pods
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-lessee
subjects:
  - kind: ServiceAccount
    name: quickstart
    namespace: guestcluster-pods
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: guestcluster-node
  namespace: guestcluster-pods
  labels:
    app.kubernetes.io/part-of: guestcluster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-pod-nodes
  namespace: guestcluster-pods
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-pod-nodes
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-node-scc
  namespace: guestcluster-pods
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-node-scc
subjects:
  - kind: ServiceAccount
    name: guestcluster-node
    namespace: guestcluster-pods
