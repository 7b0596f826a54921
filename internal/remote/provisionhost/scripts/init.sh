# Runs kubeadm init in two parts: init and addons, or render and start. Between render and start the bootstrap engine copies the static pods.
[[ ! -e $work_dir/kubeadm.finished || $part == addons ]] || exit 0

patch_dns() {
  # CoreDNS often misses its first readiness probe, and by default the next comes 10 seconds later.
  put_file "$patches_dir/corednsdeployment.json" 644 <<'EOF'
{"spec": {"template": {"spec": {"containers": [{"name": "coredns", "readinessProbe": {"periodSeconds": 1, "failureThreshold": 30}}]}}}}
EOF
  [[ $spread_dns == true ]] || return 0
  # kubeadm's anti-affinity is a preference, so both replicas would start on the first node.
  put_file "$patches_dir/corednsdeployment1.json" 644 <<'EOF'
{"spec": {"template": {"spec": {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
  {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"k8s-app": "kube-dns"}}}]}}}}}}
EOF
}

# The arguments are the phases that the template skips.
skipped=("$@")
phases=(preflight certs kubeconfig etcd control-plane/{apiserver,controller-manager,scheduler} kubelet-start wait-control-plane
  upload-config upload-certs mark-control-plane bootstrap-token kubelet-finalize addon show-join-command)

# run_phases PHASE... runs them in kubeadm's order. Unlike "kubeadm init phase", it leaves out what the template skips.
run_phases() {
  local phase others=("${skipped[@]}")
  for phase in "${phases[@]}"; do
    [[ " $* " == *" $phase "* || " $* " == *" ${phase%/*} "* ]] || others+=("$phase")
  done
  run_kubeadm init --skip-token-print "${others[@]/#/--skip-phases=}"
}

# kubeadm takes the add-ons for disabled whenever their phase is skipped. With run_phases it would not pull their images.
preflight() {
  [[ " ${skipped[*]} " == *" preflight "* ]] || run_kubeadm init phase preflight
}

case $part in
init)
  begin
  patch_dns
  log=$work_dir/keys.log run_phases certs kubeconfig & # while preflight pulls the images
  preflight
  wait $!
  # Clients that start before the API server back off for up to 10 seconds, and a kubelet whose Node is late for 15 more.
  # So once upload-config has reached the server, kubelet-finalize restarts the kubelet, and only then the scheduler starts.
  run_phases etcd control-plane/{apiserver,controller-manager} kubelet-start upload-config upload-certs kubelet-finalize
  run_phases control-plane/scheduler bootstrap-token
  finish
  ;;
addons) # these phases can be repeated
  run_phases upload-config addon # the first upload says that the add-ons are disabled, and kubeadm upgrade would leave them out
  run_phases wait-control-plane mark-control-plane
  ;;
render)
  [[ ! -e $work_dir/kubeadm.rendered ]] || exit 0
  begin
  patch_dns
  preflight
  run_phases certs kubeconfig etcd control-plane
  mkdir -p "$assets_dir"
  mv /etc/kubernetes/manifests/{etcd,kube-apiserver,kube-controller-manager,kube-scheduler}.yaml "$assets_dir"
  sync_files "$config_file" "$assets_dir"/* "$patches_dir"/* /etc/kubernetes/manifests
  mark rendered
  ;;
start) # these phases can be repeated
  systemctl start containerd.service
  run_phases kubelet-start wait-control-plane upload-config upload-certs mark-control-plane bootstrap-token kubelet-finalize addon
  finish
  ;;
esac
