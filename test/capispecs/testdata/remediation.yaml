# The spec sets the first condition of the check on the first Machine that it selects. The kubelet would
# overwrite the condition Ready, and a sole control plane is never remediated.
- target: {kind: MachineHealthCheck}
  patch: |
    - {op: add, path: /spec/selector/matchLabels/cluster.x-k8s.io~1deployment-name, value: "${CLUSTER_NAME}-workers"}
    - {op: add, path: /spec/checks/unhealthyNodeConditions, value: [{type: e2e.remediation.condition, status: "False", timeoutSeconds: 10}]}
    - {op: remove, path: /spec/remediation}
