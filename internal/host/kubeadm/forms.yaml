# The form of each field that a patch can set, as of Kubernetes 1.36. kubeadm judges the fields that are not here.
# [FORM] is a list, '*' stands for every key of a map, and flags is a list of names and values, or a map.
InitConfiguration: &node
  nodeRegistration:
    ignorePreflightErrors: [string]
    imagePullPolicy: string
    imagePullSerial: boolean
    kubeletExtraArgs: flags
    taints: &taints [{key: string, value: string, effect: string}]
  patches: {directory: string}
  skipPhases: [string]
  timeouts: {'*': duration}
JoinConfiguration:
  <<: *node
  discovery: {timeout: duration} # until v1beta3
ClusterConfiguration:
  controllerManager: &component
    extraArgs: flags
    extraEnvs: &envs [{name: string, value: string}]
    extraVolumes: [{name: string, hostPath: string, mountPath: string, readOnly: boolean, pathType: string}]
  scheduler: *component
  apiServer:
    <<: *component
    certSANs: [string]
    timeoutForControlPlane: duration # until v1beta3
  caCertificateValidityPeriod: duration
  certificateValidityPeriod: duration
  clusterName: string
  dns: {disabled: boolean, imageRepository: string, imageTag: string}
  encryptionAlgorithm: string
  etcd:
    external: {endpoints: [string], httpEndpoints: [string], caFile: string, certFile: string, keyFile: string}
    local: {extraArgs: flags, extraEnvs: *envs, imageRepository: string, imageTag: string, peerCertSANs: [string], serverCertSANs: [string]}
  featureGates: {'*': boolean}
  networking: {dnsDomain: string}
  proxy: {disabled: boolean}
