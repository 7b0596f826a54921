# A namespace for pools of type pod, as made by: kubectl guestcluster init --pools pod-clusters --type pod
# For trusted jobs only: every lessee, and whoever can create pods in this
# namespace, is root on the management cluster's nodes.
apiVersion: v1
kind: Namespace
metadata:
  name: pod-clusters
  labels:
    guestcluster.opdev.io/enabled: "true"
    guestcluster.opdev.io/pod-nodes: "true"
    pod-security.kubernetes.io/enforce: privileged
  annotations:
    # The level that uninstall.sh restores. Empty means none.
    guestcluster.opdev.io/previous-pod-security: ""
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: guestcluster-node
  namespace: pod-clusters
  labels:
    app.kubernetes.io/part-of: guestcluster
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-namespace
  namespace: pod-clusters
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-namespace
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
---
# Lets the controller create the node pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-pod-nodes
  namespace: pod-clusters
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-pod-nodes
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
---
# Lets the node pods use the SCC privileged. It has no effect outside OpenShift.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-node-scc
  namespace: pod-clusters
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: guestcluster-node-scc
subjects:
  - kind: ServiceAccount
    name: guestcluster-node
    namespace: pod-clusters
