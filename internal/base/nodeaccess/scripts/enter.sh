# Becomes a command, in the node's namespaces. The arguments are its directory, and its words.

# On a node that is a container, join init's cgroups as docker exec does, so that what the command leaves running outlives the pod.
# On a host, nothing may outlive the cluster.
if [[ -e /kind/version ]]; then
  while IFS=: read -r _ hierarchy cgroup; do
    # Beside cgroup v1, systemd tracks processes in this mount of v2.
    [[ $hierarchy || ! -d /sys/fs/cgroup/unified ]] || hierarchy=unified
    { echo $$ >"/sys/fs/cgroup/${hierarchy#name=}$cgroup/cgroup.procs"; } 2>/dev/null
  done </proc/1/cgroup
fi
cd -- "$1" || exit 126
shift
exec -- "$@"
