#!/usr/bin/env bash
# kind's commands (pkg/cluster/internal/create, pkg/cluster/nodeutils) with kubectl in place of docker.
#   baseline.sh NAMESPACE create <PODS    the pods are node-0 to node-2
#   baseline.sh NAMESPACE run ARCHIVE COMMAND
set -euo pipefail
namespace=$1 nodes=(0 1 2) token=abcdef.0123456789abcdef

outer() { kubectl --namespace "$namespace" "$@"; }
on() { outer exec "node-$1" -- "${@:2}"; }
feed() { outer exec --stdin "node-$1" -- "${@:2}"; }

# each FUNCTION NODE... works on the nodes in parallel, as kind does.
each() {
  local node pid pids=()
  for node in "${@:2}"; do
    "$1" "$node" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid"; done
}

await_systemd() {
  local line
  while read -r line; do
    [[ $line != *Multi-User\ System* ]] || { kill $!; return; }
  done < <(exec kubectl --namespace "$namespace" logs --follow "node-$1")
  return 1
}

# The configuration is kind's, apart from the networks and failCgroupV1.
configure() {
  local registration="nodeRegistration:
  criSocket: unix:///run/containerd/containerd.sock
  kubeletExtraArgs: [{name: node-ip, value: ${address[$1]}}]
skipPhases: [preflight]"
  feed "$1" cp /dev/stdin /kind/kubeadm.conf <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $version
controlPlaneEndpoint: ${address[0]}:6443
apiServer: {certSANs: [localhost, 127.0.0.1]}
controllerManager: {extraArgs: [{name: enable-hostpath-provisioner, value: "true"}]}
networking: {podSubnet: 198.18.0.0/16, serviceSubnet: 198.19.0.0/17}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
bootstrapTokens: [{token: $token}]
localAPIEndpoint: {advertiseAddress: ${address[$1]}}
$registration
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
discovery: {bootstrapToken: {apiServerEndpoint: "${address[0]}:6443", token: $token, unsafeSkipCAVerification: true}}
$registration
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
cgroupRoot: /kubelet
failCgroupV1: false
failSwapOn: false
imageGCHighThresholdPercent: 100
evictionHard: {nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: iptables
iptables: {minSyncPeriod: 1s}
conntrack: {maxPerCore: 0}
END
}

# The rig has no kindnet. This writes what it would, before the kubelet starts and without the cost of a DaemonSet.
# CoreDNS then starts before kube-proxy. Without the rule, its first connection to the API server would hang for 30 s.
connect() {
  local node commands='iptables-nft -A FORWARD -d 198.19.0.0/17 -j REJECT;'
  for node in "${nodes[@]}"; do
    [[ $node == "$1" ]] || commands+="ip route add 198.18.$node.0/24 via ${address[node]}; "
  done
  feed "$1" sh -ec "$commands mkdir -p /etc/cni/net.d; cat >/etc/cni/net.d/10-kindnet.conflist" <<END
{"cniVersion": "0.3.1", "name": "kindnet", "plugins": [
  {"type": "ptp", "ipam": {"type": "host-local", "routes": [{"dst": "0.0.0.0/0"}], "ranges": [[{"subnet": "198.18.$1.0/24"}]]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
END
}

prepare() {
  connect "$1" &
  configure "$1"
  wait $!
}

join() { on "$1" kubeadm join --config /kind/kubeadm.conf --v=6; }

load() { feed "$1" ctr --namespace=k8s.io images import --all-platforms --digests --snapshotter=overlayfs - <"$archive"; }

case $2 in
create)
  outer create --filename -
  read -ra address <<<"$(outer wait --for condition=Ready --timeout 2m --output 'jsonpath={.status.podIP} ' "${nodes[@]/#/pod/node-}")"
  each await_systemd "${nodes[@]}"
  version=$(on 0 cat /kind/version)
  each prepare "${nodes[@]}"
  on 0 kubeadm init --config=/kind/kubeadm.conf --skip-token-print --v=6
  on 0 kubectl --kubeconfig=/etc/kubernetes/admin.conf apply --filename /kind/manifests/default-storage.yaml
  each join "${nodes[@]:1}"
  ;;
run)
  archive=$3
  each load "${nodes[@]}"
  on 0 env KUBECONFIG=/etc/kubernetes/admin.conf sh -c "$4"
  ;;
esac
