kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
name: from-kind
featureGates:
  ContextualLogging: false
runtimeConfig:
  api/alpha: "false"
containerdConfigPatches:
- |
  [plugins."io.containerd.grpc.v1.cri"]
    max_concurrent_downloads = 7
nodes:
- role: control-plane
  kubeadmConfigPatches:
  - |
    kind: ClusterConfiguration
    apiVersion: kubeadm.k8s.io/v1beta3
    metadata:
      name: config
    apiServer:
      extraArgs:
        audit-log-path: /var/log/audit/audit.log
        audit-policy-file: /etc/audit/policy.yaml
      extraVolumes:
      - {name: policy, hostPath: /etc/audit, mountPath: /etc/audit, readOnly: true}
      - {name: log, hostPath: /var/log/audit, mountPath: /var/log/audit, pathType: DirectoryOrCreate}
  extraMounts:
  - {hostPath: ./audit.yaml, containerPath: /etc/audit/policy.yaml, readOnly: true}
  extraPortMappings:
  - {containerPort: 30080, hostPort: 28080}
- role: worker
  labels:
    topology.kubernetes.io/zone: a
  kubeadmConfigPatches:
  - |
    kind: JoinConfiguration
    nodeRegistration:
      taints: [{key: example.com/spot, effect: PreferNoSchedule}]
      kubeletExtraArgs:
        max-pods: "50"
  extraMounts:
  - {hostPath: ./tokens.csv, containerPath: /opt/tokens.csv, readOnly: true}
  extraPortMappings:
  - {containerPort: 8081, hostPort: 28081, listenAddress: 127.0.0.1}
