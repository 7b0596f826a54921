---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
    clusterctl.cluster.x-k8s.io: ""
  name: sshmachinetemplates.infrastructure.cluster.x-k8s.io
spec:
  group: infrastructure.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: SSHMachineTemplate
    listKind: SSHMachineTemplateList
    plural: sshmachinetemplates
    shortNames:
    - sshmt
    singular: sshmachinetemplate
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.capacity.cpu
      name: CPU
      type: string
    - jsonPath: .status.capacity.memory
      name: Memory
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: SSHMachineTemplate is what Cluster API creates SSHMachines from.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: SSHMachineTemplateSpec holds the template.
            properties:
              template:
                description: SSHMachineTemplateResource describes an SSHMachine.
                properties:
                  metadata:
                    description: TemplateMetadata is copied to the objects that are
                      created from a template.
                    properties:
                      annotations:
                        additionalProperties:
                          description: AnnotationValue is the value of an annotation.
                          maxLength: 4096
                          type: string
                        maxProperties: 64
                        type: object
                      labels:
                        additionalProperties:
                          description: LabelValue is the value of a label.
                          maxLength: 63
                          type: string
                        maxProperties: 64
                        type: object
                    type: object
                  spec:
                    description: SSHMachineSpec selects a host.
                    properties:
                      hostSelector:
                        description: HostSelector selects Hosts by label; default
                          is all of the inventory. A change does not move a machine
                          that has a host.
                        nullable: true
                        properties:
                          matchExpressions:
                            description: MatchExpressions must all match.
                            items:
                              description: NamespaceRequirement is one expression
                                of a NamespaceSelector.
                              properties:
                                key:
                                  description: Key of the label.
                                  maxLength: 317
                                  minLength: 1
                                  type: string
                                operator:
                                  description: Operator relates key and values.
                                  enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                                  type: string
                                values:
                                  description: Values for In and NotIn.
                                  items:
                                    description: LabelValue is the value of a label.
                                    maxLength: 63
                                    type: string
                                  maxItems: 32
                                  type: array
                              required:
                              - key
                              - operator
                              type: object
                              x-kubernetes-validations:
                              - message: In and NotIn need values; Exists and DoesNotExist
                                  take none; if you delete its last entry, a selector
                                  matches everything
                                rule: (self.operator in ['In', 'NotIn']) == (has(self.values)
                                  && size(self.values) > 0)
                            maxItems: 16
                            type: array
                          matchLabels:
                            additionalProperties:
                              description: LabelValue is the value of a label.
                              maxLength: 63
                              type: string
                            description: MatchLabels must all be present.
                            maxProperties: 16
                            type: object
                        type: object
                      ignoreResetError:
                        description: IgnoreResetError completes the machine's deletion
                          when the reset of its host fails. The host stays Quarantined.
                        type: boolean
                      inventoryRef:
                        description: InventoryRef replaces that of the SSHCluster.
                          A change has no effect once status.hostRequest is set.
                        properties:
                          name:
                            description: Name of the object.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                      providerID:
                        description: |-
                          ProviderID is that of the Node, by default guestcluster:// and the machine-id as a UUID. The controller sets it,
                          for a control plane also if its bootstrap has not succeeded.
                        maxLength: 512
                        minLength: 1
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: 'a template cannot have a providerID: select a host
                        with hostSelector'
                      rule: '!has(self.providerID)'
                required:
                - spec
                type: object
            required:
            - template
            type: object
          status:
            description: |-
              SSHMachineTemplateStatus describes a future Node, so that the cluster autoscaler can scale from zero.
              It is empty while no checked Host matches the template.
            properties:
              capacity:
                description: Capacity has the smallest value of each resource among
                  the matching Hosts.
                properties:
                  cpu:
                    description: CPU is the number of logical processors.
                    maxLength: 32
                    type: string
                  ephemeral-storage:
                    description: EphemeralStorage is the size of the kubelet's file
                      system.
                    maxLength: 32
                    type: string
                  memory:
                    description: Memory is the total memory.
                    maxLength: 32
                    type: string
                type: object
              nodeInfo:
                description: NodeInfo has what all matching Hosts share.
                properties:
                  architecture:
                    description: Architecture is amd64 or arm64; absent if the Hosts
                      differ.
                    maxLength: 32
                    type: string
                  operatingSystem:
                    description: OperatingSystem is linux.
                    maxLength: 32
                    type: string
                type: object
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
