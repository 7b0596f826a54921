trap 'rm -f "$discovery_file" /etc/kubernetes/bootstrap-kubelet.conf' EXIT
[[ ! -e $work_dir/kubeadm.finished ]] || exit 0
if [[ -e $work_dir/kubeadm.started && $node_deleted == false ]]; then
  # kubeadm refuses the name of a Ready Node. The step deletes the Node and calls again.
  systemctl stop kubelet.service
  exit "$stale_node"
fi
printf %s "$discovery" | put_file "$discovery_file" 600
begin
kubeadm join --config "$config_file" &>"$log" || fail
finish
