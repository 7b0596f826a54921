# A cluster from a ClusterClass, whose bootstrap data has an unsupported module.
apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1
kind: SSHClusterTemplate
metadata: {name: class}
spec:
  template:
    spec:
      inventoryRef: {name: lab}
      failureDomains: [{name: a}]
---
apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1
kind: SSHMachineTemplate
metadata: {name: class}
spec:
  template:
    spec: {}
---
apiVersion: controlplane.cluster.x-k8s.io/v1beta2
kind: KubeadmControlPlaneTemplate
metadata: {name: class}
spec:
  template:
    spec:
      kubeadmConfigSpec:
        ntp: {enabled: true, servers: [ntp.rig.test]}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: class}
spec:
  infrastructure:
    templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1, kind: SSHClusterTemplate, name: class}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: class}
    machineInfrastructure:
      templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1, kind: SSHMachineTemplate, name: class}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: demo}
spec:
  topology:
    classRef: {name: class}
    version: v1.38.0
    controlPlane: {replicas: 1}
