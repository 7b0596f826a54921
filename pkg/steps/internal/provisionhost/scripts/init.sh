[[ ! -e $work_dir/kubeadm.finished ]] || exit 0
begin
# CoreDNS often misses its first readiness probe, and by default the next comes 10 seconds later.
put_file "$patches_dir/corednsdeployment.json" 644 <<'EOF'
{"spec": {"template": {"spec": {"containers": [{"name": "coredns", "readinessProbe": {"periodSeconds": 1, "failureThreshold": 30}}]}}}}
EOF
kubeadm init --config "$config_file" --skip-token-print &>"$log" || fail
finish
