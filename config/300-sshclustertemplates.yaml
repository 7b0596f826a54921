---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  labels:
    cluster.x-k8s.io/v1beta2: v1alpha1
    clusterctl.cluster.x-k8s.io: ""
  name: sshclustertemplates.infrastructure.cluster.x-k8s.io
spec:
  group: infrastructure.cluster.x-k8s.io
  names:
    categories:
    - cluster-api
    kind: SSHClusterTemplate
    listKind: SSHClusterTemplateList
    plural: sshclustertemplates
    shortNames:
    - sshct
    singular: sshclustertemplate
  scope: Namespaced
  versions:
  - name: v1alpha1
    schema:
      openAPIV3Schema:
        description: SSHClusterTemplate is what Cluster API creates SSHClusters from.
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
            description: SSHClusterTemplateSpec holds the template.
            properties:
              template:
                description: SSHClusterTemplateResource describes an SSHCluster.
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
                    description: SSHClusterSpec holds what the machines of a cluster
                      share.
                    properties:
                      allowedSourceRanges:
                        description: AllowedSourceRanges are the addresses and CIDRs
                          that may use the Route or load balancer, besides the cluster's
                          hosts; default all.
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
                            - message: must be a DNS name or an IP address, without
                                scheme, brackets or port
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
                            description: Address is the DNS name or IP address at
                              which clients reach node ports; default is that of a
                              Ready node.
                            maxLength: 253
                            type: string
                          type:
                            description: Type of the endpoint. With External, the
                              provisioning Pipeline reports the cluster's own address.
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
                        - message: 'hosts cannot reach a ClusterIP: use NodePort,
                            LoadBalancer or Route'
                          rule: self.type != 'ClusterIP'
                        - message: address is for type NodePort only
                          rule: self.type == 'NodePort' || !has(self.address)
                      failureDomains:
                        description: FailureDomains are the zones over which Cluster
                          API spreads machines.
                        items:
                          description: FailureDomain is a zone of hosts.
                          properties:
                            controlPlane:
                              default: true
                              description: ControlPlane allows control-plane machines
                                in the zone.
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
                required:
                - spec
                type: object
            required:
            - template
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
