# Functions that configure the host. They change it only through the journal's
# functions and through write and link, so that a reset can undo each change.

configure_system() {
  local source port ports=()
  load_module overlay
  load_module br_netfilter
  [[ -e /proc/sys/net/netfilter/nf_conntrack_max ]] || load_module nf_conntrack # kube-proxy does not load it
  write /etc/modules-load.d/guestcluster.conf <<<$'overlay\nbr_netfilter\nnf_conntrack'
  set_sysctl net.ipv4.ip_forward 1
  set_sysctl net.bridge.bridge-nf-call-iptables 1
  # The name sorts after 99-sysctl.conf, where hardening guides turn forwarding off.
  write /etc/sysctl.d/99-zz-guestcluster.conf <<<$'net.ipv4.ip_forward = 1\nnet.bridge.bridge-nf-call-iptables = 1'
  disable_swap
  selinux_permissive
  warn_of_unreadable_tables
  systemctl --quiet is-active firewalld.service || return 0
  warn_of_source_zones
  # This opens the ports of etcd and kubelet to the other nodes, and to no other host.
  for source in $pod_cidr $peers; do firewalld_add trusted source "$source"; done
  [[ $control_plane == false ]] || ports+=("$api_port")
  # A Machine's peers are unknown, so its ports are open to the whole zone.
  [[ $machine == false ]] || ports+=(10250)
  [[ $machine == false || $control_plane == false ]] || ports+=(2379-2380)
  for port in "${ports[@]}"; do
    firewalld_add "$(firewall-cmd --get-zone-of-interface="$interface" 2>/dev/null || true)" port "$port/tcp"
  done
  # The management cluster connects to the address by which the host is listed.
  [[ $control_plane == false || ${ssh_interface:-$interface} == "$interface" ]] ||
    firewalld_add "$(firewall-cmd --get-zone-of-interface="$ssh_interface" 2>/dev/null || true)" port "$api_port/tcp"
}

# kube-proxy keeps running but serves no Service if its iptables cannot parse a rule that was written with nft.
# The legacy backend does not see such rules, and listing its tables would load their modules.
warn_of_unreadable_tables() {
  [[ $(iptables --version 2>/dev/null) == *nf_tables* ]] || return 0
  local table
  for table in filter nat; do
    iptables -t "$table" -S &>/dev/null && continue
    echo "warning: iptables cannot read its table $table, so kube-proxy's default mode can fail, and with it Services" \
      "and cluster DNS; move the rules that were written with nft to a table of your own, or use the mode nftables"
  done
}

# firewalld selects a zone by the source before it looks at the interface, and the first of several by name.
# Such a zone may be meant to refuse its sources, so nothing is opened there.
warn_of_source_zones() {
  local zone first rest
  while read -r first rest; do
    [[ $first == *: ]] || zone=$first
    [[ $first == sources: && $zone != trusted ]] || continue
    echo "warning: firewalld applies its zone $zone to the sources $rest, and Guestcluster opens nothing there;" \
      "if they include the cluster's hosts, its pods or the management cluster, allow the cluster's traffic in that zone"
  done < <(firewall-cmd --get-active-zones)
}

