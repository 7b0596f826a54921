# Lets the administrator of any namespace install the Tasks for CI there.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: guestcluster-lessee-tasks
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
rules:
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [guestcluster-lessee-tasks]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-lessee-tasks
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: guestcluster-lessee-tasks
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: Group
  name: system:authenticated
