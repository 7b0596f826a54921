# Ends the isolation of all pod clusters in the namespace that you apply it in: their nodes accept and open any connection.
# It is for a management cluster whose network drops the replies of pods that a NetworkPolicy selects.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: nodes-allow-all
spec:
  podSelector:
    matchExpressions:
      - key: guestcluster.opdev.io/node
        operator: Exists
  policyTypes: [Ingress, Egress]
  ingress:
    - {}
  egress:
    - {}
