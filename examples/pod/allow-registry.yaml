# Lets the nodes of all pod clusters in this namespace reach two private registries.
# It adds to the NetworkPolicy that each instance has.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: nodes-to-registries
  namespace: pod-clusters
spec:
  podSelector:
    matchExpressions:
      - key: guestcluster.opdev.io/node
        operator: Exists
  policyTypes: [Egress]
  egress:
    # Outside the management cluster.
    - to:
        - ipBlock:
            cidr: 10.20.0.5/32
      ports:
        - port: 443
    # Behind a Service in the namespace registry. The port is the Service's targetPort.
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: registry
      ports:
        - port: 5000
