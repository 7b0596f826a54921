# The container's command, for any POSIX shell. The arguments are the boot script and its own arguments.
for path in /usr/local/bin/entrypoint /sbin/init /kind/version /bin/bash /usr/bin/unshare /usr/bin/setpriv \
  /usr/bin/kubeadm /usr/bin/kubelet /usr/local/bin/containerd /etc/containerd/config.toml /etc/default/kubelet; do
  [ -e "$path" ] && continue
  echo "it has no $path" >/dev/termination-log
  exit "$not_node_image"
done

# A privileged container gets no cgroup namespace. Without one, the node would manage the machine's cgroups.
script=$1
shift
exec /usr/bin/unshare --cgroup /bin/bash -c "$script" boot "$(cat /proc/self/cgroup)" "$@"
