# Makes a drain wait for the leased clusters of the namespace that you apply it in. Spares can still be evicted.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: leased-clusters
spec:
  selector:
    matchLabels:
      guestcluster.opdev.io/leased: "true"
  # No namespace has this many pods, so none may be evicted. Kubernetes supports
  # maxUnavailable only for pods whose owner can be scaled, and a cluster cannot.
  minAvailable: 1000000
