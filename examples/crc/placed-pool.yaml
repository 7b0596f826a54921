# Clusters with your own labels, on dedicated nodes: docs/reference/pools.md#labels-annotations-and-placement
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata:
  name: placed-pool
  namespace: clusters
spec:
  type: crc
  maxSize: 3
  template:
    crcVersion: "4.22.14"
    vmCPURequest: 2
    pullSecretRef:
      name: pull-secret
    labels: {example.com/team: ci}
    annotations: {example.com/owner: ci@example.com}
    vmNodeSelector: {example.com/hypervisor: "true"}
    vmTolerations: [{key: example.com/hypervisor, operator: Exists}]
    stepPlacement:
      nodeSelector: {node-role.kubernetes.io/infra: ""}
      tolerations: [{key: node-role.kubernetes.io/infra, operator: Exists}]
