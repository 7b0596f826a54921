# The container's command, for any POSIX shell. The arguments are the boot script and its own arguments.
for path in /usr/local/bin/entrypoint /sbin/init /kind/version /bin/bash /usr/bin/unshare /usr/bin/setpriv \
  /usr/bin/kubeadm /usr/bin/kubelet /usr/local/bin/containerd /etc/containerd/config.toml /etc/default/kubelet; do
  [ -e "$path" ] && continue
  echo "it has no $path" >/dev/termination-log
  exit "$not_node_image"
done

# With cgroup v2, the machine's systemd may give this container 15% of its own limit on tasks. The pod's limit is one level up and stays.
# The file cannot be written from the new cgroup namespace.
limit=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/pids.max
[ ! -f "$limit" ] || echo max 2>/dev/null >"$limit" || true

# A privileged container gets no cgroup namespace. Without one, the node would manage the machine's cgroups.
script=$1
shift
exec /usr/bin/unshare --cgroup /bin/bash -c "$script" boot "$(cat /proc/self/cgroup)" "$@"