# environment NAME VALUE prints a line of a systemd EnvironmentFile.
environment() {
  printf '%s="%s"\n' "$1" "$(sed 's/[\\"$`]/\\&/g' <<<"$2")"
}

containerd_environment() {
  [[ -z $trusted_ca ]] || environment SSL_CERT_DIR /etc/guestcluster/ca:/etc/ssl/certs:/etc/pki/tls/certs
  [[ $http_proxy$https_proxy ]] || return 0
  environment HTTP_PROXY "$http_proxy"
  environment HTTPS_PROXY "$https_proxy"
  environment NO_PROXY "$no_proxy"
}

configure_registries() {
  local registry variable n=0
  for registry in $registries; do
    variable=registry_hosts_$((n++))
    write "/etc/containerd/certs.d/$registry/hosts.toml" 600 <<<"${!variable}" # it may hold a login
  done
  [[ -z $trusted_ca ]] || write /etc/guestcluster/ca/trusted.crt <<<"$trusted_ca"
  write /etc/guestcluster/containerd.env <<<"$(containerd_environment)"
}

# containerd refuses registry.mirrors together with config_path, and a bootstrap command can add mirrors in a drop-in.
# So before each start of containerd, a script reads the merged configuration, and sets config_path only without mirrors.
choose_config_path_at_start() {
  write /etc/guestcluster/config-path.sh <<EOF
: >/etc/guestcluster/config-path.toml
/usr/local/bin/containerd config dump | grep -qF .registry.mirrors. && exit
cat >/etc/guestcluster/config-path.toml <<END
version = 3
[plugins."io.containerd.cri.v1.images".registry]
config_path = "$config_path"
END
EOF
  write /etc/systemd/system/containerd.service.d/00-guestcluster.conf \
    <<<$'[Service]\nExecStartPre=/bin/sh /etc/guestcluster/config-path.sh'
}

# configure_containerd SANDBOX_IMAGE
configure_containerd() {
  local imports='"/etc/guestcluster/containerd.toml"'
  if [[ $drop_ins == true ]]; then
    choose_config_path_at_start
    local config_path='' imports='"/etc/guestcluster/config-path.toml", '$imports', "/etc/containerd/conf.d/*.toml"'
  fi
  configure_registries
  write /etc/guestcluster/containerd.toml <<<"$drop_in"
  write /etc/containerd/config.toml <<EOF
version = 3
imports = [$imports]

[plugins."io.containerd.cri.v1.images"]
# The transfer service reads no list in config_path, and ignores sync_fs.
use_local_image_pull = true

[plugins."io.containerd.cri.v1.images".registry]
config_path = "$config_path"

[plugins."io.containerd.cri.v1.images".pinned_images]
sandbox = "$1"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
SystemdCgroup = true

[plugins."io.containerd.service.v1.diff-service"]
# Otherwise a power cut after a pull leaves an image with empty files, which no later pull repairs.
sync_fs = true
EOF
  write /etc/systemd/system/containerd.service <<'EOF'
[Unit]
Description=containerd, installed by Guestcluster
After=network.target dbus.service

[Service]
Type=notify
EnvironmentFile=/etc/guestcluster/containerd.env
ExecStart=/usr/local/bin/containerd
Restart=always
RestartSec=5
Delegate=yes
KillMode=process
LimitNPROC=infinity
TasksMax=infinity
OOMScoreAdjust=-999

[Install]
WantedBy=multi-user.target
EOF
}

kubelet_environment() {
  environment NODE_IP "$node_ip"
  environment PROVIDER_ID "$provider_id"
  [[ $failover == true ]] || return 0
  # A load balancer may keep connections to a dead API server open. By default
  # kubelet notices after 45 seconds, too late to renew its Node's lease.
  environment HTTP2_READ_IDLE_TIMEOUT_SECONDS 10
  environment HTTP2_PING_TIMEOUT_SECONDS 5
}

configure_kubelet() {
  # Pods cannot reach a resolver on the host's loopback, so the facts name a file without one.
  if [[ $resolver_text ]]; then
    write "$resolv_conf" <<<"$resolver_text"
  else
    link "${resolver_file:-/etc/resolv.conf}" "$resolv_conf"
  fi
  write /etc/guestcluster/kubelet.env <<<"$(kubelet_environment)"
  write /etc/systemd/system/kubelet.service <<'EOF'
[Unit]
Description=kubelet, installed by Guestcluster
Wants=network-online.target
After=network-online.target containerd.service
ConditionPathExists=/var/lib/kubelet/config.yaml
StartLimitIntervalSec=0

[Service]
EnvironmentFile=/etc/guestcluster/kubelet.env
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
# A service such as zramswap turns swap on at each boot, and by default kubelet then refuses to start.
ExecStartPre=-/bin/sh -c 'grep -qsE "^failSwapOn: false|--fail-swap-on=false" /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env /etc/default/kubelet /etc/sysconfig/kubelet || swapoff -a'
ExecStart=/usr/local/bin/kubelet --config=/var/lib/kubelet/config.yaml \
  --kubeconfig=/etc/kubernetes/kubelet.conf --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \
  $KUBELET_KUBEADM_ARGS --node-ip=${NODE_IP} --provider-id=${PROVIDER_ID}
Restart=always
RestartSec=2

[Install]
WantedBy=multi-user.target
EOF
}

# The last flag wins, so the user's come last. A flag would also override providerID in the configuration file.
allow_kubelet_overrides() {
  write /etc/systemd/system/kubelet.service.d/00-guestcluster.conf <<'EOF'
[Service]
EnvironmentFile=-/etc/guestcluster/provider-id.env
EnvironmentFile=-/etc/default/kubelet
EnvironmentFile=-/etc/sysconfig/kubelet
ExecStartPre=/bin/sh -c '(grep -q ^providerID: /var/lib/kubelet/config.yaml || echo PROVIDER_ID_ARG=--provider-id=${PROVIDER_ID}) >/etc/guestcluster/provider-id.env'
ExecStart=
ExecStart=/usr/local/bin/kubelet --config=/var/lib/kubelet/config.yaml \
  --kubeconfig=/etc/kubernetes/kubelet.conf --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \
  --node-ip=${NODE_IP} $PROVIDER_ID_ARG $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
EOF
}

# configure_pod_network PLUGIN [PATH CONTENT]... takes the CNI plugin bridge or ptp.
configure_pod_network() {
  local mtu=$tunnel_mtu plugin routes=
  ((mtu != 0)) || mtu=$(<"/sys/class/net/$interface/mtu")
  case $1 in
  bridge) plugin='"bridge", "bridge": "cni0", "mtu": '$mtu', "isDefaultGateway": true, "hairpinMode": true' ;;
  ptp) plugin='"ptp", "mtu": '$mtu routes=', "routes": [{"dst": "0.0.0.0/0"}]' ;;
  esac
  shift
  write /etc/cni/net.d/00-guestcluster.conflist <<EOF
{
  "cniVersion": "1.0.0",
  "name": "guestcluster",
  "plugins": [
    {
      "type": $plugin,
      "ipam": {"type": "host-local", "ranges": [[{"subnet": "$subnet"}]]$routes}
    },
    {"type": "portmap", "capabilities": {"portMappings": true}}
  ]
}
EOF
  while (($# > 0)); do
    printf %s "$2" | write "$1"
    shift 2
  done
}
