# init skips [preflight]
apiVersion: kubeadm.k8s.io/v1beta4
bootstrapTokens:
- description: Guestcluster provisioning
kind: InitConfiguration
localAPIEndpoint:
  advertiseAddress: 10.244.0.5
nodeRegistration:
  criSocket: unix:///run/containerd/containerd.sock
  imagePullSerial: false
  name: control-plane
  taints: []
patches:
  directory: /etc/kubernetes/patches
timeouts:
  kubernetesAPICall: 4m0s
---
apiServer:
  certSANs:
  - api.example.com
apiVersion: kubeadm.k8s.io/v1beta4
controlPlaneEndpoint: 10.244.0.5:6443
controllerManager:
  extraArgs:
  - name: kube-api-burst
    value: "400"
  - name: leader-elect
    value: "false"
  - name: enable-hostpath-provisioner
    value: "true"
  - name: allocate-node-cidrs
    value: "false"
encryptionAlgorithm: ECDSA-P256
etcd:
  local:
    extraEnvs:
    - name: ETCD_UNSAFE_NO_FSYNC
      value: "true"
kind: ClusterConfiguration
kubernetesVersion: v1.36.4
networking:
  podSubnet: 198.18.0.0/16
  serviceSubnet: 198.19.0.0/17
scheduler:
  extraArgs:
  - name: leader-elect
    value: "false"
---
apiVersion: kubelet.config.k8s.io/v1beta1
cgroupDriver: systemd
cgroupRoot: /kubelet
evictionHard:
  imagefs.available: 0%
  nodefs.available: 0%
  nodefs.inodesFree: 0%
failCgroupV1: false
failSwapOn: false
imageGCHighThresholdPercent: 100
kind: KubeletConfiguration
resolvConf: /etc/guestcluster/resolv.conf
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
conntrack:
  maxPerCore: 0
kind: KubeProxyConfiguration
---
apiVersion: kubeadm.k8s.io/v1beta4
discovery:
  file:
    kubeConfigPath: /etc/kubernetes/discovery.conf
kind: JoinConfiguration
nodeRegistration:
  criSocket: unix:///run/containerd/containerd.sock
  name: worker-1
skipPhases:
- preflight
