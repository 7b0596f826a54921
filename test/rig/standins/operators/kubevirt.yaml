apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: kubevirts.kubevirt.io
spec:
  group: kubevirt.io
  scope: Namespaced
  names: {kind: KubeVirt, listKind: KubeVirtList, plural: kubevirts, singular: kubevirt}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: kubevirt
---
# The status is from kubevirt/kubevirt, pkg/virt-operator/util, UpdateConditionsAvailable.
apiVersion: kubevirt.io/v1
kind: KubeVirt
metadata:
  name: kubevirt
  namespace: kubevirt
spec:
  configuration:
    developerConfiguration:
      featureGates: [ExpandDisks]
status:
  phase: Deployed
  observedKubeVirtVersion: v1.8.0
  conditions:
  - {type: Available, status: "True", reason: AllComponentsReady, message: All components are ready.}
  - {type: Progressing, status: "False", reason: AllComponentsReady, message: All components are ready.}
  - {type: Degraded, status: "False", reason: AllComponentsReady, message: All components are ready.}
