# For a control plane, keys is an archive and the arguments are the files to take from it.
if [[ -e $work_dir/kubeadm.started && ! -e $work_dir/kubeadm.finished && $node_deleted == false ]]; then
  # The step undoes the join and calls again. Nothing may stop yet: etcd's quorum can depend on this host.
  exit "$stale_node"
fi
# A shutdown runs the trap too. Until the join is finished, kubelet may need its bootstrap file to start etcd again.
trap 'rm -f "$discovery_file"; [[ ! -e $work_dir/kubeadm.finished ]] || rm -f /etc/kubernetes/bootstrap-kubelet.conf' EXIT
[[ ! -e $work_dir/kubeadm.finished ]] || exit 0
printf %s "$discovery" | put_file "$discovery_file" 600
begin
if [[ $keys ]]; then
  mkdir -p /etc/kubernetes/pki
  printf %s "$keys" | base64 --decode | tar -xzmf - -C /etc/kubernetes/pki "$@"
  run_kubeadm join &
  # Once its member votes, the host must be able to start etcd again after a power cut.
  while [[ -d /proc/$! && ! -s /etc/kubernetes/manifests/etcd.yaml ]]; do sleep 0.2; done
  sync_files 2>/dev/null || true # kubelet renames files meanwhile
  wait $!
else
  run_kubeadm join
fi
finish
