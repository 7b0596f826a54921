# Every source is a local file, so clusterctl downloads nothing.
CLUSTERCTL_DISABLE_VERSIONCHECK: "true"
CLUSTER_TOPOLOGY: "true"
EXP_MACHINE_TAINT_PROPAGATION: "true"
cert-manager: {url: REPOSITORY/cert-manager/latest/not-provided.yaml}
providers:
- {name: cluster-api, type: CoreProvider, url: REPOSITORY/cluster-api/latest/components.yaml}
- {name: kubeadm, type: BootstrapProvider, url: REPOSITORY/bootstrap-kubeadm/latest/components.yaml}
- {name: kubeadm, type: ControlPlaneProvider, url: REPOSITORY/control-plane-kubeadm/latest/components.yaml}
- {name: guestcluster, type: InfrastructureProvider, url: REPOSITORY/infrastructure-guestcluster/latest/infrastructure-components.yaml}
