apiVersion: hypershift.openshift.io/v1beta1
kind: NodePool
metadata:
  labels:
    app.kubernetes.io/managed-by: guestcluster
    guestcluster.opdev.io/instance: hcp-0
    guestcluster.opdev.io/instance-uid: instance-uid
  name: gc-hcp-0-0123456789abcdef
  namespace: clusters
  ownerReferences:
  - apiVersion: guestcluster.opdev.io/v1alpha1
    controller: true
    kind: ClusterInstance
    name: hcp-0
    uid: instance-uid
spec:
  arch: amd64
  clusterName: gc-hcp-0-0123456789abcdef
  management:
    autoRepair: false
    replace:
      rollingUpdate:
        maxSurge: 1
        maxUnavailable: 0
      strategy: RollingUpdate
    upgradeType: Replace
  nodeDrainTimeout: 1m0s
  nodeVolumeDetachTimeout: 1m0s
  platform:
    kubevirt:
      attachDefaultNetwork: true
      compute:
        cores: 4
        memory: 8Gi
        qosClass: Burstable
      networkInterfaceMultiqueue: Enable
      rootVolume:
        cacheStrategy:
          type: None
        persistent:
          size: 32Gi
        type: Persistent
    type: KubeVirt
  release:
    image: quay.io/openshift-release-dev/ocp-release:4.20.5-multi
  replicas: 2
status:
  replicas: 0
