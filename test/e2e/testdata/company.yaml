# What a company's project template puts into the namespace NAMESPACE.
# The LimitRange has the values of the example in OpenShift's documentation, apart from the maximums.
apiVersion: v1
kind: LimitRange
metadata: {name: company, namespace: NAMESPACE}
spec:
  limits:
    - type: Pod
      min: {cpu: 200m, memory: 6Mi}
      max: {MAXIMUM}
    - type: Container
      min: {cpu: 100m, memory: 4Mi}
      max: {MAXIMUM}
      default: {cpu: 300m, memory: 200Mi}
      defaultRequest: {cpu: 200m, memory: 100Mi}
      maxLimitRequestRatio: {cpu: "10"}
    - type: PersistentVolumeClaim
      min: {storage: 2Gi}
      max: {storage: 50Gi}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: company, namespace: NAMESPACE}
spec:
  hard: {requests.cpu: "4", requests.memory: 24Gi, limits.cpu: "12", limits.memory: 32Gi}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: default-deny, namespace: NAMESPACE}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: company-NAMESPACE}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: NAMESPACE}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  validations:
    - expression: has(object.metadata.labels) && 'cost-center' in object.metadata.labels
      message: each pod needs the label cost-center
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: company-NAMESPACE}
spec: {policyName: company-NAMESPACE, validationActions: [Deny]}
