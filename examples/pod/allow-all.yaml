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
    # Amazon's VPC CNI opens a private range only for a rule that names it.
    - to:
        - ipBlock: {cidr: 10.0.0.0/8}
        - ipBlock: {cidr: 100.64.0.0/10}
        - ipBlock: {cidr: 172.16.0.0/12}
        - ipBlock: {cidr: 192.168.0.0/16}
