# Two pools share a budget that has room for two small clusters, or for a large one.
# A budget covers every pool of its namespace. Prepare this one first:
#   kubectl guestcluster init --pools team-clusters --type hcp
# Store the pull secret in it, and apply examples/hcp/rbac.yaml: see docs/pools/hcp.md.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: budget
  namespace: team-clusters
spec:
  hard:
    requests.guestcluster.opdev.io/cpu: "12"
    requests.guestcluster.opdev.io/memory: 32Gi
    requests.guestcluster.opdev.io/storage: 200Gi
---
# Each instance counts 4 cores, 14Gi of memory and 32Gi of storage: the defaults of one node.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: small
  namespace: team-clusters
spec:
  type: hcp
  warmSpares: 1
  maxSize: 2
  template:
    releaseImage: quay.io/openshift-release-dev/ocp-release:4.20.42-multi
---
# Each instance counts twice as much. A lease of this pool takes the room of the other's spare.
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: large
  namespace: team-clusters
spec:
  type: hcp
  maxSize: 1
  template:
    releaseImage: quay.io/openshift-release-dev/ocp-release:4.20.42-multi
    nodePoolReplicas: 2
