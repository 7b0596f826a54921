# Workers of the Cluster demo in zone a. They get Hosts with the label zone: a, and their Nodes get Kubernetes' zone label.
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata:
  name: demo-zone-a
  namespace: clusters
spec:
  clusterName: demo
  replicas: 1
  selector:
    matchLabels: {}
  rollout:
    strategy:
      type: RollingUpdate
      rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  template:
    spec:
      clusterName: demo
      version: v1.38.0
      failureDomain: a
      bootstrap:
        configRef: {apiGroup: bootstrap.cluster.x-k8s.io, kind: KubeadmConfigTemplate, name: demo-zone-a}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: SSHMachineTemplate, name: demo-workers}
---
apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
kind: KubeadmConfigTemplate
metadata:
  name: demo-zone-a
  namespace: clusters
spec:
  template:
    spec:
      joinConfiguration:
        nodeRegistration:
          name: "{{ local_hostname }}"
          kubeletExtraArgs:
            - {name: node-labels, value: topology.kubernetes.io/zone=a}
