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
    # There are no unhealthyNodeConditions, because a host that is only turned off would meet them.
    # Its Machine would then be deleted, and the reset of the host would delete its local volumes.
  remediation:
    # If most machines fail, the cause is elsewhere, such as a download that fails.
    triggerIf:
      unhealthyLessThanOrEqualTo: 50%
