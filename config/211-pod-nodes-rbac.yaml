# An administrator binds both roles in each namespace that may have clusters of type pod:
#   kubectl guestcluster init --pools NAMESPACE --type pod
# Whoever can create pods in that namespace is then root on the management cluster's nodes.
#
# guestcluster-pod-nodes is bound to the controller.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-pod-nodes
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
# Patch is for the label and the annotations that drains and autoscalers read.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, create, patch, delete]
# These are only handed on: the step of each instance gets them for the pods of its nodes.
- apiGroups: [""]
  resources: [pods/exec]
  verbs: [get, create]
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
---
# guestcluster-node-scc is bound to the ServiceAccount guestcluster-node. It has no effect outside OpenShift.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: guestcluster-node-scc
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [security.openshift.io]
  resources: [securitycontextconstraints]
  resourceNames: [privileged]
  verbs: [use]
