---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
    clusterctl.cluster.x-k8s.io: ""
  name: sshmachines.infrastructure.cluster.x-k8s.io
spec:
  group: infrastructure.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: SSHMachine
    listKind: SSHMachineList
    plural: sshmachines
    shortNames:
    - sshm
    singular: sshmachine
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - jsonPath: .status.hostRef.name
      name: Host
      type: string
    - jsonPath: .spec.providerID
      name: Provider-ID
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: SSHMachine runs a Machine on one Host of a HostInventory.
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
            default: {}
            description: SSHMachineSpec selects a host.
            properties:
              hostSelector:
                description: HostSelector selects Hosts by label; default is all of
                  the inventory. A change does not move a machine that has a host.
                nullable: true
                properties:
                  matchExpressions:
                    description: MatchExpressions must all match.
                    items:
                      description: NamespaceRequirement is one expression of a NamespaceSelector.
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
                          take none; if you delete its last entry, a selector matches
                          everything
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
                description: IgnoreResetError completes the machine's deletion when
                  the reset of its host fails. The host stays Quarantined.
                type: boolean
              inventoryRef:
                description: InventoryRef replaces that of the SSHCluster. A change
                  has no effect once status.hostRequest is set.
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
            - message: providerID is immutable once set
              rule: '!has(oldSelf.providerID) || (has(self.providerID) && self.providerID
                == oldSelf.providerID)'
          status:
            description: SSHMachineStatus is the observed machine.
            properties:
              addresses:
                description: Addresses of the host.
                items:
                  description: MachineAddress is one address of a host.
                  properties:
                    address:
                      description: Address is a name or an IP address.
                      maxLength: 256
                      type: string
                    type:
                      description: Type of the address.
                      enum:
                      - Hostname
                      - ExternalIP
                      - InternalIP
                      - ExternalDNS
                      - InternalDNS
                      type: string
                  required:
                  - address
                  - type
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-type: atomic
              conditions:
                description: Conditions are Ready, Paused and Bootstrapped.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              consumerUID:
                description: |-
                  ConsumerUID is the UID by which the Host names this machine.
                  It is set once a moved or restored machine has resumed.
                maxLength: 64
                type: string
              failureDomain:
                description: FailureDomain is the zone of the host.
                maxLength: 256
                type: string
              hostRef:
                description: HostRef names the Host that is claimed for the machine.
                properties:
                  name:
                    description: Name of the Host.
                    maxLength: 253
                    type: string
                  uid:
                    description: UID of the Host.
                    maxLength: 64
                    type: string
                required:
                - name
                - uid
                type: object
              hostRequest:
                description: HostRequest is set once the bootstrap data is accepted,
                  and does not change.
                properties:
                  failureDomain:
                    description: FailureDomain is that of the Machine.
                    maxLength: 256
                    type: string
                  inventoryRef:
                    description: InventoryRef is that of the SSHMachine, or else of
                      the SSHCluster.
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  kubernetesVersion:
                    description: KubernetesVersion is that of the Machine, or else
                      of the inventory.
                    maxLength: 40
                    pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$
                    type: string
                  requirements:
                    description: Requirements are what the bootstrap data needs from
                      a host.
                    properties:
                      cpus:
                        description: CPUs is the least number of logical processors.
                        format: int32
                        type: integer
                      evictionHard:
                        description: EvictionHard holds the kubelet's thresholds for
                          disks, such as nodefs.available<10%.
                        items:
                          maxLength: 64
                          type: string
                        maxItems: 4
                        type: array
                        x-kubernetes-list-type: atomic
                      memoryMiB:
                        description: MemoryMiB is the least total memory.
                        format: int64
                        type: integer
                      ports:
                        description: Ports must not be blocked by the host's firewall.
                          An example is 6443/tcp.
                        items:
                          maxLength: 16
                          type: string
                        maxItems: 16
                        type: array
                        x-kubernetes-list-type: atomic
                      resolver:
                        description: Resolver is true if the host needs a name server
                          that pods can reach.
                        type: boolean
                    type: object
                  role:
                    description: Role is ControlPlane or Worker.
                    enum:
                    - Bootstrap
                    - ControlPlane
                    - Worker
                    type: string
                required:
                - inventoryRef
                - kubernetesVersion
                - role
                type: object
              initialization:
                description: Initialization is provisioned when the machine's Node
                  has its providerID.
                properties:
                  provisioned:
                    description: Provisioned stays true once it is set.
                    type: boolean
                type: object
              run:
                description: Run is the current attempt to bootstrap the host.
                properties:
                  attempt:
                    description: Attempt counts from 0; it increases when a run is
                      deleted, is cancelled externally, loses a pod or is disrupted.
                    format: int32
                    type: integer
                  disruptions:
                    description: |-
                      Disruptions is how many earlier attempts ended by an eviction, a preemption or an unreachable webhook.
                      They do not count toward the limit of three attempts.
                    format: int32
                    type: integer
                  name:
                    description: Name of the PipelineRun.
                    maxLength: 253
                    type: string
                  startedAt:
                    description: 'StartedAt is when the timeout began: with the first
                      attempt, or with the current one for deprovisioning and SSHMachines.'
                    format: date-time
                    type: string
                  uid:
                    description: UID of the PipelineRun; empty until it was created.
                    maxLength: 64
                    type: string
                required:
                - name
                type: object
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
