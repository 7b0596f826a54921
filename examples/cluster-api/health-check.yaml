# A health check for the Cluster demo that also replaces the Machine of a Node that is not Ready for ten minutes.
# Use it only if no node has data that you need, because the reset of the Machine's host deletes its local volumes.
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  name: demo
  namespace: clusters
spec:
  clusterName: demo
  selector:
    matchLabels:
      cluster.x-k8s.io/cluster-name: demo
  checks:
    nodeStartupTimeoutSeconds: 3600
    unhealthyNodeConditions:
      - {type: Ready, status: Unknown, timeoutSeconds: 600}
      - {type: Ready, status: "False", timeoutSeconds: 600}
  remediation:
    triggerIf:
      unhealthyLessThanOrEqualTo: 1
