---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
    clusterctl.cluster.x-k8s.io: ""
  name: sshclusters.infrastructure.cluster.x-k8s.io
spec:
  group: infrastructure.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: SSHCluster
    listKind: SSHClusterList
    plural: sshclusters
    shortNames:
    - sshc
    singular: sshcluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .metadata.labels['cluster\.x-k8s\.io/cluster-name']
      name: Cluster
      type: string
    - jsonPath: .spec.controlPlaneEndpoint.host
      name: Endpoint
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
        description: SSHCluster provides the API endpoint and the failure domains
          of a Cluster on SSH hosts.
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
            description: SSHClusterSpec holds what the machines of a cluster share.
            properties:
              allowedSourceRanges:
                description: AllowedSourceRanges are the addresses and CIDRs that
                  may use the Route or load balancer, besides the cluster's hosts;
                  default all.
                items:
                  maxLength: 49
                  type: string
                maxItems: 60
                type: array
                x-kubernetes-list-type: atomic
              controlPlaneEndpoint:
                description: |-
                  ControlPlaneEndpoint is your load balancer or virtual IP. If neither this nor the
                  Cluster has one, the controller creates one as exposure specifies and writes its address here.
                properties:
                  host:
                    description: Host is a DNS name or an IP address.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: must be a DNS name or an IP address, without scheme,
                        brackets or port
                      rule: self.matches('^([a-zA-Z0-9]([-.a-zA-Z0-9]*[a-zA-Z0-9])?|([0-9a-fA-F]{0,4}:){2,7}[0-9a-fA-F.]*)$')
                  port:
                    default: 6443
                    description: Port of the endpoint.
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                required:
                - host
                type: object
              exposure:
                description: |-
                  Exposure selects the endpoint that the controller creates; default Route.
                  With External it waits for a controlPlaneEndpoint. Immutable once the endpoint is published.
                properties:
                  address:
                    description: Address is the DNS name or IP address at which clients
                      reach node ports; default is that of a Ready node.
                    maxLength: 253
                    type: string
                  type:
                    description: Type of the endpoint. With External, the provisioning
                      Pipeline reports the cluster's own address.
                    enum:
                    - Route
                    - NodePort
                    - LoadBalancer
                    - ClusterIP
                    - External
                    type: string
                required:
                - type
                type: object
                x-kubernetes-validations:
                - message: 'hosts cannot reach a ClusterIP: use NodePort, LoadBalancer
                    or Route'
                  rule: self.type != 'ClusterIP'
                - message: address is for type NodePort only
                  rule: self.type == 'NodePort' || !has(self.address)
              failureDomains:
                description: FailureDomains are the zones over which Cluster API spreads
                  machines.
                items:
                  description: FailureDomain is a zone of hosts.
                  properties:
                    controlPlane:
                      default: true
                      description: ControlPlane allows control-plane machines in the
                        zone.
                      type: boolean
                    name:
                      description: Name is a value of the Hosts' label topology.kubernetes.io/zone,
                        or else zone.
                      maxLength: 63
                      pattern: ^[A-Za-z0-9]([-_.A-Za-z0-9]*[A-Za-z0-9])?$
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              inventoryRef:
                description: InventoryRef names the HostInventory of the machines
                  that name none.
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
            x-kubernetes-validations:
            - message: controlPlaneEndpoint is immutable once set
              rule: '!has(oldSelf.controlPlaneEndpoint) || (has(self.controlPlaneEndpoint)
                && self.controlPlaneEndpoint == oldSelf.controlPlaneEndpoint)'
          status:
            description: SSHClusterStatus is the observed cluster infrastructure.
            properties:
              conditions:
                description: Conditions are Ready and Paused, and the warnings ExposureValid
                  and EndpointIndependent.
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
              exposure:
                description: Exposure is the type of the published endpoint; External
                  for your own.
                enum:
                - Route
                - NodePort
                - LoadBalancer
                - ClusterIP
                - External
                type: string
              failureDomains:
                description: FailureDomains are those of the spec.
                items:
                  description: FailureDomain is a zone of hosts.
                  properties:
                    controlPlane:
                      default: true
                      description: ControlPlane allows control-plane machines in the
                        zone.
                      type: boolean
                    name:
                      description: Name is a value of the Hosts' label topology.kubernetes.io/zone,
                        or else zone.
                      maxLength: 63
                      pattern: ^[A-Za-z0-9]([-_.A-Za-z0-9]*[A-Za-z0-9])?$
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              initialization:
                description: Initialization is provisioned when the endpoint is published.
                properties:
                  provisioned:
                    description: Provisioned stays true once it is set.
                    type: boolean
                type: object
            type: object
        type: object
        x-kubernetes-validations:
        - message: spec.exposure is immutable once the endpoint is published
          rule: '!has(oldSelf.status) || !has(oldSelf.status.exposure) || (has(oldSelf.spec.exposure)
            ? has(self.spec.exposure) && self.spec.exposure == oldSelf.spec.exposure
            : !has(self.spec.exposure) || (self.spec.exposure.type == oldSelf.status.exposure
            && !has(self.spec.exposure.address)))'
    served: true
    storage: true
    subresources:
      status: {}
