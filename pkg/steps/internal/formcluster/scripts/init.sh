# Runs kubeadm init, whole or in two parts. Between render and start the bootstrap engine copies the static pods.
[[ ! -e $work_dir/kubeadm.finished ]] || exit 0

patch_dns() {
  # CoreDNS often misses its first readiness probe, and by default the next comes 10 seconds later.
  put_file "$patches_dir/corednsdeployment.json" 644 <<EOF
{"spec": {"template": {"spec": {"containers": [{"name": "coredns", "env": [${dns_env:-}],
  "readinessProbe": {"periodSeconds": 1, "failureThreshold": 30}}]}}}}
EOF
  [[ -z ${node_names:-} ]] || put_file "$patches_dir/corednsdeployment2.json" 644 <<<"$node_names"
  [[ $spread_dns == true ]] || return 0
  # kubeadm's anti-affinity is a preference, so both replicas would start on the first node.
  put_file "$patches_dir/corednsdeployment1.json" 644 <<'EOF'
{"spec": {"template": {"spec": {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
  {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"k8s-app": "kube-dns"}}}]}}}}}}
EOF
}

# init_without PHASE...
init_without() {
  run_kubeadm init --skip-token-print "${@/#/--skip-phases=}"
}

# The arguments are the phases that the template skips.
case $part in
init)
  begin
  patch_dns
  init_without "$@"
  finish
  ;;
render)
  [[ ! -e $work_dir/kubeadm.rendered ]] || exit 0
  begin
  patch_dns
  # kubeadm takes the add-ons for disabled whenever their phase is skipped, and would not pull their images.
  [[ " $* " == *" preflight "* ]] || run_kubeadm init phase preflight
  init_without "$@" preflight kubelet-start wait-control-plane upload-config upload-certs mark-control-plane \
    bootstrap-token kubelet-finalize addon show-join-command
  mkdir -p "$assets_dir"
  mv /etc/kubernetes/manifests/{etcd,kube-apiserver,kube-controller-manager,kube-scheduler}.yaml "$assets_dir"
  sync_files "$config_file" "$assets_dir"/* "$patches_dir"/* /etc/kubernetes/manifests
  mark rendered
  ;;
start) # these phases can be repeated
  systemctl start containerd.service
  init_without "$@" preflight certs kubeconfig etcd control-plane
  finish
  ;;
esac