KubeletConfiguration:
  address: string
  allowedUnsafeSysctls: [string]
  authentication: {x509: {clientCAFile: string}, webhook: {enabled: boolean, cacheTTL: duration}, anonymous: {enabled: boolean}}
  authorization: {mode: string, webhook: {cacheAuthorizedTTL: duration, cacheUnauthorizedTTL: duration}}
  cgroupDriver: string
  cgroupRoot: string
  cgroupsPerQOS: boolean
  clusterDNS: [string]
  clusterDomain: string
  configMapAndSecretChangeDetectionStrategy: string
  containerLogMaxFiles: integer
  containerLogMaxSize: string
  containerLogMaxWorkers: integer
  containerLogMonitorInterval: duration
  contentType: string
  cpuCFSQuota: boolean
  cpuCFSQuotaPeriod: duration
  cpuManagerPolicy: string
  cpuManagerPolicyOptions: {'*': string}
  cpuManagerReconcilePeriod: duration
  crashLoopBackOff: {maxContainerRestartPeriod: duration}
  enableContentionProfiling: boolean
  enableControllerAttachDetach: boolean
  enableDebugFlagsHandler: boolean
  enableDebuggingHandlers: boolean
  enableProfilingHandler: boolean
  enableServer: boolean
  enableSystemLogHandler: boolean
  enableSystemLogQuery: boolean
  enforceNodeAllocatable: [string]
  eventBurst: integer
  eventRecordQPS: integer
  evictionHard: {'*': string}
  evictionMaxPodGracePeriod: integer
  evictionMinimumReclaim: {'*': string}
  evictionPressureTransitionPeriod: duration
  evictionSoft: {'*': string}
  evictionSoftGracePeriod: {'*': string}
  failCgroupV1: boolean
  failSwapOn: boolean
  featureGates: {'*': boolean}
  fileCheckFrequency: duration
  hairpinMode: string
  healthzBindAddress: string
  healthzPort: integer
  httpCheckFrequency: duration
  imageGCHighThresholdPercent: integer
  imageGCLowThresholdPercent: integer
  imageMaximumGCAge: duration
  imageMinimumGCAge: duration
  imagePullCredentialsVerificationPolicy: string
  imageServiceEndpoint: string
  iptablesDropBit: integer
  iptablesMasqueradeBit: integer
  kernelMemcgNotification: boolean
  kubeAPIBurst: integer
  kubeAPIQPS: integer
  kubeReserved: {'*': string}
  kubeReservedCgroup: string
  kubeletCgroups: string
  localStorageCapacityIsolation: boolean
  logging: &logging {format: string, verbosity: integer, vmodule: [{filePattern: string, verbosity: integer}], options: {}}
  makeIPTablesUtilChains: boolean
  maxOpenFiles: integer
  maxParallelImagePulls: integer
  maxPods: integer
  memoryManagerPolicy: string
  memoryReservationPolicy: string
  memorySwap: {swapBehavior: string}
  memoryThrottlingFactor: number
  mergeDefaultEvictionSettings: boolean
  nodeLeaseDurationSeconds: integer
  nodeStatusMaxImages: integer
  nodeStatusReportFrequency: duration
  nodeStatusUpdateFrequency: duration
  oomScoreAdj: integer
  podCIDR: string
  podPidsLimit: integer
  podsPerCore: integer
  port: integer
  preloadedImagesVerificationAllowlist: [string]
  protectKernelDefaults: boolean
  qosReserved: {'*': string}
  readOnlyPort: integer
  registerNode: boolean
  registerWithTaints: *taints
  registryBurst: integer
  registryPullQPS: integer
  reservedMemory: [{numaNode: integer, limits: {}}]
  reservedSystemCPUs: string
  resolvConf: string
  rotateCertificates: boolean
  runOnce: boolean
  runtimeRequestTimeout: duration
  seccompDefault: boolean
  serializeImagePulls: boolean
  serverTLSBootstrap: boolean
  showHiddenMetricsForVersion: string
  shutdownGracePeriod: duration
  shutdownGracePeriodByPodPriority: [{priority: integer, shutdownGracePeriodSeconds: integer}]
  shutdownGracePeriodCriticalPods: duration
  singleProcessOOMKill: boolean
  staticPodURL: string
  staticPodURLHeader: {'*': [string]}
  streamingConnectionIdleTimeout: duration
  syncFrequency: duration
  systemCgroups: string
  systemReserved: {'*': string}
  systemReservedCgroup: string
  tlsCertFile: string
  tlsCipherSuites: [string]
  tlsCurvePreferences: [integer]
  tlsMinVersion: string
  tlsPrivateKeyFile: string
  topologyManagerPolicy: string
  topologyManagerPolicyOptions: {'*': string}
  topologyManagerScope: string
  tracing: {endpoint: string, samplingRatePerMillion: integer}
  userNamespaces: {idsPerPod: integer}
  volumePluginDir: string
  volumeStatsAggPeriod: duration
KubeProxyConfiguration:
  bindAddress: string
  bindAddressHardFail: boolean
  clientConnection: {kubeconfig: string, acceptContentTypes: string, contentType: string, qps: number, burst: integer}
  clusterCIDR: string
  configSyncPeriod: duration
  conntrack: {maxPerCore: integer, min: integer, tcpEstablishedTimeout: duration, tcpCloseWaitTimeout: duration, tcpBeLiberal: boolean, udpTimeout: duration, udpStreamTimeout: duration}
  detectLocal: {bridgeInterface: string, interfaceNamePrefix: string}
  detectLocalMode: string
  enableProfiling: boolean
  featureGates: {'*': boolean}
  healthzBindAddress: string
  hostnameOverride: string
  iptables: {masqueradeBit: integer, masqueradeAll: boolean, localhostNodePorts: boolean, syncPeriod: duration, minSyncPeriod: duration}
  ipvs: {syncPeriod: duration, minSyncPeriod: duration, scheduler: string, excludeCIDRs: [string], strictARP: boolean, tcpTimeout: duration, tcpFinTimeout: duration, udpTimeout: duration}
  logging: *logging
  metricsBindAddress: string
  mode: string
  nftables: {masqueradeBit: integer, masqueradeAll: boolean, syncPeriod: duration, minSyncPeriod: duration}
  nodePortAddresses: [string]
  oomScoreAdj: integer
  portRange: string
  showHiddenMetricsForVersion: string
