apiVersion: cdi.kubevirt.io/v1beta1
kind: DataVolume
metadata:
  annotations:
    cdi.kubevirt.io/storage.deleteAfterCompletion: "false"
  labels:
    app.kubernetes.io/managed-by: guestcluster
    guestcluster.opdev.io/instance: crc-pool-0
    guestcluster.opdev.io/instance-uid: instance-uid
  name: gc-crc-pool-0-0123456789abcdef
  namespace: clusters
  ownerReferences:
  - apiVersion: guestcluster.opdev.io/v1alpha1
    controller: true
    kind: ClusterInstance
    name: crc-pool-0
    uid: instance-uid
spec:
  source:
    http:
      certConfigMap: ca
      url: https://files.example.com/crc.qcow2
  storage:
    accessModes:
    - ReadWriteOnce
    resources:
      requests:
        storage: 80Gi
status: {}
