[[ ! -e $work_dir/kubeadm.finished ]] || exit 0
begin
# CoreDNS often misses its first readiness probe, and by default the next comes 10 seconds later.
put_file "$patches_dir/corednsdeployment.json" 644 <<'EOF'
{"spec": {"template": {"spec": {"containers": [{"name": "coredns", "readinessProbe": {"periodSeconds": 1, "failureThreshold": 30}}]}}}}
EOF
flags=(--skip-token-print)
# kubeadm takes an empty ext4 volume for the data of another etcd.
[[ $(echo /var/lib/etcd/*) != /var/lib/etcd/lost+found ]] || flags+=(--ignore-preflight-errors=DirAvailable--var-lib-etcd)
kubeadm init --config "$config_file" "${flags[@]}" &>"$log" || fail
finish
