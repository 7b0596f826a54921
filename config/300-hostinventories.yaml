---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: hostinventories.guestcluster.opdev.io
spec:
  group: guestcluster.opdev.io
  names:
    categories:
    - guestcluster
    kind: HostInventory
    listKind: HostInventoryList
    plural: hostinventories
    shortNames:
    - hinv
    singular: hostinventory
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.totalHosts
      name: Hosts
      type: integer
    - jsonPath: .status.availableHosts
      name: Available
      type: integer
    - jsonPath: .status.inUseHosts
      name: In-Use
      type: integer
    - jsonPath: .status.unavailableHosts
      name: Unavailable
      type: integer
    - jsonPath: .status.quarantinedHosts
      name: Quarantined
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
        description: |-
          HostInventory lists Linux machines that are reachable by SSH. The controller
          keeps one Host for each entry.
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
            description: HostInventorySpec lists the hosts and the settings that they
              share.
            properties:
              bastion:
                description: Bastion is the SSH server through which all hosts are
                  reached.
                properties:
                  address:
                    description: Address is an IPv4 address, an IPv6 address or a
                      DNS name.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: must be an IP address or a DNS name, without user,
                        brackets or port
                      rule: self.matches('^(((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])|([0-9a-fA-F]{0,4}:){2,7}[0-9a-fA-F.]*|[-._0-9]*[a-zA-Z][-._a-zA-Z0-9]*)$')
                  credentialsRef:
                    description: CredentialsRef replaces the inventory's credentials
                      for the bastion.
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  port:
                    default: 22
                    description: Port of the SSH server.
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                required:
                - address
                type: object
              cniPluginsVersion:
                description: CNIPluginsVersion replaces the default release of the
                  CNI plugins.
                maxLength: 40
                pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$
                type: string
              containerdConfig:
                description: ContainerdConfig is a TOML drop-in for containerd's configuration,
                  version 3.
                maxLength: 16384
                type: string
              containerdVersion:
                description: ContainerdVersion replaces the default release of containerd;
                  2.0 or later.
                maxLength: 40
                pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$
                type: string
              credentialsRef:
                description: |-
                  CredentialsRef names a Secret with the keys sshUser, sshKey or ssh-privatekey, sshCertificate, sshPassword and known_hosts.
                  It needs the user, and a key or a password. sshCertificate is an OpenSSH user certificate for the key. The password also serves sudo.
                properties:
                  name:
                    description: Name of the object.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              downloadMirror:
                description: DownloadMirror is an https URL that serves each upstream
                  file as <mirror>/<upstream host>/<upstream path>.
                maxLength: 1024
                pattern: ^https://[^\s/?#@\\]+(/[^\s?#]*)?$
                type: string
              hosts:
                description: Hosts are the machines. A host that is removed from the
                  list is deleted after its release and reset.
                items:
                  description: HostEntry is one machine of an inventory.
                  properties:
                    address:
                      description: Address is an IPv4 address, an IPv6 address or
                        a DNS name.
                      maxLength: 253
                      type: string
                      x-kubernetes-validations:
                      - message: must be an IP address or a DNS name, without user,
                          brackets or port
                        rule: self.matches('^(((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])|([0-9a-fA-F]{0,4}:){2,7}[0-9a-fA-F.]*|[-._0-9]*[a-zA-Z][-._a-zA-Z0-9]*)$')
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
                    kubernetesVersion:
                      description: KubernetesVersion restricts the host to clusters
                        of this version.
                      maxLength: 40
                      pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$
                      type: string
                    labels:
                      additionalProperties:
                        description: LabelValue is the value of a label.
                        maxLength: 63
                        type: string
                      description: Labels are copied to the Host while it has no consumer.
                        The prefix guestcluster.opdev.io/ is reserved.
                      maxProperties: 32
                      type: object
                    nodeAddress:
                      description: |-
                        NodeAddress is the IPv4 address of the host's Node, and must be on one of its interfaces.
                        Default is the address that SSH reaches. A change applies once the host is free.
                      maxLength: 253
                      type: string
                      x-kubernetes-validations:
                      - message: must be an IPv4 address without a prefix length,
                          such as 192.0.2.10
                        rule: self.matches('^((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])$')
                    paused:
                      description: Paused stops new checks, allocations and resets
                        of the host.
                      type: boolean
                    port:
                      default: 22
                      description: Port of the SSH server.
                      format: int32
                      maximum: 65535
                      minimum: 1
                      type: integer
                  required:
                  - address
                  type: object
                maxItems: 1000
                type: array
                x-kubernetes-list-map-keys:
                - address
                - port
                x-kubernetes-list-type: map
              imageRepository:
                description: ImageRepository replaces registry.k8s.io.
                maxLength: 253
                pattern: ^[a-zA-Z0-9]([-.a-zA-Z0-9]*[a-zA-Z0-9])?(:[0-9]+)?(/[a-z0-9][-._a-z0-9]*)*$
                type: string
              kubernetesVersion:
                description: KubernetesVersion is the version of clusters whose template
                  names none.
                maxLength: 40
                pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$
                type: string
              paused:
                description: Paused stops the sync of Hosts, and new checks, allocations
                  and resets. Clusters and runs continue.
                type: boolean
              proxy:
                description: Proxy is used for downloads and image pulls.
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
                    description: NoProxy is a comma-separated list of domains, addresses
                      and CIDRs that are reached directly.
                    maxLength: 4096
                    pattern: ^[-A-Za-z0-9.:/*_, \[\]]*$
                    type: string
                type: object
              regenerateMachineID:
                description: |-
                  RegenerateMachineID allows a new machine-id on a free host that shares one with another machine.
                  A DHCP client that derives its identity from the machine-id may then get another address.
                type: boolean
              reset:
                description: Reset adjusts how hosts are cleaned and verified after
                  their release. A change applies to the next reset, also of hosts
                  that are in use.
                properties:
                  emptyDirectories:
                    description: EmptyDirectories lose all their content in each reset,
                      also what they held before the claim. System directories are
                      refused.
                    items:
                      description: HostDirectory is the absolute path of a directory
                        that holds only data of lessees.
                      maxLength: 255
                      type: string
                      x-kubernetes-validations:
                      - message: must be an absolute path below /, such as /srv/volumes,
                          without wildcards, spaces or names that begin with a dot
                        rule: self.matches('^(/[A-Za-z0-9_][-A-Za-z0-9_.+@]*)+/?$')
                      - message: must not be a system directory; name a directory
                          that holds only data of lessees, such as /srv/volumes
                        rule: '!self.matches(''^/(bin|boot|dev|efi|etc|lib(32|64|x32)?|ostree|proc|root|run|sbin|snap|sys|sysroot|usr|var/(cache/guestcluster|lock|log/(audit|journal)|mail|roothome|run|spool|usrlocal)|var/lib/(NetworkManager|alternatives|apt|cloud|dbus|dnf|dpkg|guestcluster|nfs|pam|private|rpm|selinux|snapd|sss|sudo|systemd|ucf))(/|$)|^/(var|var/(cache|lib|log)|(var/)?(home(/[^/]+)?|media|mnt|opt|srv|tmp))/?$'')'
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                  ignoreDifferences:
                    description: |-
                      IgnoreDifferences do not quarantine a host. Each is a difference as it is reported, in which * matches any text,
                      such as "changed file /home/*/.ssh/authorized_keys".
                    items:
                      description: HostDifferencePattern matches whole differences
                        from a host's baseline. * matches any text.
                      maxLength: 512
                      type: string
                      x-kubernetes-validations:
                      - message: 'must begin with new, changed, missing or *, as in:
                          changed file /etc/shadow'
                        rule: self.matches('^([*]|(new|changed|missing) .)')
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: set
                  reboot:
                    description: |-
                      Reboot says when a reset reboots the host; default Never. OnDifference reboots once if the host still has a
                      process, mount, network setting or firewall rule that its baseline lacks, and then verifies again.
                    enum:
                    - Never
                    - OnDifference
                    - Always
                    type: string
                type: object
              runcVersion:
                description: RuncVersion replaces the default release of runc.
                maxLength: 40
                pattern: ^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$
                type: string
              template:
                description: Template applies to the Hosts, their check and reset
                  runs, and the objects that those runs need.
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
              trustedCA:
                description: TrustedCA holds PEM certificates that hosts trust for
                  the image repository and for downloads.
                maxLength: 65536
                type: string
            required:
            - credentialsRef
            type: object
          status:
            description: HostInventoryStatus counts the inventory's Hosts.
            properties:
              availableHosts:
                description: AvailableHosts counts the Hosts in phase Available.
                format: int32
                type: integer
              conditions:
                description: 'Conditions: Ready and AllocationAllowed.'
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
              inUseHosts:
                description: InUseHosts counts the Hosts in phase InUse.
                format: int32
                type: integer
              quarantinedHosts:
                description: QuarantinedHosts counts the Hosts in phase Quarantined.
                format: int32
                type: integer
              totalHosts:
                description: TotalHosts counts the Hosts in all phases.
                format: int32
                type: integer
              unavailableHosts:
                description: UnavailableHosts counts the Hosts in phase Unavailable.
                format: int32
                type: integer
            type: object
            x-kubernetes-map-type: atomic
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: an inventory's name may have at most 40 characters
          rule: self.metadata.name.size() <= 40
    served: true
    storage: true
    subresources:
      status: {}
