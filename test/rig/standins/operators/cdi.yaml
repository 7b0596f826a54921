apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: cdiconfigs.cdi.kubevirt.io
spec:
  group: cdi.kubevirt.io
  scope: Cluster
  names: {kind: CDIConfig, listKind: CDIConfigList, plural: cdiconfigs, singular: cdiconfig}
  versions:
  - name: v1beta1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: cdis.cdi.kubevirt.io
spec:
  group: cdi.kubevirt.io
  scope: Cluster
  names: {kind: CDI, listKind: CDIList, plural: cdis, singular: cdi}
  versions:
  - name: v1beta1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
# Where there is a CDI, real KubeVirt takes the overhead from here. This is its own default.
apiVersion: cdi.kubevirt.io/v1beta1
kind: CDIConfig
metadata:
  name: config
status:
  filesystemOverhead: {global: "0.055"}
---
# The status is from kubevirt/controller-lifecycle-operator-sdk, pkg/sdk/cr-status.go, MarkCrHealthyMessage.
apiVersion: cdi.kubevirt.io/v1beta1
kind: CDI
metadata:
  name: cdi
spec:
  config:
    featureGates: [HonorWaitForFirstConsumer]
status:
  phase: Deployed
  conditions:
  - {type: Available, status: "True", reason: DeployCompleted, message: Deployment Completed}
  - {type: Progressing, status: "False"}
  - {type: Degraded, status: "False"}
