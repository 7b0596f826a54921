# Functions of init.sh and join.sh. Neither kubeadm command can resume, so
# markers that survive a reboot record how far an earlier attempt came.

config_file=$work_dir/kubeadm.yaml
log=$work_dir/kubeadm.log

# fail prints the end of kubeadm's output, then the cause as the last line.
fail() {
  local cause
  tail -n 25 "$log"
  cause=$(grep -F '[ERROR ' "$log" || grep -E '^error|unknown field' "$log" || tail -n 2 "$log")
  if [[ $(systemctl show --property=NRestarts --value kubelet.service) != 0 ]]; then
    cause="kubelet exits: $(journalctl --quiet --boot --output=cat --lines=500 --unit=kubelet.service |
      sed -nE 's/.*("command failed" err=|^Error: |^panic: )//p' | tail -n 1); $cause"
  fi
  tr -s '\n\t ' ' ' <<<"${cause:0:1000}" | sed 's/^ //'
  exit 1
} >&2

mark() {
  touch "$work_dir/kubeadm.$1"
  sync "$work_dir"
}

# begin removes what an interrupted attempt has left.
begin() {
  systemctl start containerd.service
  if [[ -e $work_dir/kubeadm.started ]]; then
    rm -f /etc/kubernetes/admin.conf # with it, the reset waits for the API server
    kubeadm reset --force --cri-socket unix:///run/containerd/containerd.sock &>"$log" || fail
    [[ ! -d /var/lib/etcd/member ]] || rm -r /var/lib/etcd/member
    # kubeadm reset keeps these tables. Their stale entries can reject Services and mislead the DNS check.
    for family in ip ip6; do nft delete table "$family" kube-proxy &>/dev/null || true; done
  fi
  printf %s "$config" >"$config_file"
  # Elsewhere kubeadm only warns about a misspelled field.
  if ! kubeadm config validate --config "$config_file" &>"$log" || grep -q 'unknown field' "$log"; then
    (fail) || exit "$invalid_config"
  fi
  mark started
}

# run_kubeadm COMMAND FLAG...
run_kubeadm() {
  # kubeadm takes an empty ext4 volume for the data of another etcd.
  [[ $(echo /var/lib/etcd/*) != /var/lib/etcd/lost+found ]] || set -- "$@" --ignore-preflight-errors=DirAvailable--var-lib-etcd
  kubeadm "$@" --config "$config_file" &>"$log" || fail
}

sync_files() {
  sync /etc/kubernetes/{*.conf,manifests/*,pki/*,pki/etcd/*} /var/lib/kubelet/{*.yaml,*.env,pki/*} "$@"
}

finish() {
  sync_files
  mark finished
}
