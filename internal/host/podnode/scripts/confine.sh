# Functions that keep a node from changing its machine. They prevent accidents only: root can undo them.

# check_root prints the problem and fails in a user namespace.
check_root() {
  grep -Eqx ' *0 +0 +4294967295' /proc/self/uid_map && return
  echo "the management node runs in a user namespace, as with rootless kind; type pod needs a node whose root is the machine's"
  return 1
}

# mount_cgroups MEMBERSHIP replaces the machine's cgroup tree with the container's.
# MEMBERSHIP is /proc/self/cgroup as it was outside the cgroup namespace.
mount_cgroups() {
  local root=/sys/fs/cgroup controllers path own name
  if [[ -f $root/cgroup.controllers ]]; then
    umount --lazy "$root"
    mount -t cgroup2 cgroup2 "$root"
    # Otherwise one process that exceeds the node's memory takes all others with it.
    echo 0 2>/dev/null >"$root/memory.oom.group" || true
    return
  fi
  own=$(sed -nE 's/^[0-9]+:([^:]*,)?memory(,[^:]*)?://p' <<<"$1")
  umount --lazy "$root"
  mount -t tmpfs -o mode=755 tmpfs "$root"
  while IFS=: read -r _ controllers path; do
    # The runtime gave the container no cgroup in this hierarchy.
    [[ ${path##*/} == "${own##*/}" ]] || continue
    name=${controllers#name=}
    mkdir "$root/${name:=unified}"
    case $controllers in
    '') mount -t cgroup2 cgroup2 "$root/$name" ;;
    name=*) mount -t cgroup -o "none,$controllers" cgroup "$root/$name" ;;
    *) mount -t cgroup -o "$controllers" cgroup "$root/$name" ;;
    esac
    if [[ $name == *,* ]]; then
      for path in ${name//,/ }; do ln -s "$name" "$root/$path"; done
    fi
  done <<<"$1"
  mount -o remount,bind,ro "$root" # or systemd would mount the other hierarchies
}

# guard_sysctls leaves only the sysctls of the network namespace writable. It needs a writable /run.
guard_sysctls() {
  local path copy
  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys
  # nf_hooks_lwtunnel is global, although every network namespace shows it.
  for path in /proc/{sysrq-trigger,irq,bus,sys/net/netfilter/nf_hooks_lwtunnel}; do
    [[ ! -e $path ]] || mount --bind --read-only "$path" "$path"
  done
  # A kubelet sets these, and exits if it cannot.
  mkdir /run/sysctls
  for path in /proc/sys/{vm/{overcommit_memory,panic_on_oom},kernel/{panic,panic_on_oops,keys/root_max{keys,bytes}}}; do
    copy=/run/sysctls/${path##*/}
    cat "$path" >"$copy"
    mount --bind "$copy" "$path"
  done
}

# guard_devices removes the container's copies of the machine's disks, consoles and other devices.
guard_devices() {
  # A devtmpfs is the kernel's own, as in a virtual machine.
  [[ $(findmnt --noheadings --output FSTYPE --mountpoint /dev | tail -n 1) == tmpfs ]] || return 0
  find /dev -xdev -regextype posix-extended \( -type b -o -type c \) \
    ! -regex '/dev/(null|zero|full|random|urandom|tty|console|ptmx|fuse|kvm|net/tun|vhost-net)' -delete
  ln -s null /dev/kmsg # a kubelet opens it
}

# reservation MEMORY_KIB CORES prints the kubelet's flag that reserves what is beyond these limits.
# A kubelet reports the machine's capacity, and subtracts huge pages by itself.
reservation() {
  local memory cores
  memory=$(awk '/^MemTotal:/ {n += $2} /^Hugetlb:/ {n -= $2} END {printf "%.0f", n}' /proc/meminfo)
  cores=$(grep -c '^processor' /proc/cpuinfo)
  echo "--system-reserved=memory=$((memory > $1 ? memory - $1 : 0))Ki,cpu=$((cores > $2 ? cores - $2 : 0))"
}
