---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: hosts.guestcluster.opdev.io
spec:
  group: guestcluster.opdev.io
  names:
    categories:
    - guestcluster
    kind: Host
    listKind: HostList
    plural: hosts
    shortNames:
    - chost
    singular: host
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.address
      name: Address
      type: string
    - jsonPath: .status.phase
      name: Phase
      type: string
    - jsonPath: .spec.consumerRef.name
      name: Consumer
      type: string
    - jsonPath: .status.nodeInfo.architecture
      name: Arch
      type: string
    - jsonPath: .status.nodeInfo.cpus
      name: CPUs
      type: integer
    - jsonPath: .status.nodeInfo.memoryMiB
      name: Memory-MiB
      type: integer
    - jsonPath: .status.nodeInfo.operatingSystem
      name: OS
      priority: 1
      type: string
    - jsonPath: .spec.machineID
      name: Machine-ID
      priority: 1
      type: string
    - jsonPath: .status.conditions[?(@.type=="Suitable")].status
      name: Suitable
      priority: 1
      type: string
    - jsonPath: .spec.drain
      name: Drain
      priority: 1
      type: boolean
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
          Host is one machine of a HostInventory. The controller writes it;
          administrators edit the inventory and act on a Host through annotations and spec.drain.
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
            description: HostSpec holds the host's settings, and the state that a
              backup must keep.
            properties:
              address:
                description: Address is an IPv4 address, an IPv6 address or a DNS
                  name.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - message: must be an IP address or a DNS name, without user, brackets
                    or port
                  rule: self.matches('^(((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])|([0-9a-fA-F]{0,4}:){2,7}[0-9a-fA-F.]*|[-._0-9]*[a-zA-Z][-._a-zA-Z0-9]*)$')
              bastionHostKey:
                description: BastionHostKey is the pinned SSH host key of the bastion.
                maxLength: 4096
                type: string
              claim:
                description: |-
                  Claim allows the consumer to change the host. It is set once all of the consumer's hosts are reserved,
                  and removed when a reset has passed verification.
                properties:
                  clusterUID:
                    description: ClusterUID is the UID of the management cluster's
                      namespace kube-system.
                    maxLength: 64
                    type: string
                  consumerUID:
                    description: ConsumerUID is the UID of the consumer.
                    maxLength: 64
                    type: string
                  hostUID:
                    description: HostUID is the UID that the Host had when it was
                      claimed.
                    maxLength: 64
                    type: string
                required:
                - clusterUID
                - consumerUID
                - hostUID
                type: object
              consumerRef:
                description: ConsumerRef is the object for which the host is reserved.
                properties:
                  kind:
                    description: Kind of the consumer.
                    maxLength: 63
                    type: string
                  name:
                    description: Name of the consumer.
                    maxLength: 253
                    type: string
                  role:
                    description: Role of the host in the consumer's cluster.
                    enum:
                    - Bootstrap
                    - ControlPlane
                    - Worker
                    type: string
                  uid:
                    description: UID of the consumer.
                    maxLength: 64
                    type: string
                required:
                - kind
                - name
                - role
                - uid
                type: object
              credentialsRef:
                description: CredentialsRef replaces the inventory's credentials.
                properties:
                  name:
                    description: Name of the object.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              drain:
                description: |-
                  Drain takes the host out of service for maintenance. It gets no new consumer, its pool's spare is deleted, and it is
                  reset after its release. Once Drain is unset, the host is checked before it is allocated. The inventory does not change this field.
                type: boolean
              hostKey:
                description: HostKey is the pinned SSH host key, in authorized_keys
                  format.
                maxLength: 4096
                type: string
              inventoryRef:
                description: InventoryRef names the HostInventory that lists the host.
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
                description: KubernetesVersion restricts the host to clusters of this
                  version.
                maxLength: 40
                pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$
                type: string
              machineID:
                description: MachineID is the machine-id that the host last reported
                  while it had no claim.
                maxLength: 32
                type: string
              nodeAddress:
                description: |-
                  NodeAddress is the IPv4 address of the host's Node, and must be on one of its interfaces.
                  Default is the address that SSH reaches. A change applies once the host is free.
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - message: must be an IPv4 address without a prefix length, such as
                    192.0.2.10
                  rule: self.matches('^((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])$')
              nodeAddressSource:
                description: |-
                  NodeAddressSource selects the Node's address if the host has no nodeAddress and is not listed by an
                  IPv4 address of its own. It is set when the Host is created, or by the inventory's annotation node-address-source. A Host without it uses DefaultRoute.
                enum:
                - SSH
                - DefaultRoute
                type: string
              paused:
                description: Paused stops new checks, allocations and resets of the
                  host.
                type: boolean
              port:
                default: 22
                description: Port of the SSH server.
                format: int32
                maximum: 65535
                minimum: 1
                type: integer
              reset:
                description: Reset is set when the consumer or an administrator releases
                  the host.
                properties:
                  acceptedDifferences:
                    description: AcceptedDifferences is the differencesID that an
                      administrator accepted. Verification passes with exactly those
                      differences.
                    maxLength: 16
                    type: string
                  attempt:
                    description: Attempt counts the runs that ended without a report.
                      It is 3 for a reset that is too late to be repeated.
                    format: int32
                    type: integer
                  failure:
                    description: Failure reports why the reset failed. It quarantines
                      the host.
                    properties:
                      bastion:
                        description: Bastion is true when the bastion presented that
                          key.
                        type: boolean
                      claim:
                        description: Claim is the content of an unexpected claim file
                          on the host.
                        properties:
                          clusterUID:
                            description: ClusterUID is the UID of the management cluster's
                              namespace kube-system.
                            maxLength: 64
                            type: string
                          consumerUID:
                            description: ConsumerUID is the UID of the consumer.
                            maxLength: 64
                            type: string
                          hostUID:
                            description: HostUID is the UID that the Host had when
                              it was claimed.
                            maxLength: 64
                            type: string
                        required:
                        - clusterUID
                        - consumerUID
                        - hostUID
                        type: object
                      differencesID:
                        description: DifferencesID identifies the list of differences
                          from the baseline. Hosts with the same list have the same
                          ID.
                        maxLength: 16
                        type: string
                      message:
                        description: Message states the cause and what to do.
                        maxLength: 1024
                        type: string
                      presentedKey:
                        description: PresentedKey is the SSH host key that differs
                          from the pinned one.
                        maxLength: 4096
                        type: string
                      reason:
                        description: Reason becomes the reason of the condition Ready.
                        maxLength: 128
                        type: string
                    required:
                    - message
                    - reason
                    type: object
                  generation:
                    description: Generation is the Host's generation at the time of
                      the request. It makes the names of runs unique.
                    format: int64
                    type: integer
                  hostUID:
                    description: HostUID is the UID of the Host at the time of the
                      request. A restored Host does not act on it.
                    maxLength: 64
                    type: string
                  mode:
                    description: Mode of the reset.
                    enum:
                    - Normal
                    - Force
                    - AcceptState
                    type: string
                required:
                - generation
                - hostUID
                - mode
                type: object
            required:
            - address
            - inventoryRef
            type: object
            x-kubernetes-validations:
            - message: address and port are immutable
              rule: self.address == oldSelf.address && self.port == oldSelf.port
            - message: inventoryRef is immutable
              rule: self.inventoryRef == oldSelf.inventoryRef
            - message: consumerRef cannot change from one consumer to another
              rule: '!has(oldSelf.consumerRef) || !has(self.consumerRef) || self.consumerRef
                == oldSelf.consumerRef'
            - message: a host cannot get a consumer before its reset has passed
              rule: has(oldSelf.consumerRef) || !has(self.consumerRef) || !has(oldSelf.claim)
            - message: only a reset removes the claim
              rule: '!has(oldSelf.claim) || has(self.claim) || has(oldSelf.reset)'
            - message: reset needs a claim and no consumerRef
              rule: '!has(self.reset) || (has(self.claim) && !has(self.consumerRef))'
          status:
            description: HostStatus is the observed host.
            properties:
              conditions:
                description: Conditions are Ready, Suitable, HostnameUnique, MachineUnique
                  and Deleting.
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
              lastCheck:
                description: LastCheck is the result of the last check, or of a reset
                  that passed, found another claim or could not reach the host.
                properties:
                  failures:
                    description: Failures counts consecutive failed checks, for the
                      backoff.
                    format: int32
                    type: integer
                  id:
                    description: ID identifies the check.
                    maxLength: 128
                    type: string
                  inputs:
                    description: Inputs is a hash of the connection settings. A change
                      repeats the check, and a drain clears it.
                    maxLength: 64
                    type: string
                  problem:
                    description: Problem is set when the check failed.
                    properties:
                      bastion:
                        description: Bastion is true when the bastion presented that
                          key.
                        type: boolean
                      claim:
                        description: Claim is the content of an unexpected claim file
                          on the host.
                        properties:
                          clusterUID:
                            description: ClusterUID is the UID of the management cluster's
                              namespace kube-system.
                            maxLength: 64
                            type: string
                          consumerUID:
                            description: ConsumerUID is the UID of the consumer.
                            maxLength: 64
                            type: string
                          hostUID:
                            description: HostUID is the UID that the Host had when
                              it was claimed.
                            maxLength: 64
                            type: string
                        required:
                        - clusterUID
                        - consumerUID
                        - hostUID
                        type: object
                      differencesID:
                        description: DifferencesID identifies the list of differences
                          from the baseline. Hosts with the same list have the same
                          ID.
                        maxLength: 16
                        type: string
                      message:
                        description: Message states the cause and what to do.
                        maxLength: 1024
                        type: string
                      presentedKey:
                        description: PresentedKey is the SSH host key that differs
                          from the pinned one.
                        maxLength: 4096
                        type: string
                      reason:
                        description: Reason becomes the reason of the condition Ready.
                        maxLength: 128
                        type: string
                    required:
                    - message
                    - reason
                    type: object
                  time:
                    description: Time at which the result was recorded.
                    format: date-time
                    type: string
                required:
                - id
                - inputs
                - time
                type: object
              lastMachine:
                description: LastMachine describes the last SSHMachine that released
                  the host.
                properties:
                  failedBootstraps:
                    description: FailedBootstraps counts the consecutive machines
                      that got no Node on this host. Hosts with fewer are allocated
                      first.
                    format: int32
                    type: integer
                  leaveEtcd:
                    description: LeaveEtcd is true if the machine may have an etcd
                      member that Cluster API does not know. The reset removes it
                      first.
                    type: boolean
                  owner:
                    description: Owner is the control plane or MachineDeployment whose
                      next machine gets the host first, for three minutes after ResetTime.
                    maxLength: 128
                    type: string
                  resetTime:
                    description: ResetTime is when the reset after this machine passed.
                    format: date-time
                    type: string
                  uid:
                    description: UID of the SSHMachine.
                    maxLength: 64
                    type: string
                required:
                - uid
                type: object
              nodeInfo:
                description: NodeInfo holds the facts that were last read from the
                  host.
                properties:
                  architecture:
                    description: Architecture is amd64 or arm64 on a supported host.
                    maxLength: 32
                    type: string
                  bootID:
                    description: BootID changes with every boot.
                    maxLength: 64
                    type: string
                  cgroupVersion:
                    description: CgroupVersion is 1 or 2.
                    format: int32
                    type: integer
                  cpus:
                    description: CPUs is the number of logical processors.
                    format: int32
                    type: integer
                  hostname:
                    description: Hostname of the host. Its Node has the name of the
                      Host instead.
                    maxLength: 253
                    type: string
                  imageFS:
                    description: ImageFS is the file system of /var/lib/containerd.
                    properties:
                      availableMiB:
                        description: AvailableMiB is the free space, without the part
                          that is reserved for root.
                        format: int64
                        type: integer
                      capacityMiB:
                        description: CapacityMiB is its size.
                        format: int64
                        type: integer
                      inodes:
                        description: Inodes is the number of inodes; 0 if there is
                          no limit.
                        format: int64
                        type: integer
                      inodesFree:
                        description: InodesFree is the number of unused inodes.
                        format: int64
                        type: integer
                    required:
                    - availableMiB
                    - capacityMiB
                    type: object
                  interface:
                    description: Interface is the network interface that has InternalIP.
                    maxLength: 32
                    type: string
                  internalIP:
                    description: InternalIP is the IPv4 address of the host's Node.
                    maxLength: 45
                    type: string
                  kernelVersion:
                    description: KernelVersion is the kernel's release.
                    maxLength: 128
                    type: string
                  machineID:
                    description: MachineID is the content of /etc/machine-id.
                    maxLength: 32
                    type: string
                  memoryMiB:
                    description: MemoryMiB is the total memory.
                    format: int64
                    type: integer
                  network:
                    description: Network holds the host's networks, resolvers and
                      firewall.
                    properties:
                      addresses:
                        description: Addresses are the host's IPv4 addresses with
                          their prefix lengths. That of the Node is the first.
                        items:
                          maxLength: 18
                          type: string
                        maxItems: 32
                        type: array
                        x-kubernetes-list-type: atomic
                      blocked:
                        description: Blocked lists the cluster traffic that the host's
                          firewall drops, whatever its source. firewalld is not included.
                        items:
                          description: BlockedTraffic is traffic that a host's firewall
                            drops.
                          properties:
                            firewall:
                              description: Firewall is ufw, iptables, or a table of
                                nftables.
                              maxLength: 64
                              type: string
                            traffic:
                              description: Traffic is a port such as 6443/tcp, or
                                forward for the packets of pods.
                              maxLength: 16
                              type: string
                          required:
                          - firewall
                          - traffic
                          type: object
                        maxItems: 16
                        type: array
                        x-kubernetes-list-type: atomic
                      resolvers:
                        description: Resolvers are the name servers that pods would
                          get.
                        items:
                          maxLength: 45
                          type: string
                        maxItems: 3
                        type: array
                        x-kubernetes-list-type: atomic
                      routes:
                        description: Routes are the destinations of the host's IPv4
                          routes, without the default route and the subnets of Addresses.
                        items:
                          maxLength: 18
                          type: string
                        maxItems: 32
                        type: array
                        x-kubernetes-list-type: atomic
                      sshIP:
                        description: SSHIP is the IPv4 address that SSH reached, or
                          one of the same interface.
                        maxLength: 15
                        type: string
                    type: object
                  nodeFS:
                    description: NodeFS is the file system of /var/lib/kubelet.
                    properties:
                      availableMiB:
                        description: AvailableMiB is the free space, without the part
                          that is reserved for root.
                        format: int64
                        type: integer
                      capacityMiB:
                        description: CapacityMiB is its size.
                        format: int64
                        type: integer
                      inodes:
                        description: Inodes is the number of inodes; 0 if there is
                          no limit.
                        format: int64
                        type: integer
                      inodesFree:
                        description: InodesFree is the number of unused inodes.
                        format: int64
                        type: integer
                    required:
                    - availableMiB
                    - capacityMiB
                    type: object
                  operatingSystem:
                    description: OperatingSystem is ID and VERSION_ID of os-release,
                      such as debian-12.
                    maxLength: 63
                    type: string
                  rootVolumeGiB:
                    description: RootVolumeGiB is the size of the root file system.
                    format: int64
                    type: integer
                type: object
              phase:
                description: Phase is derived from the spec and the last check.
                enum:
                - Checking
                - Available
                - Unavailable
                - InUse
                - Resetting
                - Quarantined
                type: string
              resetRequestTime:
                description: |-
                  ResetRequestTime is when the host was released, or when an administrator last recovered or resumed it.
                  A reset that has not connected within two hours of that time needs an administrator.
                format: date-time
                type: string
            type: object
            x-kubernetes-map-type: atomic
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
