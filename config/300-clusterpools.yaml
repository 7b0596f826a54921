---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: clusterpools.guestcluster.opdev.io
spec:
  group: guestcluster.opdev.io
  names:
    categories:
    - guestcluster
    kind: ClusterPool
    listKind: ClusterPoolList
    plural: clusterpools
    shortNames:
    - cpool
    singular: clusterpool
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.type
      name: Type
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.availableInstances
      name: Available
      type: integer
    - jsonPath: .status.leasedInstances
      name: Leased
      type: integer
    - jsonPath: .status.totalInstances
      name: Total
      type: integer
    - jsonPath: .spec.maxSize
      name: Max
      type: integer
    - jsonPath: .status.pendingLeases
      name: Waiting
      type: integer
    - jsonPath: .status.provisioningInstances
      name: Provisioning
      priority: 1
      type: integer
    - jsonPath: .status.failedInstances
      name: Failed
      priority: 1
      type: integer
    - jsonPath: .status.consecutiveFailures
      name: Failures
      priority: 1
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: ClusterPool keeps a supply of interchangeable clusters for leases.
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
            description: ClusterPoolSpec is the desired state of a pool.
            properties:
              allowedNamespaces:
                description: AllowedNamespaces selects the namespaces whose leases
                  may use the pool; default is the pool's own only.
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
              lease:
                description: Lease holds limits and defaults of the pool's leases.
                properties:
                  defaultTTL:
                    description: DefaultTTL is the ttl of a lease that sets none.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a positive duration such as 90m or 48h
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                        && duration(self) > duration('0s')
                  maxHeld:
                    description: MaxHeld is how many clusters may be held after a
                      failure at one time; default 1. Zero disables holds.
                    format: int32
                    maximum: 500
                    minimum: 0
                    type: integer
                  maxHold:
                    description: MaxHold caps every holdOnFailure; default 4h.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a positive duration such as 90m or 48h
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                        && duration(self) > duration('0s')
                  maxPending:
                    description: MaxPending is how long a lease may wait at most.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a positive duration such as 90m or 48h
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                        && duration(self) > duration('0s')
                  maxPerNamespace:
                    description: |-
                      MaxPerNamespace is how many instances the leases of one namespace may hold
                      at a time; no limit when absent.
                    format: int32
                    maximum: 500
                    minimum: 1
                    type: integer
                  maxPriority:
                    default: 0
                    description: MaxPriority caps every priority.
                    format: int32
                    maximum: 1000
                    minimum: 0
                    type: integer
                  maxTTL:
                    description: MaxTTL caps every ttl.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a positive duration such as 90m or 48h
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                        && duration(self) > duration('0s')
                type: object
                x-kubernetes-validations:
                - message: defaultTTL may not exceed maxTTL
                  rule: '!has(self.defaultTTL) || !has(self.maxTTL) || duration(self.defaultTTL)
                    <= duration(self.maxTTL)'
              maxConcurrent:
                default: 3
                description: MaxConcurrent is how many instances may provision at
                  one time.
                format: int32
                maximum: 500
                minimum: 1
                type: integer
              maxSize:
                description: MaxSize is the maximum number of instances, including
                  failed and terminating ones.
                format: int32
                maximum: 500
                minimum: 1
                type: integer
              minSize:
                default: 0
                description: MinSize is the minimum number of instances, claimed ones
                  included.
                format: int32
                maximum: 500
                minimum: 0
                type: integer
              paused:
                description: Paused stops creation and scale-down; leases still bind
                  to Ready instances and release still works.
                type: boolean
              provisioning:
                description: Provisioning configures how instances are provisioned.
                properties:
                  deprovisionPipeline:
                    description: |-
                      DeprovisionPipeline names a Pipeline in the controller's namespace that deletes what pipeline created outside
                      this cluster. An instance keeps its slot until it has succeeded (custom).
                    maxLength: 63
                    minLength: 1
                    type: string
                  keepFailed:
                    description: |-
                      KeepFailed is how long the pool keeps the guest of one failed instance that was never leased; by default it keeps
                      none. A lease that has no other room ends that sooner (crc, hcp, host, pod).
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a positive duration such as 90m or 48h
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                        && duration(self) > duration('0s')
                  pipeline:
                    description: Pipeline in the controller's namespace; default provision-<type>,
                      required for custom.
                    maxLength: 63
                    minLength: 1
                    type: string
                  retryLimit:
                    default: 3
                    description: RetryLimit is the number of consecutive failures
                      that opens the circuit breaker.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  schedulingTimeout:
                    description: SchedulingTimeout is how long a VM may wait for a
                      node before its instance fails; default 5m (crc).
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a positive duration such as 90m or 48h
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                        && duration(self) > duration('0s')
                  timeout:
                    default: 60m
                    description: Timeout of one instance's provisioning, over all
                      attempts.
                    maxLength: 32
                    type: string
                    x-kubernetes-validations:
                    - message: must be a positive duration such as 90m or 48h
                      rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                        && duration(self) > duration('0s')
                type: object
              schedules:
                description: |-
                  Schedules override minSize and warmSpares during recurring windows. Where windows overlap, the first
                  schedule in the list applies.
                items:
                  description: PoolSchedule overrides a pool's minSize and warmSpares
                    during a recurring window.
                  properties:
                    cron:
                      description: Cron is when each window opens, in the five fields
                        of a CronJob's schedule, such as "0 8 * * mon-fri".
                      maxLength: 256
                      minLength: 1
                      type: string
                    duration:
                      description: Duration is how long each window stays open, in
                        elapsed time.
                      maxLength: 32
                      type: string
                      x-kubernetes-validations:
                      - message: must be a positive duration such as 90m or 48h
                        rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                          && duration(self) > duration('0s')
                    minSize:
                      description: MinSize replaces spec.minSize during the window;
                        default spec.minSize.
                      format: int32
                      maximum: 500
                      minimum: 0
                      type: integer
                    name:
                      description: Name identifies the schedule in the pool's status.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    timeZone:
                      description: TimeZone is the IANA name of the zone in which
                        cron is read, such as Europe/Berlin; default UTC.
                      maxLength: 64
                      type: string
                    warmSpares:
                      description: WarmSpares replaces spec.warmSpares during the
                        window; default spec.warmSpares.
                      format: int32
                      maximum: 500
                      minimum: 0
                      type: integer
                  required:
                  - cron
                  - duration
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: a schedule must set minSize, warmSpares or both
                    rule: has(self.minSize) || has(self.warmSpares)
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: each schedule needs a name of its own
                  rule: self.all(a, self.exists_one(b, a.name == b.name))
              spareMaxAge:
                description: SpareMaxAge is how long after becoming Ready an unclaimed
                  instance is replaced; default 480h for crc, else none.
                maxLength: 32
                type: string
                x-kubernetes-validations:
                - message: must be a positive duration such as 90m or 48h
                  rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                    && duration(self) > duration('0s')
              template:
                description: Template describes the cluster of each instance.
                properties:
                  allowExpiredBundle:
                    description: AllowExpiredBundle accepts a bundle that is not expected
                      to renew its certificates (crc).
                    type: boolean
                  allowedSourceRanges:
                    description: AllowedSourceRanges are the addresses and CIDRs that
                      may use the cluster's Route or load balancer; default all.
                    items:
                      maxLength: 49
                      type: string
                    maxItems: 60
                    type: array
                    x-kubernetes-list-type: atomic
                  annotations:
                    additionalProperties:
                      description: AnnotationValue is the value of an annotation.
                      maxLength: 4096
                      type: string
                    description: Annotations are added to the instance and to the
                      objects that are created for it.
                    maxProperties: 16
                    type: object
                  appsRoutes:
                    description: AppsRoutes exposes the cluster's own Routes; default
                      none (crc).
                    enum:
                    - All
                    - Console
                    type: string
                  bundleSSHKeyRef:
                    description: BundleSSHKeyRef names a Secret with key id_ecdsa
                      in the pool's namespace; ignored if crcVersion is set (crc).
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  controllerAvailabilityPolicy:
                    description: |-
                      ControllerAvailabilityPolicy selects one or three replicas of each control plane component; default
                      SingleReplica (hcp).
                    enum:
                    - SingleReplica
                    - HighlyAvailable
                    type: string
                  cores:
                    description: Cores of the cluster's VM, or of each of its nodes;
                      default 4, or 2 for type pod.
                    format: int32
                    maximum: 512
                    minimum: 1
                    type: integer
                  crc:
                    description: CRC holds the settings of the guest (crc).
                    properties:
                      catalogs:
                        description: |-
                          Catalogs is None to disable the default operator catalogs; default Guest, where provisioning waits for them.
                          Management is not allowed.
                        enum:
                        - Management
                        - Guest
                        - None
                        type: string
                        x-kubernetes-validations:
                        - message: must be Guest or None
                          rule: self != 'Management'
                    type: object
                  crcArch:
                    description: CRCArch is the architecture of the bundle; default
                      amd64 (crc).
                    enum:
                    - amd64
                    - arm64
                    type: string
                  crcPreset:
                    description: 'CRCPreset is the distribution in the bundle or disk:
                      openshift, the default, or okd, which needs no pull secret (crc).'
                    maxLength: 16
                    type: string
                    x-kubernetes-validations:
                    - message: 'microshift is not supported, because it lacks the
                        operators through which Guestcluster configures a guest: use
                        openshift or okd'
                      rule: self != 'microshift'
                    - message: must be openshift or okd
                      rule: self == 'openshift' || self == 'okd' || self == 'microshift'
                  crcVersion:
                    description: |-
                      CRCVersion is the OpenShift Local bundle version, such as 4.22.14 (crc). If it is set,
                      releaseImage and bundleSSHKeyRef are ignored.
                    maxLength: 40
                    type: string
                    x-kubernetes-validations:
                    - message: write the bundle's OpenShift version as three numbers
                        without a leading v, such as 4.22.14
                      rule: self.matches('^[0-9]+[.][0-9]+[.][0-9]+([-.+][0-9A-Za-z.-]+)?$')
                  exposure:
                    description: |-
                      Exposure configures how clients reach the cluster's API; default Route, or ClusterIP where Routes are not served.
                      For type crc it is also ClusterIP unless allowedSourceRanges or appsRoutes is set.
                    properties:
                      address:
                        description: Address is the DNS name or IP address at which
                          clients reach node ports; default is that of a Ready node.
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
                    - message: address is for type NodePort only
                      rule: self.type == 'NodePort' || !has(self.address)
                  hcp:
                    description: HCP holds the network settings of the hosted cluster
                      (hcp).
                    properties:
                      apiPublishing:
                        description: APIPublishing is how the cluster's own nodes
                          reach its API; default LoadBalancer. Lessees use a Route
                          in both cases.
                        enum:
                        - LoadBalancer
                        - NodePort
                        type: string
                      catalogs:
                        description: |-
                          Catalogs says where Red Hat's operator catalogs run; default Management, where the cluster is not ready until
                          they are pulled from registry.redhat.io.
                        enum:
                        - Management
                        - Guest
                        - None
                        type: string
                      nodePortAddress:
                        description: |-
                          NodePortAddress is the DNS name or IP address at which the cluster's nodes reach node ports of the management cluster;
                          default is the InternalIP of a Ready node.
                        maxLength: 253
                        type: string
                      podCIDR:
                        description: PodCIDR is the pod network; default 10.132.0.0/14.
                          It must not overlap the networks of the management cluster.
                        maxLength: 43
                        type: string
                        x-kubernetes-validations:
                        - message: must be an IPv4 CIDR such as 10.132.0.0/14
                          rule: self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')
                      serviceCIDR:
                        description: ServiceCIDR is the Service network; default 172.31.0.0/16.
                          It must not overlap the networks of the management cluster.
                        maxLength: 43
                        type: string
                        x-kubernetes-validations:
                        - message: must be an IPv4 CIDR such as 172.31.0.0/16
                          rule: self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')
                    type: object
                    x-kubernetes-validations:
                    - message: nodePortAddress needs apiPublishing NodePort
                      rule: '!has(self.nodePortAddress) || (has(self.apiPublishing)
                        && self.apiPublishing == ''NodePort'')'
                  hcpWorkerSSHKeyRef:
                    description: HCPWorkerSSHKeyRef names a Secret with key id_rsa.pub
                      in the pool's namespace, for SSH access to nodes (hcp).
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  host:
                    description: Host describes the cluster and selects its hosts
                      (host).
                    properties:
                      bootstrap:
                        description: Bootstrap selects where the first control plane
                          starts.
                        properties:
                          hostSelector:
                            description: HostSelector selects the bootstrap host;
                              default is any host of the inventory.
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
                                        description: LabelValue is the value of a
                                          label.
                                        maxLength: 63
                                        type: string
                                      maxItems: 32
                                      type: array
                                  required:
                                  - key
                                  - operator
                                  type: object
                                  x-kubernetes-validations:
                                  - message: In and NotIn need values; Exists and
                                      DoesNotExist take none; if you delete its last
                                      entry, a selector matches everything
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
                          mode:
                            description: Mode is InPlace, the default, or Temporary,
                              which needs one more host during provisioning.
                            enum:
                            - InPlace
                            - Temporary
                            type: string
                          requiredPods:
                            description: RequiredPods must be Ready before the temporary
                              control plane stops. Each is <namespace>/<prefix of
                              a pod's name>.
                            items:
                              maxLength: 317
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?/[a-z0-9][-.a-z0-9]*$
                              type: string
                            maxItems: 32
                            type: array
                            x-kubernetes-list-type: atomic
                          tearDownDelaySeconds:
                            description: |-
                              TearDownDelaySeconds gives a load balancer time to find the permanent control planes.
                              With three or more of them the delay is at least 30 seconds.
                            format: int32
                            maximum: 600
                            minimum: 0
                            type: integer
                        type: object
                        x-kubernetes-validations:
                        - message: hostSelector, requiredPods and tearDownDelaySeconds
                            need mode Temporary
                          rule: (has(self.mode) && self.mode == 'Temporary') || !(has(self.hostSelector)
                            || has(self.requiredPods) || has(self.tearDownDelaySeconds))
                      cni:
                        description: |-
                          CNI is the pod network; default Bridge, which routes pod traffic if the hosts share a subnet and tunnels it otherwise.
                          VXLAN always tunnels it, on UDP port 8473. None leaves the pod network to manifestsRef.
                        enum:
                        - Bridge
                        - VXLAN
                        - None
                        type: string
                      controlPlane:
                        description: |-
                          ControlPlane selects the control-plane hosts; default is any one host.
                          They are spread over the values of the label topology.kubernetes.io/zone, or else zone.
                        properties:
                          hostSelector:
                            description: HostSelector selects Hosts by label; default
                              is all of the inventory.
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
                                        description: LabelValue is the value of a
                                          label.
                                        maxLength: 63
                                        type: string
                                      maxItems: 32
                                      type: array
                                  required:
                                  - key
                                  - operator
                                  type: object
                                  x-kubernetes-validations:
                                  - message: In and NotIn need values; Exists and
                                      DoesNotExist take none; if you delete its last
                                      entry, a selector matches everything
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
                          replicas:
                            description: Replicas is the number of hosts; default
                              1.
                            format: int32
                            maximum: 999
                            minimum: 0
                            type: integer
                        type: object
                        x-kubernetes-validations:
                        - message: controlPlane.replicas must be 1, 2, 3 or 5
                          rule: '!has(self.replicas) || self.replicas in [1, 2, 3,
                            5]'
                      controlPlaneEndpoint:
                        description: |-
                          ControlPlaneEndpoint is the host[:port] of a load balancer through which nodes reach the API servers.
                          Default is the instance's API endpoint, or the control plane's address if it is the only API server.
                        maxLength: 259
                        pattern: ^[a-zA-Z0-9]([-.a-zA-Z0-9]*[a-zA-Z0-9])?(:[0-9]{1,5})?$
                        type: string
                      inventoryRef:
                        description: InventoryRef names a HostInventory in the same
                          namespace.
                        properties:
                          name:
                            description: Name of the object.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                      kubeadmPatches:
                        description: |-
                          KubeadmPatches holds YAML documents. Each is a JSON merge patch for the configuration that its field kind names:
                          InitConfiguration, JoinConfiguration, ClusterConfiguration, KubeletConfiguration or KubeProxyConfiguration.
                        maxLength: 16384
                        type: string
                      kubernetesVersion:
                        description: KubernetesVersion of the cluster; default is
                          the inventory's.
                        maxLength: 40
                        pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$
                        type: string
                      manifestsRef:
                        description: ManifestsRef names a ConfigMap whose values are
                          applied to the cluster, in the order of their keys.
                        properties:
                          name:
                            description: Name of the object.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                      podCIDR:
                        description: PodCIDR is the pod network; default 10.244.0.0/16.
                        maxLength: 43
                        type: string
                        x-kubernetes-validations:
                        - message: must be an IPv4 CIDR such as 10.244.0.0/16
                          rule: self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')
                      serviceCIDR:
                        description: ServiceCIDR is the Service network; default 10.96.0.0/12.
                        maxLength: 43
                        type: string
                        x-kubernetes-validations:
                        - message: must be an IPv4 CIDR such as 10.96.0.0/12
                          rule: self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')
                      storage:
                        description: |-
                          Storage selects the cluster's default StorageClass; default None. The volumes of LocalPath are folders on the hosts,
                          which the reset deletes.
                        enum:
                        - LocalPath
                        - None
                        type: string
                      workers:
                        description: Workers selects the worker hosts. Without workers,
                          pods run on the control plane.
                        properties:
                          hostSelector:
                            description: HostSelector selects Hosts by label; default
                              is all of the inventory.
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
                                        description: LabelValue is the value of a
                                          label.
                                        maxLength: 63
                                        type: string
                                      maxItems: 32
                                      type: array
                                  required:
                                  - key
                                  - operator
                                  type: object
                                  x-kubernetes-validations:
                                  - message: In and NotIn need values; Exists and
                                      DoesNotExist take none; if you delete its last
                                      entry, a selector matches everything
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
                          replicas:
                            description: Replicas is the number of hosts; default
                              1.
                            format: int32
                            maximum: 999
                            minimum: 0
                            type: integer
                        type: object
                    required:
                    - inventoryRef
                    type: object
                  idmsRef:
                    description: |-
                      IDMSRef names an ImageDigestMirrorSet, an ImageContentSourcePolicy or one of each, whose mirrors the hosted
                      cluster uses (hcp).
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  imageMirrors:
                    description: |-
                      ImageMirrors are the registries from which the cluster pulls images in place of their sources.
                      The names of all sources and mirrors may take 160 KiB together.
                    items:
                      description: ImageMirror lists other locations of the images
                        of a registry or repository.
                      properties:
                        mirrors:
                          description: Mirrors are tried in order, before the source.
                          items:
                            description: ImageLocation is a registry with an optional
                              port and repository path.
                            maxLength: 253
                            minLength: 1
                            type: string
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        source:
                          description: Source is a registry or repository without
                            scheme or tag, such as quay.io or quay.io/openshift-release-dev.
                          maxLength: 253
                          minLength: 1
                          type: string
                      required:
                      - mirrors
                      - source
                      type: object
                    maxItems: 255
                    type: array
                    x-kubernetes-list-type: atomic
                  labels:
                    additionalProperties:
                      description: LabelValue is the value of a label.
                      maxLength: 63
                      type: string
                    description: Labels are added to the instance and to the objects
                      that are created for it.
                    maxProperties: 16
                    type: object
                  memory:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Memory of the cluster's VM, or of each of its nodes;
                      default 14Gi, or 2Gi for type pod.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be a positive quantity such as 14Gi
                      rule: 'type(self) == string ? (self.size() <= 32 && self.matches(''^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$'')
                        && isQuantity(self) && quantity(self).isGreaterThan(quantity(''0'')))
                        : int(self) > 0'
                  nodePoolReplicas:
                    description: NodePoolReplicas is the number of worker nodes; default
                      1 (hcp).
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  ocpVersion:
                    description: OCPVersion is the version CI expects; a different
                      one is reported as condition VersionMismatch.
                    maxLength: 63
                    type: string
                  params:
                    additionalProperties:
                      description: ParamValue is the value of a Pipeline param of
                        type string.
                      maxLength: 4096
                      type: string
                    description: Params are passed to the Pipeline (custom).
                    maxProperties: 32
                    type: object
                  pod:
                    description: Pod describes the cluster and the image of its nodes
                      (pod).
                    properties:
                      allowedEgressRanges:
                        description: AllowedEgressRanges are further addresses and
                          CIDRs that the nodes and their pods may connect to, such
                          as a company's registry.
                        items:
                          maxLength: 49
                          type: string
                        maxItems: 60
                        type: array
                        x-kubernetes-list-type: atomic
                      cni:
                        description: CNI is the pod network; default Routed. None
                          leaves the pod network to manifestsRef.
                        enum:
                        - Routed
                        - None
                        type: string
                      containerdPatches:
                        description: ContainerdPatches are TOML documents that are
                          merged, in order, into /etc/containerd/config.toml of every
                          node.
                        items:
                          maxLength: 8192
                          type: string
                        maxItems: 16
                        type: array
                        x-kubernetes-list-type: atomic
                      cpuRequest:
                        anyOf:
                        - type: integer
                        - type: string
                        description: CPURequest is the CPU that each node pod requests,
                          at most template.cores; default 100m.
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: must be a positive quantity such as 2 or 1500m
                          rule: 'type(self) == string ? (self.size() <= 32 && self.matches(''^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$'')
                            && isQuantity(self) && quantity(self).isGreaterThan(quantity(''0'')))
                            : int(self) > 0'
                      diskLimit:
                        anyOf:
                        - type: integer
                        - type: string
                        description: |-
                          DiskLimit is the ephemeral storage of each node pod, for its images, logs and volumes; default no limit.
                          A node that exceeds it is evicted, which ends the cluster.
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: must be a positive quantity such as 20Gi
                          rule: 'type(self) == string ? (self.size() <= 32 && self.matches(''^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$'')
                            && isQuantity(self) && quantity(self).isGreaterThan(quantity(''0'')))
                            : int(self) > 0'
                      featureGates:
                        additionalProperties:
                          type: boolean
                        description: FeatureGates are set for the API server, the
                          controller manager, the scheduler, the kubelets and kube-proxy.
                        maxProperties: 64
                        type: object
                      files:
                        description: Files are written to every node before kubeadm
                          runs.
                        items:
                          description: NodeFile puts data of a ConfigMap or Secret
                            of the pool's namespace on a node. Every lessee can read
                            it.
                          properties:
                            configMapRef:
                              description: ConfigMapRef names the ConfigMap with the
                                data.
                              properties:
                                name:
                                  description: Name of the object.
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                              required:
                              - name
                              type: object
                            key:
                              description: Key selects one value of the ConfigMap
                                or Secret.
                              maxLength: 253
                              pattern: ^[-._a-zA-Z0-9]+$
                              type: string
                            mode:
                              description: Mode holds the permission bits, such as
                                0755 in YAML or 493 in JSON; default 0644.
                              format: int32
                              maximum: 511
                              minimum: 0
                              type: integer
                            path:
                              description: Path is the absolute path of the file.
                                Without a key, it is a directory that gets a file
                                for each key.
                              maxLength: 1024
                              pattern: ^/.+
                              type: string
                            secretRef:
                              description: SecretRef names the Secret with the data.
                              properties:
                                name:
                                  description: Name of the object.
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                              required:
                              - name
                              type: object
                          required:
                          - path
                          type: object
                          x-kubernetes-validations:
                          - message: set either configMapRef or secretRef
                            rule: has(self.configMapRef) != has(self.secretRef)
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - path
                        x-kubernetes-list-type: map
                      image:
                        description: Image of the nodes, such as docker.io/kindest/node:v1.35.0.
                          It determines the version of Kubernetes, which must be 1.33
                          or later.
                        maxLength: 512
                        type: string
                        x-kubernetes-validations:
                        - message: must be an image without a scheme, such as docker.io/kindest/node:v1.35.0
                          rule: self.matches('^[A-Za-z0-9][-A-Za-z0-9._:/]*(@sha(256|512):[0-9a-f]+)?$')
                            && !self.contains('://')
                      kubeadmPatches:
                        description: |-
                          KubeadmPatches holds YAML documents. Each is a JSON merge patch for the configuration that its field kind names:
                          InitConfiguration, JoinConfiguration, ClusterConfiguration, KubeletConfiguration or KubeProxyConfiguration.
                        maxLength: 16384
                        type: string
                      manifestsRef:
                        description: ManifestsRef names a ConfigMap whose values are
                          applied to the cluster, in the order of their keys.
                        properties:
                          name:
                            description: Name of the object.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                      networkPolicies:
                        description: NetworkPolicies says whether the cluster enforces
                          the NetworkPolicies that are created in it; default Ignore.
                        enum:
                        - Ignore
                        - Enforce
                        type: string
                      nodes:
                        description: Nodes holds the settings of single nodes. A node
                          that is not listed has none.
                        items:
                          description: PodNode holds the settings of one node of a
                            cluster of type pod.
                          properties:
                            files:
                              description: Files are written to this node after those
                                of the template.
                              items:
                                description: NodeFile puts data of a ConfigMap or
                                  Secret of the pool's namespace on a node. Every
                                  lessee can read it.
                                properties:
                                  configMapRef:
                                    description: ConfigMapRef names the ConfigMap
                                      with the data.
                                    properties:
                                      name:
                                        description: Name of the object.
                                        maxLength: 253
                                        minLength: 1
                                        type: string
                                    required:
                                    - name
                                    type: object
                                  key:
                                    description: Key selects one value of the ConfigMap
                                      or Secret.
                                    maxLength: 253
                                    pattern: ^[-._a-zA-Z0-9]+$
                                    type: string
                                  mode:
                                    description: Mode holds the permission bits, such
                                      as 0755 in YAML or 493 in JSON; default 0644.
                                    format: int32
                                    maximum: 511
                                    minimum: 0
                                    type: integer
                                  path:
                                    description: Path is the absolute path of the
                                      file. Without a key, it is a directory that
                                      gets a file for each key.
                                    maxLength: 1024
                                    pattern: ^/.+
                                    type: string
                                  secretRef:
                                    description: SecretRef names the Secret with the
                                      data.
                                    properties:
                                      name:
                                        description: Name of the object.
                                        maxLength: 253
                                        minLength: 1
                                        type: string
                                    required:
                                    - name
                                    type: object
                                required:
                                - path
                                type: object
                                x-kubernetes-validations:
                                - message: set either configMapRef or secretRef
                                  rule: has(self.configMapRef) != has(self.secretRef)
                              maxItems: 16
                              type: array
                              x-kubernetes-list-map-keys:
                              - path
                              x-kubernetes-list-type: map
                            kubeadmPatches:
                              description: |-
                                KubeadmPatches follow those of the template, for this node only. A worker takes patches of JoinConfiguration,
                                and the control plane those of all other kinds.
                              maxLength: 16384
                              type: string
                            labels:
                              additionalProperties:
                                description: LabelValue is the value of a label.
                                maxLength: 63
                                type: string
                              description: Labels are added to the Node.
                              maxProperties: 32
                              type: object
                            name:
                              description: 'Name of the Node: control-plane, worker-1,
                                worker-2 and so on.'
                              maxLength: 13
                              pattern: ^(control-plane|worker-[1-9][0-9]{0,2})$
                              type: string
                            taints:
                              description: Taints are added to the Node.
                              items:
                                description: NodeTaint has the fields of a Node's
                                  taint, with bounds.
                                properties:
                                  effect:
                                    description: Effect of the taint.
                                    enum:
                                    - NoSchedule
                                    - PreferNoSchedule
                                    - NoExecute
                                    type: string
                                  key:
                                    description: Key of the taint.
                                    maxLength: 317
                                    minLength: 1
                                    type: string
                                  value:
                                    description: Value of the taint.
                                    maxLength: 63
                                    type: string
                                required:
                                - effect
                                - key
                                type: object
                              maxItems: 16
                              type: array
                              x-kubernetes-list-type: atomic
                          required:
                          - name
                          type: object
                        maxItems: 32
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      plainHTTPRegistries:
                        description: PlainHTTPRegistries are the registries and mirrors,
                          as HOST or HOST:PORT, that the nodes reach without TLS.
                        items:
                          maxLength: 253
                          pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?(:[0-9]{1,5})?$
                          type: string
                        maxItems: 16
                        type: array
                        x-kubernetes-list-type: set
                      podCIDR:
                        description: PodCIDR is the pod network; default 198.18.0.0/16.
                          It must not overlap the networks of the management cluster.
                        maxLength: 43
                        type: string
                        x-kubernetes-validations:
                        - message: must be an IPv4 CIDR such as 198.18.0.0/16
                          rule: self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')
                      publicEgress:
                        description: |-
                          PublicEgress says whether the NetworkPolicy of the node pods allows connections to public addresses; default Allow.
                          Port 6443 of the namespace's other node pods stays open with Deny.
                        enum:
                        - Allow
                        - Deny
                        type: string
                      runtimeClassName:
                        description: RuntimeClassName is the RuntimeClass of the node
                          pods; default is the management cluster's runtime.
                        maxLength: 253
                        pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                        type: string
                      serviceCIDR:
                        description: ServiceCIDR is the Service network; default 198.19.0.0/17.
                          It must not overlap the networks of the management cluster.
                        maxLength: 43
                        type: string
                        x-kubernetes-validations:
                        - message: must be an IPv4 CIDR such as 198.19.0.0/17
                          rule: self.matches('^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}$')
                      storage:
                        description: Storage selects the cluster's default StorageClass;
                          default LocalPath, whose volumes are folders on the nodes.
                        enum:
                        - LocalPath
                        - None
                        type: string
                      taintControlPlane:
                        description: TaintControlPlane keeps pods that do not tolerate
                          node-role.kubernetes.io/control-plane off the control plane.
                          It needs a worker.
                        type: boolean
                      workers:
                        description: Workers is the number of nodes besides the control
                          plane; default 0.
                        format: int32
                        maximum: 253
                        minimum: 0
                        type: integer
                    required:
                    - image
                    type: object
                  priorityClassName:
                    description: PriorityClassName names the PriorityClass of the
                      cluster's VMs or node pods, and of the pods of its runs.
                    maxLength: 253
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  proxy:
                    description: Proxy is the HTTP proxy through which the cluster
                      reaches other networks.
                    properties:
                      httpProxy:
                        description: HTTPProxy is the proxy's URL for http.
                        maxLength: 512
                        pattern: ^https?://[^\s/?#@\\]+/?$
                        type: string
                      httpsProxy:
                        description: HTTPSProxy is the proxy's URL for https.
                        maxLength: 512
                        pattern: ^https?://[^\s/?#@\\]+/?$
                        type: string
                      noProxy:
                        description: NoProxy is a comma-separated list of domains,
                          addresses and CIDRs that are reached directly.
                        maxLength: 4096
                        pattern: ^[-A-Za-z0-9.:/*_, \[\]]*$
                        type: string
                    type: object
                  pullSecretRef:
                    description: |-
                      PullSecretRef names a Secret with key .dockerconfigjson in the pool's namespace; default pull-secret, or none for crcPreset okd (crc, hcp).
                      For type pod it has no default, and is the image pull secret of the node pods.
                      For type host it has no default, and has the logins for imageMirrors and the inventory's imageRepository, which lessees can read.
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  releaseImage:
                    description: |-
                      ReleaseImage is, for crc, the URL of a disk image extracted from a bundle; ignored if crcVersion is set. Use
                      https:// or docker://, because the disk is not verified and http:// allows tampering in transit.
                      For hcp it is the OpenShift release, such as quay.io/openshift-release-dev/ocp-release:4.20.42-multi.
                      It must not contain a user or password.
                    maxLength: 1024
                    minLength: 1
                    pattern: ^([A-Za-z][A-Za-z0-9+.-]*://[^\s/?#@\\]+([/?#]\S*)?|[^\s/?#@\\]+(/[^\s/?#\\]\S*)?)$
                    type: string
                  rootVolumeSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: RootVolumeSize is the size of each root disk; default
                      80Gi for crc, 32Gi for hcp.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be a positive quantity such as 14Gi
                      rule: 'type(self) == string ? (self.size() <= 32 && self.matches(''^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$'')
                        && isQuantity(self) && quantity(self).isGreaterThan(quantity(''0'')))
                        : int(self) > 0'
                  setup:
                    description: Setup is a Pipeline that runs against each new cluster
                      before it is Ready.
                    properties:
                      params:
                        additionalProperties:
                          description: ParamValue is the value of a Pipeline param
                            of type string.
                          maxLength: 4096
                          type: string
                        description: Params are passed to the Pipeline.
                        maxProperties: 32
                        type: object
                      pipeline:
                        description: Pipeline names a Pipeline in the pool's namespace.
                        maxLength: 63
                        minLength: 1
                        type: string
                      timeout:
                        description: Timeout of the setup, over all attempts; default
                          30m.
                        maxLength: 32
                        type: string
                        x-kubernetes-validations:
                        - message: must be a positive duration such as 90m or 48h
                          rule: self.matches('^([0-9]+([.][0-9]+)?(ns|us|µs|ms|s|m|h))+$')
                            && duration(self) > duration('0s')
                    required:
                    - pipeline
                    type: object
                  stepPlacement:
                    description: StepPlacement selects the nodes for the pods of the
                      provisioning run.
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
                  storageClassName:
                    description: StorageClassName of the root disks, and of etcd for
                      hcp; default is the class of the golden volume, else the cluster's
                      default.
                    maxLength: 253
                    type: string
                  trustedCARef:
                    description: |-
                      TrustedCARef names a ConfigMap in the pool's namespace with certificates that the cluster trusts,
                      such as those of a proxy or a mirror. All its keys are read.
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  vmCPURequest:
                    anyOf:
                    - type: integer
                    - type: string
                    description: |-
                      VMCPURequest is the CPU that each VM reserves on its node, at most its cores; default is KubeVirt's,
                      a tenth of the cores (crc).
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be a positive quantity such as 2 or 1500m
                      rule: 'type(self) == string ? (self.size() <= 32 && self.matches(''^[+]?[0-9.]+([eE][+-]?[0-9]{1,2}|[A-Za-z]*)$'')
                        && isQuantity(self) && quantity(self).isGreaterThan(quantity(''0'')))
                        : int(self) > 0'
                  vmNodeSelector:
                    additionalProperties:
                      description: LabelValue is the value of a label.
                      maxLength: 63
                      type: string
                    description: VMNodeSelector is the node selector of the cluster's
                      VMs or node pods.
                    maxProperties: 16
                    type: object
                  vmTolerations:
                    description: VMTolerations allow the cluster's VMs or node pods
                      on tainted nodes.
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
                          description: Operator relates key and value; default Equal.
                          enum:
                          - Equal
                          - Exists
                          type: string
                        tolerationSeconds:
                          description: TolerationSeconds is how long a NoExecute taint
                            is tolerated; default without limit.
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
                  workspaces:
                    description: |-
                      Workspaces bind the workspaces that the setup Pipeline declares and, for type custom, those of the provisioning
                      and deprovision Pipelines.
                    items:
                      description: Workspace binds a workspace of a Pipeline, with
                        a subset of the fields of a PipelineRun's workspaces.
                      properties:
                        configMap:
                          description: ConfigMap mounts a ConfigMap of the pool's
                            namespace.
                          properties:
                            name:
                              description: Name of the ConfigMap.
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                          required:
                          - name
                          type: object
                        emptyDir:
                          description: EmptyDir gives each Task an empty directory
                            of its own.
                          type: object
                        name:
                          description: Name of the workspace in the Pipeline.
                          maxLength: 63
                          pattern: ^[A-Za-z0-9_][-.A-Za-z0-9_]*$
                          type: string
                          x-kubernetes-validations:
                          - message: 'the name kubeconfig is reserved for the new
                              cluster''s kubeconfig: give the Pipeline''s workspace
                              another name'
                            rule: self != 'kubeconfig'
                        secret:
                          description: Secret mounts a Secret of the pool's namespace.
                          properties:
                            secretName:
                              description: SecretName is the name of the Secret.
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                          required:
                          - secretName
                          type: object
                        volumeClaimTemplate:
                          description: VolumeClaimTemplate gives each run a new PersistentVolumeClaim,
                            which its Tasks share.
                          properties:
                            spec:
                              description: Spec of the PersistentVolumeClaim.
                              properties:
                                accessModes:
                                  description: AccessModes of the PersistentVolumeClaim,
                                    such as ReadWriteOnce.
                                  items:
                                    enum:
                                    - ReadWriteOnce
                                    - ReadOnlyMany
                                    - ReadWriteMany
                                    - ReadWriteOncePod
                                    type: string
                                  maxItems: 3
                                  minItems: 1
                                  type: array
                                  x-kubernetes-list-type: set
                                resources:
                                  description: Resources has the size of the PersistentVolumeClaim.
                                  properties:
                                    requests:
                                      description: Requests has the size of the PersistentVolumeClaim.
                                      properties:
                                        storage:
                                          allOf:
                                          - pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                                          - pattern: ^[+]?(0*[1-9][0-9]*([.][0-9]*)?|0*[.]0*[1-9][0-9]*)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]{1,2})?$
                                          anyOf:
                                          - type: integer
                                          - type: string
                                          description: Storage is the size of the
                                            PersistentVolumeClaim, a positive quantity
                                            such as 1Gi.
                                          maxLength: 32
                                          x-kubernetes-int-or-string: true
                                          x-kubernetes-validations:
                                          - message: must be a positive quantity such
                                              as 1Gi
                                            rule: type(self) == string || int(self)
                                              > 0
                                      required:
                                      - storage
                                      type: object
                                  required:
                                  - requests
                                  type: object
                                storageClassName:
                                  description: StorageClassName of the PersistentVolumeClaim;
                                    default is the cluster's default class.
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  type: string
                              required:
                              - accessModes
                              - resources
                              type: object
                          required:
                          - spec
                          type: object
                      required:
                      - name
                      type: object
                      x-kubernetes-validations:
                      - message: set exactly one of secret, configMap, emptyDir and
                          volumeClaimTemplate
                        rule: '[has(self.secret), has(self.configMap), has(self.emptyDir),
                          has(self.volumeClaimTemplate)].exists_one(set, set)'
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                    x-kubernetes-validations:
                    - message: 'only one workspace may have a volumeClaimTemplate:
                        share it with subPath in the Pipeline'
                      rule: self.filter(w, has(w.volumeClaimTemplate)).size() <= 1
                type: object
              type:
                description: Type is the topology of the clusters. Immutable.
                enum:
                - crc
                - hcp
                - host
                - pod
                - custom
                type: string
              updateStrategy:
                default: OnReplenish
                description: UpdateStrategy controls the replacement of unclaimed
                  instances whose template is stale.
                enum:
                - OnReplenish
                - Recreate
                type: string
              warmSpares:
                default: 0
                description: WarmSpares is the number of Ready unclaimed instances
                  to keep ahead of demand.
                format: int32
                maximum: 500
                minimum: 0
                type: integer
            required:
            - maxSize
            - template
            - type
            type: object
            x-kubernetes-validations:
            - message: 'type is immutable: create another pool'
              rule: self.type == oldSelf.type
            - message: minSize may not exceed maxSize
              rule: self.minSize <= self.maxSize
            - message: warmSpares may not exceed maxSize
              rule: self.warmSpares <= self.maxSize
            - message: a schedule's minSize and warmSpares may not exceed maxSize
              rule: '!has(self.schedules) || self.schedules.all(s, (!has(s.minSize)
                || s.minSize <= self.maxSize) && (!has(s.warmSpares) || s.warmSpares
                <= self.maxSize))'
            - message: type custom needs provisioning.pipeline
              rule: self.type != 'custom' || (has(self.provisioning) && has(self.provisioning.pipeline))
            - message: type crc needs template.crcVersion, or template.releaseImage
                with template.bundleSSHKeyRef
              rule: self.type != 'crc' || has(self.template.crcVersion) || (has(self.template.releaseImage)
                && has(self.template.bundleSSHKeyRef))
            - message: type hcp needs template.releaseImage, the image of an OpenShift
                release such as quay.io/openshift-release-dev/ocp-release:4.20.42-multi
              rule: self.type != 'hcp' || (has(self.template.releaseImage) && !self.template.releaseImage.contains('://'))
            - message: template.crcVersion, crcArch and bundleSSHKeyRef are for type
                crc only
              rule: self.type == 'crc' || !(has(self.template.crcVersion) || has(self.template.crcArch)
                || has(self.template.bundleSSHKeyRef))
            - message: template.nodePoolReplicas, controllerAvailabilityPolicy, idmsRef
                and hcpWorkerSSHKeyRef are for type hcp only
              rule: self.type == 'hcp' || !(has(self.template.nodePoolReplicas) ||
                has(self.template.controllerAvailabilityPolicy) || has(self.template.idmsRef)
                || has(self.template.hcpWorkerSSHKeyRef))
            - message: 'template.releaseImage is for types crc and hcp only: pass
                values to a custom Pipeline through template.params'
              rule: self.type != 'custom' || !has(self.template.releaseImage)
            - message: template.params is for type custom only
              rule: self.type == 'custom' || !has(self.template.params)
            - message: type host needs template.host, which is for that type only
              rule: (self.type == 'host') == has(self.template.host)
            - message: 'type host takes no releaseImage, memory, cores, rootVolumeSize,
                storageClassName or vmNodeSelector: choose hosts with hostSelector'
              rule: self.type != 'host' || !(has(self.template.releaseImage) || has(self.template.memory)
                || has(self.template.cores) || has(self.template.rootVolumeSize) ||
                has(self.template.storageClassName) || has(self.template.vmNodeSelector))
            - message: type pod needs template.pod, which is for that type only
              rule: (self.type == 'pod') == has(self.template.pod)
            - message: 'type pod takes no releaseImage, rootVolumeSize or storageClassName:
                its nodes run template.pod.image and have no volumes'
              rule: self.type != 'pod' || !(has(self.template.releaseImage) || has(self.template.rootVolumeSize)
                || has(self.template.storageClassName))
            - message: provisioning.deprovisionPipeline is for type custom only
              rule: self.type == 'custom' || !has(self.provisioning) || !has(self.provisioning.deprovisionPipeline)
            - message: template.exposure.type External is for type custom only
              rule: self.type == 'custom' || !has(self.template.exposure) || self.template.exposure.type
                != 'External'
            - message: type hcp supports only template.exposure.type Route
              rule: self.type != 'hcp' || !has(self.template.exposure) || self.template.exposure.type
                == 'Route'
            - message: template.appsRoutes is for type crc only
              rule: self.type == 'crc' || !has(self.template.appsRoutes)
            - message: template.crcPreset and vmCPURequest are for type crc only
              rule: self.type == 'crc' || !(has(self.template.crcPreset) || has(self.template.vmCPURequest))
            - message: 'OKD bundles exist only for amd64: remove template.crcArch,
                or use crcPreset openshift'
              rule: '!has(self.template.crcPreset) || self.template.crcPreset != ''okd''
                || !has(self.template.crcArch) || self.template.crcArch == ''amd64'''
            - message: template.crc is for type crc only
              rule: self.type == 'crc' || !has(self.template.crc)
            - message: provisioning.keepFailed is not for type custom
              rule: self.type != 'custom' || !has(self.provisioning) || !has(self.provisioning.keepFailed)
            - message: template.hcp is for type hcp only
              rule: self.type == 'hcp' || !has(self.template.hcp)
            - message: provisioning.schedulingTimeout is for type crc only
              rule: self.type == 'crc' || !has(self.provisioning) || !has(self.provisioning.schedulingTimeout)
          status:
            description: ClusterPoolStatus is the observed state of a pool.
            properties:
              architecture:
                description: Architecture of new clusters, if it is known. A poolSelector
                  matches it as guestcluster.opdev.io/arch.
                maxLength: 63
                type: string
              availableInstances:
                description: AvailableInstances counts instances that can be bound
                  now.
                format: int32
                type: integer
              conditions:
                description: 'Conditions: Ready, CapacityAvailable, ProvisioningAllowed,
                  ProvisioningHealthy, AllInstancesCurrent, SchedulesValid, APIRestricted.'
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
                description: ConsecutiveFailures counts failed instances since the
                  last success.
                format: int32
                type: integer
              countedFailures:
                description: CountedFailures are the UIDs of existing failed instances
                  that consecutiveFailures has already counted.
                items:
                  description: |-
                    UID is a type that holds unique ID values, including UUIDs.  Because we
                    don't ONLY use UUIDs, this is an alias to string.  Being a type captures
                    intent and helps make sure that UIDs and names do not get conflated.
                  maxLength: 64
                  type: string
                maxItems: 500
                type: array
                x-kubernetes-list-type: set
              failedInstances:
                description: FailedInstances counts failed instances.
                format: int32
                type: integer
              holdGrants:
                description: |-
                  HoldGrants are the leases that were granted a hold; the list enforces lease.maxHeld.
                  Ended leases are removed when it is full.
                items:
                  description: ClaimReference names the lease that an instance serves.
                  properties:
                    leaseName:
                      description: LeaseName is the lease's name.
                      maxLength: 253
                      minLength: 1
                      type: string
                    leaseNamespace:
                      description: LeaseNamespace is the lease's namespace.
                      maxLength: 63
                      minLength: 1
                      type: string
                    leaseUID:
                      description: LeaseUID is the lease's UID.
                      maxLength: 64
                      minLength: 1
                      type: string
                  required:
                  - leaseName
                  - leaseNamespace
                  - leaseUID
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-type: atomic
              inputsHash:
                description: |-
                  InputsHash identifies the content of the Secrets and of the bundle that
                  instances are created from: an HMAC, keyed by the pool's UID.
                maxLength: 64
                type: string
              lastFailure:
                description: LastFailure is the latest failure of an instance that
                  never became Ready, or of a spare while consecutiveFailures is 0.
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
              leasedInstances:
                description: LeasedInstances counts claimed instances that are not
                  terminating.
                format: int32
                type: integer
              nextAttemptTime:
                description: NextAttemptTime is when the open circuit breaker allows
                  the next instance.
                format: date-time
                type: string
              observedGeneration:
                description: ObservedGeneration is the generation that was last reconciled.
                format: int64
                type: integer
              pendingLeases:
                description: PendingLeases counts leases that wait for an instance
                  of this pool.
                format: int32
                type: integer
              provisioningInstances:
                description: ProvisioningInstances counts instances that have not
                  become Ready yet.
                format: int32
                type: integer
              readyInstances:
                description: ReadyInstances counts Ready instances, including claimed
                  ones.
                format: int32
                type: integer
              schedule:
                description: Schedule has the effective minSize and warmSpares and
                  their next change; unset without spec.schedules.
                properties:
                  current:
                    description: Current applies now.
                    properties:
                      minSize:
                        description: MinSize is the effective minSize.
                        format: int32
                        type: integer
                      name:
                        description: Name is the schedule that applies; empty for
                          the pool's base values.
                        maxLength: 63
                        type: string
                      warmSpares:
                        description: WarmSpares is the effective warmSpares.
                        format: int32
                        type: integer
                    type: object
                  next:
                    description: Next applies from nextChangeTime.
                    properties:
                      minSize:
                        description: MinSize is the effective minSize.
                        format: int32
                        type: integer
                      name:
                        description: Name is the schedule that applies; empty for
                          the pool's base values.
                        maxLength: 63
                        type: string
                      warmSpares:
                        description: WarmSpares is the effective warmSpares.
                        format: int32
                        type: integer
                    type: object
                  nextChangeTime:
                    description: NextChangeTime is when another schedule, or none,
                      begins to apply; unset if no change is in sight.
                    format: date-time
                    type: string
                type: object
              sizeInBudget:
                description: |-
                  SizeInBudget is set while the namespace's budget has no room for a further lease of this pool, even if spares
                  gave way. It is the number of the pool's leased, spare and coming instances that the budget covers.
                format: int32
                type: integer
              surplusSince:
                description: SurplusSince is when the pool began to have more spares
                  than it needs.
                format: date-time
                type: string
              terminatingInstances:
                description: TerminatingInstances counts instances that are being
                  deleted.
                format: int32
                type: integer
              totalInstances:
                description: TotalInstances counts every instance object of the pool.
                format: int32
                type: integer
              version:
                description: Version of new clusters, if it is known. A poolSelector
                  matches it as guestcluster.opdev.io/version.
                maxLength: 63
                type: string
            type: object
            x-kubernetes-map-type: atomic
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: a pool's name may have at most 40 characters
          rule: self.metadata.name.size() <= 40
    served: true
    storage: true
    subresources:
      scale:
        specReplicasPath: .spec.warmSpares
        statusReplicasPath: .status.availableInstances
      status: {}
