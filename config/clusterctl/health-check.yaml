apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata:
  name: "${CLUSTER_NAME}"
spec:
  clusterName: "${CLUSTER_NAME}"
  selector:
    matchLabels:
      cluster.x-k8s.io/cluster-name: "${CLUSTER_NAME}"
  checks:
    # This includes the wait for a host and its downloads.
    nodeStartupTimeoutSeconds: 3600
    unhealthyNodeConditions:
    - {type: Ready, status: Unknown, timeoutSeconds: 600}
    - {type: Ready, status: "False", timeoutSeconds: 600}
  remediation:
    # If most machines fail, the cause is elsewhere, such as a missing pod network.
    triggerIf:
      unhealthyLessThanOrEqualTo: 50%
