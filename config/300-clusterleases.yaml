---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: clusterleases.guestcluster.opdev.io
spec:
  group: guestcluster.opdev.io
  names:
    categories:
    - guestcluster
    kind: ClusterLease
    listKind: ClusterLeaseList
    plural: clusterleases
    shortNames:
    - clease
    singular: clusterlease
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .*.poolRef.name
      name: Pool
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.instanceRef.name
      name: Instance
      type: string
    - jsonPath: .status.ocpVersion
      name: Version
      type: string
    - jsonPath: .status.expiresAt
      name: Expires
      type: string
    - jsonPath: .status.queuePosition
      name: Queue
      priority: 1
      type: integer
    - jsonPath: .spec.holderRef.name
      name: Holder
      priority: 1
      type: string
    - jsonPath: .spec.requestedBy
      name: Requested-By
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Bound")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: ClusterLease requests one cluster from a pool and holds it until
          release.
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
            description: ClusterLeaseSpec is immutable except for ttl and holdOnFailure
              (added or raised), renewTime, and release and holderFailed (set once).
            properties:
              acquireTimeout:
                description: |-
                  AcquireTimeout ends the lease if it is not bound within this time after its creation.
                  Without it or the pool's maxPending, the lease ends after an hour without a pool that it may use.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a positive duration such as 90m or 48h
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                    && duration(self) > duration('0s')
              groupSize:
                description: |-
                  GroupSize is how many leases the PipelineRun needs at once from this namespace of pools, each with this value.
                  None is served before all exist, and none is bound before all have an instance.
                  Such groups never wait for each other in a circle. Immutable.
                format: int32
                maximum: 256
                minimum: 2
                type: integer
              heartbeatTimeout:
                description: HeartbeatTimeout ends the lease when renewTime has not
                  changed for this long. A held lease needs no heartbeat.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a positive duration such as 90m or 48h
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                    && duration(self) > duration('0s')
              holdOnFailure:
                description: |-
                  HoldOnFailure keeps the cluster this long after the holder has failed, within the pool's maxHold, maxTTL and maxHeld.
                  Raising it extends a hold.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a positive duration such as 90m or 48h
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                    && duration(self) > duration('0s')
              holderFailed:
                description: |-
                  HolderFailed reports a failed test that the status of a PipelineRun does not show.
                  The lease is then held if holdOnFailure and the pool allow it, and ends otherwise.
                type: boolean
              holderRef:
                description: HolderRef is the PipelineRun the lease serves; the lease
                  ends with it.
                properties:
                  apiVersion:
                    description: APIVersion is tekton.dev/v1.
                    enum:
                    - tekton.dev/v1
                    type: string
                  kind:
                    description: Kind is PipelineRun.
                    enum:
                    - PipelineRun
                    type: string
                  name:
                    description: Name of the PipelineRun.
                    maxLength: 253
                    minLength: 1
                    type: string
                  uid:
                    description: UID of the PipelineRun.
                    maxLength: 64
                    minLength: 1
                    type: string
                required:
                - apiVersion
                - kind
                - name
                - uid
                type: object
              poolRef:
                description: PoolRef names the pool. Set either this or poolSelector.
                  Immutable.
                properties:
                  name:
                    description: Name of the ClusterPool.
                    maxLength: 40
                    minLength: 1
                    pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                    type: string
                  namespace:
                    description: Namespace of the ClusterPool; default is the lease's
                      own.
                    maxLength: 63
                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                    type: string
                required:
                - name
                type: object
              poolSelector:
                description: PoolSelector accepts a cluster from any pool that it
                  matches and that allows the lease's namespace. Immutable.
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
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      description: LabelValue is the value of a label.
                      maxLength: 63
                      type: string
                    description: MatchLabels must all be present.
                    maxProperties: 16
                    type: object
                  namespace:
                    description: Namespace of the ClusterPools; default is the lease's
                      own.
                    maxLength: 63
                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                    type: string
                type: object
              priority:
                default: 0
                description: Priority orders pending leases, highest first. It is
                  capped by the pool's maxPriority.
                format: int32
                maximum: 1000
                minimum: 0
                type: integer
              release:
                description: Release ends the lease and deletes its cluster. It cannot
                  be unset.
                type: boolean
              renewTime:
                description: RenewTime is the holder's last heartbeat, in UTC. Only
                  its changes count, so the holder's clock may be wrong.
                format: date-time
                pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?Z$
                type: string
              requestedBy:
                description: RequestedBy identifies the requester; informational only.
                  Immutable.
                maxLength: 253
                type: string
              ttl:
                description: TTL is how long the lease lasts once it is bound.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a positive duration such as 90m or 48h
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                    && duration(self) > duration('0s')
            type: object
            x-kubernetes-validations:
            - message: set either poolRef or poolSelector
              rule: has(self.poolRef) != has(self.poolSelector)
            - message: 'poolRef is immutable: create another lease'
              rule: '!has(oldSelf.poolRef) || (has(self.poolRef) && self.poolRef ==
                oldSelf.poolRef)'
            - message: 'poolSelector is immutable: create another lease; a client
                that does not know the field must patch the lease, not update it'
              rule: '!has(oldSelf.poolSelector) || (has(self.poolSelector) && self.poolSelector
                == oldSelf.poolSelector)'
            - message: requestedBy is immutable
              rule: has(self.requestedBy) == has(oldSelf.requestedBy) && (!has(self.requestedBy)
                || self.requestedBy == oldSelf.requestedBy)
            - message: priority is immutable
              rule: has(self.priority) == has(oldSelf.priority) && (!has(self.priority)
                || self.priority == oldSelf.priority)
            - message: acquireTimeout is immutable
              rule: has(self.acquireTimeout) == has(oldSelf.acquireTimeout) && (!has(self.acquireTimeout)
                || self.acquireTimeout == oldSelf.acquireTimeout)
            - message: holderRef is immutable
              rule: has(self.holderRef) == has(oldSelf.holderRef) && (!has(self.holderRef)
                || self.holderRef == oldSelf.holderRef)
            - message: ttl may be added or raised, never lowered or removed
              rule: '!has(oldSelf.ttl) || (has(self.ttl) && (!self.ttl.matches(''^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$'')
                || duration(self.ttl) >= duration(oldSelf.ttl)))'
            - message: release cannot be unset
              rule: '!has(oldSelf.release) || !oldSelf.release || (has(self.release)
                && self.release)'
            - message: holdOnFailure may be added or raised, never lowered or removed
              rule: '!has(oldSelf.holdOnFailure) || (has(self.holdOnFailure) && (!self.holdOnFailure.matches(''^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$'')
                || duration(self.holdOnFailure) >= duration(oldSelf.holdOnFailure)))'
            - message: heartbeatTimeout is immutable
              rule: has(self.heartbeatTimeout) == has(oldSelf.heartbeatTimeout) &&
                (!has(self.heartbeatTimeout) || self.heartbeatTimeout == oldSelf.heartbeatTimeout)
            - message: holderFailed cannot be unset
              rule: '!has(oldSelf.holderFailed) || !oldSelf.holderFailed || (has(self.holderFailed)
                && self.holderFailed)'
            - message: 'groupSize is immutable: create another lease; a client that
                does not know the field must patch the lease, not update it'
              rule: has(self.groupSize) == has(oldSelf.groupSize) && (!has(self.groupSize)
                || self.groupSize == oldSelf.groupSize)
            - message: 'a lease with groupSize must name its pool: use poolRef instead
                of poolSelector'
              rule: '!has(self.groupSize) || !has(self.poolSelector)'
          status:
            description: ClusterLeaseStatus is the observed lease.
            properties:
              apiEndpoint:
                description: APIEndpoint is the external https URL of the cluster's
                  API.
                maxLength: 512
                type: string
              boundTime:
                description: BoundTime is when the lease became Bound.
                format: date-time
                type: string
              claimedTime:
                description: ClaimedTime is when instanceRef was written.
                format: date-time
                type: string
              conditions:
                description: |-
                  Conditions: Bound, and Ready which mirrors it; GuestAPIReachable once the instance has been unreachable.
                  Extendable is False while the pool does not allow the namespace of a bound lease.
                  CatalogsReady is False if the cluster had an operator catalog that was not ready.
                  GroupAdmitted is True while a lease with a groupSize may get a cluster.
                  Holdable is False after another lease of the same run has failed with the reason Deadlock.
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
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              consoleURL:
                description: ConsoleURL is the address of the OpenShift web console,
                  if it is exposed.
                maxLength: 512
                type: string
              effectiveAcquireTimeout:
                description: EffectiveAcquireTimeout is spec.acquireTimeout or the
                  pool's maxPending, whichever is shorter.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a positive duration such as 90m or 48h
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                    && duration(self) > duration('0s')
              effectivePriority:
                description: EffectivePriority is spec.priority capped by the pool's
                  maxPriority.
                format: int32
                type: integer
              effectiveTTL:
                description: EffectiveTTL is spec.ttl or the pool's default, capped
                  by its maximum.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a positive duration such as 90m or 48h
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                    && duration(self) > duration('0s')
              endedTime:
                description: EndedTime is when the lease was Released or Failed; the
                  lease is deleted an hour later.
                format: date-time
                type: string
              expiresAt:
                description: ExpiresAt is boundTime plus the effective ttl, or heldUntil
                  during a hold.
                format: date-time
                type: string
              heldTime:
                description: HeldTime is when the hold began.
                format: date-time
                type: string
              heldUntil:
                description: HeldUntil is when the hold after the holder's failure
                  ends. The phase stays Bound until then.
                format: date-time
                type: string
              instanceRef:
                description: InstanceRef is the instance; written before the claim,
                  immutable once the lease is Bound.
                properties:
                  name:
                    description: Name of the object.
                    maxLength: 253
                    type: string
                  namespace:
                    description: Namespace of the object.
                    maxLength: 63
                    type: string
                  uid:
                    description: UID of the object.
                    maxLength: 64
                    type: string
                required:
                - name
                - namespace
                - uid
                type: object
              kubeconfigSecretRef:
                description: KubeconfigSecretRef names the Secret <lease>-access in
                  the lease's namespace.
                properties:
                  name:
                    description: Name of the object.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              observedGeneration:
                description: ObservedGeneration is the generation that was last reconciled.
                format: int64
                type: integer
              ocpVersion:
                description: OCPVersion of the cluster.
                maxLength: 63
                type: string
              phase:
                description: Phase of the lease.
                enum:
                - Pending
                - Bound
                - Releasing
                - Released
                - Failed
                type: string
              poolRef:
                description: PoolRef is the pool that serves a lease with a poolSelector.
                  It can change until the lease is Bound.
                properties:
                  name:
                    description: Name of the ClusterPool.
                    maxLength: 40
                    minLength: 1
                    pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                    type: string
                  namespace:
                    description: Namespace of the ClusterPool; default is the lease's
                      own.
                    maxLength: 63
                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                    type: string
                required:
                - name
                type: object
              queuePosition:
                description: QueuePosition counts from 1 among the leases that wait
                  for the pool.
                format: int32
                type: integer
              queuePositionTime:
                description: QueuePositionTime is when queuePosition was recorded.
                format: date-time
                type: string
              topology:
                description: Topology of the cluster.
                maxLength: 16
                type: string
            type: object
            x-kubernetes-map-type: atomic
            x-kubernetes-validations:
            - message: boundTime and instanceRef are immutable once the lease is Bound
              rule: '!has(oldSelf.boundTime) || (has(self.boundTime) && self.boundTime
                == oldSelf.boundTime && has(self.instanceRef) && self.instanceRef
                == oldSelf.instanceRef)'
            - message: poolRef is immutable while the lease has an instanceRef
              rule: '!has(oldSelf.poolRef) || !has(oldSelf.instanceRef) || !has(self.instanceRef)
                || (has(self.poolRef) && self.poolRef == oldSelf.poolRef)'
            - message: the phase of an ended lease is immutable
              rule: '!has(oldSelf.phase) || !(oldSelf.phase in [''Released'', ''Failed''])
                || (has(self.phase) && self.phase == oldSelf.phase)'
            - message: a lease that is being released cannot be bound again
              rule: '!has(oldSelf.phase) || oldSelf.phase != ''Releasing'' || (has(self.phase)
                && self.phase in [''Releasing'', ''Released'', ''Failed''])'
            - message: Bound needs instanceRef, boundTime and kubeconfigSecretRef
              rule: '!has(self.phase) || self.phase != ''Bound'' || (has(self.instanceRef)
                && has(self.boundTime) && has(self.kubeconfigSecretRef))'
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: a lease's name may have at most 200 characters
          rule: self.metadata.name.size() <= 200
        - message: 'this lease has ended and cannot be reused: delete it, then create
            it again'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.endedTime) || ((!has(oldSelf.spec.ttl)
            || (has(self.spec.ttl) && (!self.spec.ttl.matches(''^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$'')
            || duration(self.spec.ttl) >= duration(oldSelf.spec.ttl)))) && (!has(oldSelf.spec.release)
            || !oldSelf.spec.release || (has(self.spec.release) && self.spec.release)))'
    served: true
    storage: true
    subresources:
      status: {}
