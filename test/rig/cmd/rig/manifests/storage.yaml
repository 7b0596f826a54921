apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: rig-local
  annotations:
    storageclass.kubernetes.io/is-default-class: "true"
provisioner: rig.guestcluster.opdev.io/local
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: rig-local-immediate
provisioner: rig.guestcluster.opdev.io/local
volumeBindingMode: Immediate
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: rig-virt
  annotations:
    storageclass.kubevirt.io/is-default-virt-class: "true"
provisioner: rig.guestcluster.opdev.io/local
volumeBindingMode: WaitForFirstConsumer
---
# Like kind's class: the kubelet ignores fsGroup, and CDI knows neither a profile nor a CSI driver.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: rig-hostpath
provisioner: rig.guestcluster.opdev.io/hostpath
volumeBindingMode: WaitForFirstConsumer
