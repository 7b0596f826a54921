# One pool for two teams that trust each other, under a budget of three clusters.
# Prepare the namespaces first: docs/pools/manage.md#write-a-pool-for-two-teams-with-a-budget
apiVersion: v1
kind: ResourceQuota
metadata:
  name: budget
  namespace: shared-clusters # The pool's namespace, not a team's.
spec:
  hard: # Enough for three of the clusters below.
    requests.guestcluster.opdev.io/cpu: "6"
    requests.guestcluster.opdev.io/memory: 6Gi
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: shared
  namespace: shared-clusters
spec:
  type: pod
  warmSpares: 1
  maxSize: 4
  allowedNamespaces:
    matchExpressions:
      - key: kubernetes.io/metadata.name # A label that no team can change.
        operator: In
        values: [team-a, team-b]
  lease:
    maxPerNamespace: 2 # Neither team can take all three clusters.
    defaultTTL: 1h # How long a lease lasts if it sets no TTL.
    maxTTL: 4h # No lease can ask for more.
    maxHeld: 2 # How many clusters of failed tests may be held for debugging.
  template:
    cores: 2
    memory: 2Gi
    pod:
      image: docker.io/kindest/node:v1.38.0
