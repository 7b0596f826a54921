apiVersion: kubeadm.k8s.io/v1beta4
bootstrapTokens:
- description: Guestcluster provisioning
kind: InitConfiguration
localAPIEndpoint:
  advertiseAddress: 192.0.2.10
nodeRegistration:
  criSocket: unix:///run/containerd/containerd.sock
  imagePullSerial: false
  name: lab-1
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
controlPlaneEndpoint: 192.0.2.10:6443
controllerManager:
  extraArgs:
  - name: leader-elect
    value: "false"
  - name: allocate-node-cidrs
    value: "false"
kind: ClusterConfiguration
kubernetesVersion: v1.36.3
networking:
  podSubnet: 10.244.0.0/16
  serviceSubnet: 10.96.0.0/12
scheduler:
  extraArgs:
  - name: leader-elect
    value: "false"
---
apiVersion: kubelet.config.k8s.io/v1beta1
cgroupDriver: systemd
kind: KubeletConfiguration
resolvConf: /etc/guestcluster/resolv.conf
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
---
apiVersion: kubeadm.k8s.io/v1beta4
discovery:
  file:
    kubeConfigPath: /etc/kubernetes/discovery.conf
kind: JoinConfiguration
nodeRegistration:
  criSocket: unix:///run/containerd/containerd.sock
  name: lab-2
