---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: crcbundles.guestcluster.opdev.io
spec:
  group: guestcluster.opdev.io
  names:
    categories:
    - guestcluster
    kind: CRCBundle
    listKind: CRCBundleList
    plural: crcbundles
    shortNames:
    - crcb
    singular: crcbundle
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.version
      name: Version
      type: string
    - jsonPath: .spec.arch
      name: Arch
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .status.ocpVersion
      name: OCP
      type: string
    - jsonPath: .status.progress
      name: Progress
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
        description: |-
          CRCBundle is one OpenShift Local bundle, prepared once as a golden volume.
          It is named crc-<version>-<arch>, or crc-okd-<version>-<arch>, and never deleted automatically.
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
            description: CRCBundleSpec identifies a bundle and its source.
            properties:
              allowExpiredBundle:
                description: |-
                  AllowExpiredBundle prepares the bundle even if it is not expected to renew its certificates.
                  Pools and instances that use it also need template.allowExpiredBundle.
                type: boolean
              arch:
                default: amd64
                description: Arch of the bundle.
                enum:
                - amd64
                - arm64
                type: string
              bundleURL:
                description: 'BundleURL overrides the public mirror''s URL of the
                  bundle: https, without user and password, or oci for an image that
                  holds it.'
                maxLength: 1024
                pattern: ^(https|oci)://[^\s/?#@\\]+([/?#]\S*)?$
                type: string
              goldenVolumeSize:
                anyOf:
                - type: integer
                - type: string
                description: GoldenVolumeSize of the golden volume; default is what
                  the disk's virtual size needs.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
                x-kubernetes-validations:
                - message: must be a positive quantity such as 14Gi
                  rule: 'type(self) == string ? (self.size() <= 32 && self.matches(''^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$'')
                    && isQuantity(self) && quantity(self).isGreaterThan(quantity(''0'')))
                    : int(self) > 0'
              preset:
                description: 'Preset is the distribution in the bundle: openshift,
                  the default, or okd.'
                maxLength: 16
                type: string
                x-kubernetes-validations:
                - message: 'microshift is not supported, because it lacks the operators
                    through which Guestcluster configures a guest: use openshift or
                    okd'
                  rule: self != 'microshift'
                - message: must be openshift or okd
                  rule: self == 'openshift' || self == 'okd' || self == 'microshift'
              sha256:
                description: SHA256 is the checksum of the bundle file, in hexadecimal;
                  it takes precedence over sha256URL.
                maxLength: 64
                pattern: ^[0-9a-f]{64}$
                type: string
              sha256URL:
                description: 'SHA256URL overrides the URL of the list of checksums:
                  https, without user and password.'
                maxLength: 1024
                pattern: ^https://[^\s/?#@\\]+([/?#]\S*)?$
                type: string
              storageClassName:
                description: StorageClassName of the golden volume; default is the
                  cluster's default class for virtualization, else its default class.
                maxLength: 253
                type: string
              template:
                description: Template applies to the run, the golden volume and the
                  Secret with the bundle SSH key.
                properties:
                  annotations:
                    additionalProperties:
                      description: AnnotationValue is the value of an annotation.
                      maxLength: 4096
                      type: string
                    description: Annotations are added to each object.
                    maxProperties: 16
                    type: object
                  labels:
                    additionalProperties:
                      description: LabelValue is the value of a label.
                      maxLength: 63
                      type: string
                    description: Labels are added to each object.
                    maxProperties: 16
                    type: object
                  stepPlacement:
                    description: StepPlacement selects the nodes for the pods of the
                      runs.
                    properties:
                      nodeSelector:
                        additionalProperties:
                          description: LabelValue is the value of a label.
                          maxLength: 63
                          type: string
                        description: NodeSelector must match the labels of a node.
                        maxProperties: 16
                        type: object
                      tolerations:
                        description: Tolerations allow nodes with matching taints.
                        items:
                          description: Toleration has the fields of a pod's toleration,
                            with bounds.
                          properties:
                            effect:
                              description: Effect of the taint; default all effects.
                              enum:
                              - ""
                              - NoSchedule
                              - PreferNoSchedule
                              - NoExecute
                              type: string
                            key:
                              description: Key of the taint. An empty key with operator
                                Exists matches all taints.
                              maxLength: 317
                              type: string
                            operator:
                              description: Operator relates key and value; default
                                Equal.
                              enum:
                              - Equal
                              - Exists
                              type: string
                            tolerationSeconds:
                              description: TolerationSeconds is how long a NoExecute
                                taint is tolerated; default without limit.
                              format: int64
                              type: integer
                            value:
                              description: Value of the taint, for operator Equal.
                              maxLength: 63
                              type: string
                          type: object
                        maxItems: 16
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                type: object
              version:
                description: Version of the bundle, such as 4.22.14.
                maxLength: 40
                type: string
                x-kubernetes-validations:
                - message: write the bundle's OpenShift version as three numbers without
                    a leading v, such as 4.22.14
                  rule: self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9a-z.-]+)?$')
            required:
            - version
            type: object
            x-kubernetes-validations:
            - message: 'sha256URL does not apply to an image: set sha256, or the image''s
                digest in bundleURL'
              rule: '!has(self.sha256URL) || !has(self.bundleURL) || !self.bundleURL.startsWith(''oci://'')'
            - message: OKD bundles exist only for amd64
              rule: '!has(self.preset) || self.preset != ''okd'' || self.arch == ''amd64'''
          status:
            description: CRCBundleStatus is the observed preparation.
            properties:
              buildTime:
                description: BuildTime of the bundle.
                format: date-time
                type: string
              conditions:
                description: 'Conditions: Ready, Progressing, SourceVerified.'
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
              consecutiveFailures:
                description: ConsecutiveFailures counts the preparations that failed
                  for a cause that can pass.
                format: int32
                type: integer
              failure:
                description: Failure reports why the bundle is Failed.
                properties:
                  disrupted:
                    description: |-
                      Disrupted is true if the management cluster took the cluster's VM or pods away.
                      Such a failure counts toward the pool's circuit breaker only if it keeps happening.
                    type: boolean
                  exitCode:
                    description: 'ExitCode of the failed step: 10 user error, 11 infrastructure
                      error, 12 timeout, 13 interrupted.'
                    format: int32
                    type: integer
                  instance:
                    description: Instance is the name of the failed instance.
                    maxLength: 253
                    type: string
                  instanceUID:
                    description: InstanceUID is the UID of the failed instance.
                    maxLength: 64
                    type: string
                  logTail:
                    description: LogTail is the end of the failed step's log, if it
                      could be read.
                    maxLength: 4096
                    type: string
                  message:
                    description: Message describes the failure.
                    maxLength: 2048
                    type: string
                  reason:
                    description: Reason is the reason of the instance's Ready condition.
                    maxLength: 128
                    type: string
                  run:
                    description: Run is the name of the PipelineRun.
                    maxLength: 253
                    type: string
                  step:
                    description: Step is the name of the step that failed.
                    maxLength: 253
                    type: string
                  task:
                    description: Task is the name of the pipeline task that failed.
                    maxLength: 253
                    type: string
                  time:
                    description: Time of the failure.
                    format: date-time
                    type: string
                required:
                - reason
                type: object
              goldenVolume:
                description: GoldenVolume is the PersistentVolumeClaim to clone.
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
              goldenVolumeSize:
                anyOf:
                - type: integer
                - type: string
                description: GoldenVolumeSize is the storage that the golden volume
                  occupies.
                pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                x-kubernetes-int-or-string: true
              nextAttemptTime:
                description: NextAttemptTime is when the bundle is prepared again
                  after such a failure.
                format: date-time
                type: string
              notAfter:
                description: NotAfter is when the bundle's own certificates expire;
                  informational, the fixups renew them at boot.
                format: date-time
                type: string
              observedGeneration:
                description: ObservedGeneration is the generation that was last reconciled.
                format: int64
                type: integer
              ocpVersion:
                description: OCPVersion in the bundle.
                maxLength: 63
                type: string
              outOfMemoryRun:
                description: OutOfMemoryRun names the run that was repeated because
                  a step exceeded its memory limit. No second one is.
                maxLength: 253
                type: string
              phase:
                description: Phase of the preparation.
                enum:
                - Pending
                - Preparing
                - Ready
                - Failed
                type: string
              progress:
                description: Progress of the download, in human-readable form.
                maxLength: 256
                type: string
              run:
                description: Run is the prepare-bundle run.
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
              sha256:
                description: SHA256 of the bundle file as downloaded.
                maxLength: 64
                type: string
              sshKeySecretRef:
                description: SSHKeySecretRef names the Secret with the bundle SSH
                  key in namespace guestcluster-bundles.
                properties:
                  name:
                    description: Name of the object.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
            type: object
            x-kubernetes-map-type: atomic
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the name must be crc-<version>-<arch>, or crc-okd-<version>-<arch>
            for preset okd
          rule: 'self.metadata.name == (has(self.spec.preset) && self.spec.preset
            == ''okd'' ? ''crc-okd-'' : ''crc-'') + self.spec.version + ''-'' + self.spec.arch'
        - message: 'spec is immutable once the bundle is Preparing: delete the bundle
            to prepare it again'
          rule: '!has(oldSelf.status) || !has(oldSelf.status.phase) || oldSelf.status.phase
            == ''Pending'' || self.spec == oldSelf.spec'
    served: true
    storage: true
    subresources:
      status: {}
