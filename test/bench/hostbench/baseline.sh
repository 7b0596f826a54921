#!/usr/bin/env bash
# A cluster by plain ssh and kubeadm: baseline.sh provision|reset CONTROL_PLANE WORKER...
# One machine, with the commands on standard input: baseline.sh machine HOST
# It runs inside the rig. baseline.go sets the upper-case variables.
set -euo pipefail

action=$1
shift
nodes=("$@")
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

# on INDEX FUNCTION runs one of the host_ functions as root on a host.
on() {
  {
    declare -p action nodes MIRROR IMAGES CA KUBERNETES CONTAINERD RUNC CNI DROP_IN INIT_CONFIG
    declare -f fetch pod_network "$2"
    echo "index=$1; $2 </dev/null"
  } | remote "$1" bash -euo pipefail
}

remote() {
  ssh -F none -i "$KEY" -o BatchMode=yes -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile="$work/known_hosts" \
    "$LOGIN@${nodes[$1]}" sudo "${@:2}"
}

# each FUNCTION calls it with the index of each host, in parallel.
each() {
  local index pid pids=()
  for index in "${!nodes[@]}"; do
    "$1" "$index" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid"; done
}

# fetch FILE PATH CHECKSUM_PATH
fetch() {
  curl -fsS --cacert /etc/mirror-ca.crt -o "$1" "$MIRROR/$2" -o checksum "$MIRROR/$3"
  sha256sum --check <<<"$(cut -c-64 checksum)  $1"
}

host_install() {
  cd "$(mktemp -d)"
  mkdir -p /opt/cni/bin /etc/cni/net.d /etc/containerd
  echo "$CA" >/etc/mirror-ca.crt
  for name in kubeadm kubelet; do
    fetch /usr/local/bin/$name dl.k8s.io/release/"$KUBERNETES"/bin/linux/amd64/$name{,.sha256}
  done
  fetch /usr/local/bin/runc github.com/opencontainers/runc/releases/download/"$RUNC"/runc.{amd64,sha256sum}
  fetch containerd.tgz github.com/containerd/containerd/releases/download/"$CONTAINERD/containerd-${CONTAINERD#v}"-linux-amd64.tar.gz{,.sha256sum}
  fetch cni.tgz github.com/containernetworking/plugins/releases/download/"$CNI/cni-plugins-linux-amd64-$CNI".tgz{,.sha256}
  chmod +x /usr/local/bin/{kubeadm,kubelet,runc}
  tar -xzf containerd.tgz -C /usr/local
  tar -xzf cni.tgz -C /opt/cni/bin
}

host_configure() {
  cat >/etc/containerd/config.toml <<EOF
$DROP_IN
[plugins."io.containerd.cri.v1.images".pinned_images]
sandbox = "$(kubeadm config images list --kubernetes-version "$KUBERNETES" --image-repository "$IMAGES" | grep /pause:)"
[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
SystemdCgroup = true
EOF
  cat >/etc/systemd/system/containerd.service <<EOF
[Service]
Type=notify
Environment=SSL_CERT_FILE=/etc/mirror-ca.crt
ExecStart=/usr/local/bin/containerd
Delegate=yes
KillMode=process
EOF
  cat >/etc/systemd/system/kubelet.service <<'EOF'
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=/usr/local/bin/kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig=/etc/kubernetes/kubelet.conf --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf $KUBELET_KUBEADM_ARGS
Restart=always
RestartSec=2
EOF
  sysctl -w net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
  [ "$action" = machine ] || pod_network
  systemctl daemon-reload
  systemctl start containerd
}

pod_network() {
  cat >/etc/cni/net.d/10-pods.conflist <<EOF
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "10.244.$index.0/24"}}]}
EOF
  iptables -t nat -A POSTROUTING -s "10.244.$index.0/24" ! -d 10.244.0.0/16 -j MASQUERADE
  for peer in "${!nodes[@]}"; do
    ((peer == index)) || ip route add "10.244.$peer.0/24" via "${nodes[peer]}"
  done
}

host_init() {
  cat >/root/kubeadm.yaml <<EOF
$INIT_CONFIG
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $KUBERNETES
imageRepository: $IMAGES
networking: {podSubnet: 10.244.0.0/16}
EOF
  kubeadm init --config /root/kubeadm.yaml --skip-token-print
}

# Waits until the DNS Service resolves kubernetes.default to 10.96.0.1. The hosts have no dig.
host_dns() {
  printf '\0\1\0\0\0\1\0\0\0\0\0\0\12kubernetes\7default\3svc\7cluster\5local\0\0\1\0\1' >/root/query
  until { cat /root/query >&3 && timeout 0.5 dd bs=512 count=1 status=none <&3; } 2>/dev/null 3<>/dev/udp/10.96.0.10/53 |
    tail -c 4 | od -An -tx1 | grep '0a 60 00 01'; do
    ((SECONDS < 300))
    sleep 0.2
  done
}

prepare() {
  on "$1" host_install
  on "$1" host_configure
  (($1 > 0)) || on 0 host_init
}
join() { (($1 == 0)) || remote "$1" bash <<<"$join_command --ignore-preflight-errors=SystemVerification"; }
wait_for_dns() { on "$1" host_dns; }
reset() { remote "$1" kubeadm reset --force; }

case $action in
provision)
  each prepare
  join_command=$(remote 0 kubeadm token create --print-join-command)
  each join
  remote 0 cat /etc/kubernetes/admin.conf >"$work/kubeconfig"
  kubectl --kubeconfig "$work/kubeconfig" --cache-dir "$work/cache" wait nodes --all --for=condition=Ready --timeout=5m
  each wait_for_dns
  ;;
machine)
  on 0 host_install
  on 0 host_configure
  remote 0 bash -e
  ;;
reset) each reset ;;
*) echo "baseline: unknown action '$action': use provision, machine or reset" >&2 && exit 2 ;;
esac
