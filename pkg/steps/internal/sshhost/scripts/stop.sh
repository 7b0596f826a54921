# Begins each command of a reset: fences the consumer's commands, and stops them and any earlier attempt.
# Expects: claim, force.

# abort_volumes ends the requests of pods to network file systems, whose server may have
# been a pod. That affects every mount of a file system, so it spares those that the owner has mounted too.
abort_volumes() {
  local -A shared=() volumes=()
  local kubelet device target rest
  local in_moved_kubelet='/pods/[-0-9a-f]{32,36}/volume(s|-subpaths)/|/plugins/kubernetes\.io/csi/.+/globalmount$'
  kubelet=$(realpath -m /var/lib/kubelet)
  while read -r _ _ device _ target rest; do
    printf -v target %b "${target//\\/\\0}"
    if [[ $target != "$kubelet"/pods/* && $target != "$kubelet"/plugins/* && ! $target =~ $in_moved_kubelet ]]; then
      shared[$device]=1
    elif [[ $rest =~ \ -\ (nfs4?|cifs|smb3|ceph|fuse(\.[^ ]+)?)\  ]]; then
      volumes[$target]=$device
    fi
  done </proc/self/mountinfo
  for target in "${!volumes[@]}"; do
    [[ ${shared[${volumes[$target]}]-} ]] || timeout -s KILL 10 umount --force --no-canonicalize --internal-only -- "$target" 2>/dev/null || true
  done
}

# thaw_pods lets the killed processes of pods exit. With cgroup v1, a frozen process outlasts SIGKILL.
# runc freezes each container for a moment, and leaves it frozen if it is killed in that moment.
thaw_pods() {
  local state
  while read -r state; do
    echo THAWED 2>/dev/null >"$state" || true # the cgroup may be gone
  done < <(find /sys/fs/cgroup/freezer/{kubepods,kubepods.slice,k8s.io} -name freezer.state 2>/dev/null)
}

# kill_all LIST kills the processes whose /proc files LIST prints, until none is left.
# The limit outlasts the two minutes for which iSCSI waits for a lost target.
kill_all() {
  local pids round deadline=$((SECONDS + 150))
  for ((round = 1; SECONDS < deadline; round++)); do
    mapfile -t pids < <("$1" 2>/dev/null)
    ((${#pids[@]} > 0)) || return 0
    pids=("${pids[@]#/proc/}")
    pids=("${pids[@]%%/*}")
    kill -KILL "${pids[@]}" 2>/dev/null || true
    # Most processes are gone within milliseconds.
    if ((round <= 3)); then sleep 0.02; else sleep 0.1; fi
    ((round % 10 == 0)) || continue
    thaw_pods
    abort_volumes
  done
  echo "processes ${pids[*]} survive SIGKILL; reboot the host, or set spec.reset.reboot to OnDifference in the inventory" >&2
  exit 1
}

lock_holders() {
  local descriptor
  for descriptor in /proc/[0-9]*/fd/9; do
    if [[ $descriptor -ef $state_dir ]]; then echo "$descriptor"; fi
  done
}

# Shims outlive containerd but stay in its cgroup. So this needs no working runtime.
kubernetes_processes() {
  grep -lE '^[0-9]+:[^:]*:/(kubepods(\.slice)?|k8s\.io|system\.slice/(kubelet|containerd|guestcluster-[^/]*)\.service)(/|$)' /proc/[0-9]*/cgroup
}

if [[ $force == true ]] && ! exists "$claim_file"; then
  mkdir -p -m 700 "$state_dir"
  printf 'resetting\n%s\n' "$claim" >"$claim_file.forced"
  mv -nT "$claim_file.forced" "$claim_file"
fi
claim_is '*' || exit "$exit_fenced"
printf resetting 1<>"$claim_file"
sync "$claim_file"
kill_all lock_holders
lock --exclusive
claim_is resetting || exit "$exit_fenced"

entries=("$journal_dir"/*.entry)
units=(kubelet.service containerd.service 'guestcluster-*.service')
# A template unit (name@.service) stands for all its instances. If an entry has a third field, the unit was already
# enabled before the claim, so it is stopped but stays enabled.
for file in "${entries[@]}"; do
  if ! read_entry "$file" || [[ ${entry[0]} != unit ]]; then continue; fi
  name=${entry[1]}
  units+=("${name/@./@*.}")
  [[ ${entry[2]-} ]] || rm -f -- /etc/systemd/system/*.{wants,requires}/"$name"
  [[ $name != *@.* ]] || rm -f -- /etc/systemd/system/*.{wants,requires}/"${name%.*}"*".${name##*.}"
done

stop_kubernetes() {
  # A stop fails for a unit that was never installed. The first one prevents restarts.
  systemctl stop --no-block -- "${units[@]}" 2>/dev/null || true
  kill_all kubernetes_processes
  abort_volumes
  systemctl stop -- "${units[@]}" 'kubepods*.slice' 2>/dev/null || true
  find /sys/fs/cgroup/{,*/}{kubepods,kubepods.slice,k8s.io} -depth -type d -delete 2>/dev/null || true
}
