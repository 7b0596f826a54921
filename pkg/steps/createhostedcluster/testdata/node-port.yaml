apiVersion: hypershift.openshift.io/v1beta1
kind: HostedCluster
metadata:
  labels:
    app.kubernetes.io/managed-by: guestcluster
    guestcluster.opdev.io/instance: hcp-0
    guestcluster.opdev.io/instance-uid: instance-uid
  name: gc-hcp-0-0123456789abcdef
  namespace: clusters
  ownerReferences:
  - apiVersion: guestcluster.opdev.io/v1alpha1
    controller: true
    kind: ClusterInstance
    name: hcp-0
    uid: instance-uid
spec:
  autoscaling: {}
  configuration:
    apiServer:
      audit:
        profile: Default
      clientCA:
        name: ""
      encryption: {}
      servingCerts:
        namedCertificates:
        - names:
          - gc-hcp-0.apps.example.com
          servingCertificate:
            name: gc-hcp-0-serving
  controllerAvailabilityPolicy: SingleReplica
  dns:
    baseDomain: ""
  etcd:
    managed:
      storage:
        persistentVolume:
          size: 8Gi
        type: PersistentVolume
    managementType: Managed
  fips: false
  infrastructureAvailabilityPolicy: SingleReplica
  issuerURL: https://kubernetes.default.svc
  networking:
    clusterNetwork:
    - cidr: 10.132.0.0/14
    networkType: OVNKubernetes
    serviceNetwork:
    - cidr: 172.31.0.0/16
  olmCatalogPlacement: management
  platform:
    kubevirt:
      baseDomainPassthrough: true
    type: KubeVirt
  pullSecret:
    name: gc-hcp-0-identity
  release:
    image: quay.io/openshift-release-dev/ocp-release:4.20.5-multi
  services:
  - service: APIServer
    servicePublishingStrategy:
      nodePort:
        address: 192.0.2.7
      type: NodePort
  - service: OAuthServer
    servicePublishingStrategy:
      type: Route
  - service: Konnectivity
    servicePublishingStrategy:
      type: Route
  - service: Ignition
    servicePublishingStrategy:
      type: Route
  sshKey: {}
status:
  controlPlaneEndpoint:
    host: ""
    port: 0
