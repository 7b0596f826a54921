# Lets the controller label the launcher pods of leased crc clusters on OpenShift, in the namespace that you apply it in.
# OpenShift admits a changed pod only if the account that changes it may use an SCC that allows the pod.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: guestcluster-launcher-scc
rules:
  - apiGroups: [security.openshift.io]
    resources: [securitycontextconstraints]
    resourceNames: [kubevirt-controller]
    verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-launcher-scc
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: guestcluster-launcher-scc
subjects:
  - kind: ServiceAccount
    name: guestcluster-controller
    namespace: guestcluster-system
