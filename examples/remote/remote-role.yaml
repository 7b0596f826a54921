# Lets the Tasks for CI lease from another cluster. Apply it in the namespace of your runs.
# Edit the names of the Secret and the ServiceAccount if yours differ.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: guestcluster-remote
rules:
  # The kubeconfig of the management cluster.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [guestcluster-management]
    verbs: [get]
  # The kubeconfig of each leased cluster.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # To see whether a retry follows, whether a test has failed, and when the other finally tasks have finished.
  # Add customruns for the release to wait for custom tasks too. A tenant of Konflux cannot grant that.
  - apiGroups: [tekton.dev]
    resources: [pipelineruns, taskruns]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: guestcluster-remote
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: guestcluster-remote
subjects:
  - kind: ServiceAccount
    name: konflux-integration-runner
