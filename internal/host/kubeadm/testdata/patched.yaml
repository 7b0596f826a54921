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
patches:
  directory: /etc/kubernetes/patches
timeouts:
  kubernetesAPICall: 4m0s
---
apiServer:
  certSANs:
  - extra.example.com
  - api.example.com
apiVersion: kubeadm.k8s.io/v1beta4
controlPlaneEndpoint: lb.example.com:6443
controllerManager:
  extraArgs:
  - name: leader-elect
    value: "true"
imageRepository: registry.example.com/k8s
kind: ClusterConfiguration
kubernetesVersion: v1.33.0
networking:
  dnsDomain: ci.test
  podSubnet: 172.20.0.0/16
  serviceSubnet: 10.96.0.0/12
scheduler:
  extraArgs:
  - name: leader-elect
    value: "false"
---
apiVersion: kubelet.config.k8s.io/v1beta1
cgroupDriver: systemd
kind: KubeletConfiguration
maxPods: 200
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
  kubeletExtraArgs:
  - name: node-labels
    value: tier=ci
  name: lab-2
