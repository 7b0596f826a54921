# Applies a cloud-config in cloud-init's order. It follows files.sh, users.sh and names.sh.
# Commands cannot be repeated, so a later attempt only reports the first one's outcome.

fail() {
  echo "$*" >&2
  exit 1
}

warn() { echo "warning: $*" | tee -a "$apply_dir/warnings"; }

# each KIND COMMAND... runs a command for each file or user, with index and the fields as variables.
each() {
  local total=$1_count names=$1_fields index field variable
  for ((index = 0; index < ${!total}; index++)); do
    for field in ${!names}; do
      variable=$1_${index}_$field
      local "$field=${!variable}"
    done
    "${@:2}"
  done
}

# run_commands MODULE continues after a failure, as cloud-init does. The commands inherit no lock.
run_commands() {
  [[ ${!1} ]] || return 0
  printf %s "${!1}" >"$apply_dir/$1"
  env -u LC_ALL INSTANCE_ID="$instance_id" /bin/sh "$apply_dir/$1" </dev/null 3>&- 4>&- 8>&- 9>&- || warn "$1 ended with exit code $?"
}

record_changes() {
  local target
  for target in "$sentinel" "${targets[@]}"; do
    is_name_file "$target" || add_files "$target"
  done
  each file record_unit
  each user record_user
}

# A reboot removes the sentinel.
save_success() { [[ ! -e $sentinel ]] || : >"$apply_dir/succeeded"; }

# report prints the end of the output, in whole lines because half a credential is not redacted.
report() {
  save_success
  record_final_names
  record_results || true
  if [[ -e $apply_dir/succeeded ]]; then
    sync -- "${targets[@]}" /etc/kubernetes/{*.conf,manifests/*,pki/*,pki/etcd/*} /var/lib/kubelet/{*.yaml,*.env,pki/*} "$apply_dir" 2>/dev/null || true
    [[ -e $apply_dir/ended ]] || echo "warning: the commands were interrupted after they had created the sentinel"
    cat "$apply_dir/warnings"
    exit 0
  fi
  exec >&2
  set +e
  { echo; tail -n 25 "$apply_dir/output"; } | tail -c 2500 | tail -n +2
  # Later commands may have displaced kubeadm's error.
  head -n -3 "$apply_dir/output" | grep -aE '\[ERROR |^error[: ]' | grep -avE '.{400}' | tail -n 2
  [[ -e $apply_dir/ended ]] || echo "a reboot or the time limit interrupted the commands, and they cannot be repeated; replace the Machine"
  exit "$exit_no_sentinel"
}

[[ ! -d $apply_dir ]] || report
rm -f -- "$sentinel"
forget_results
mkdir "$apply_dir"
: >"$apply_dir/warnings"
exec 3>&1 4>&2 &>>"$apply_dir/output"
sync "$work_dir"
trap 'exec >&3 2>&4; : >"$apply_dir/ended"; report' EXIT
trap 'trap - EXIT; save_success; record_final_names; record_results; exit 1' TERM

# The reset kills kube-vip, which then cannot remove its address.
[[ -z $virtual_ip || $(ip -o address show to "$virtual_ip") ]] || on_reset ip address flush to "$virtual_ip"

journal each file record_keepalived
record_names
run_commands bootcmd
each file resolve_file
journal record_changes
each file write_file false
each user apply_user
each file write_file true
[[ $containerd_drop_ins == false ]] || systemctl restart containerd.service ||
  warn "containerd did not start with the files in /etc/containerd/conf.d; see journalctl -u containerd"
mkdir -p "${sentinel%/*}"
run_commands runcmd
