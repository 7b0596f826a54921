# Prints facts about the host, and what occupies it. Writes nothing.

required=(systemctl systemd-run flock findmnt umount losetup swapon timeout sha256sum find grep sed ip ss tar gzip curl)

print_file() { if [[ -f $1 ]]; then printf '%s\n' "$(<"$1")"; fi; }

print_occupants() {
  local name dir
  for name in kubelet containerd dockerd crio k3s k0s rke2 microshift; do type -P "$name" || true; done
  printf '%s\n' {/etc,/usr/lib,/usr/local/lib}/systemd/system/{kubele[t],container[d],k3s*,k0s*,rke2-*,snap.microk8s.*}.service /sys/class/net/cni[0]
  grep -shxE 'kubelet|kubelite|kube-apiserver|containerd(-shim)?|crio|k3s(-.*)?|k0s|rke2' /proc/[0-9]*/comm | sed 's/^/process /' || true
  for dir in /etc/kubernetes /var/lib/{kubelet,etcd,containerd,k0s} /etc/rancher/{k3s,rke2}; do
    # A pod's volume blocks or fails find if its server is gone.
    [[ ! -d $dir ]] || timeout -s KILL 10 find -H "$dir" -name lost+found -prune -o ! -type d ! -name .kubelet-keep \
      -printf 'the folder %H (with %p)\n' -quit || echo "the folder $dir"
  done
}

# print_file_system PATH describes the file system on which PATH is, or would be created.
print_file_system() { stat -f -c '%S %b %a %c %d' "$1" 2>/dev/null || stat -f -c '%S %b %a %c %d' "${1%/*}" 2>/dev/null || true; }

# print_ancestor_sockets prints the TCP connections of this script's ancestors, nearest first. One is that of SSH.
print_ancestor_sockets() {
  local pid=$$ sockets
  sockets=$(ss -Htnp state established) || return 0
  while ((pid > 1)); do
    grep -F "pid=$pid," <<<"$sockets" || true
    pid=$(sed -n 's/^PPid:\s*//p' "/proc/$pid/status") || return 0
  done
}

most_bytes=$((400 * 1024))

# print_some COMMAND... bounds the output of a command that may fail or be missing.
print_some() { timeout 20 "$@" 2>/dev/null | head -c "$most_bytes" || true; }

# print_ruleset leaves out the elements of named sets if they do not fit, as with a long list of banned addresses.
print_ruleset() {
  local rules
  rules=$(print_some nft --json --stateless list ruleset)
  ((${#rules} < most_bytes)) || rules=$(print_some nft --json --stateless --terse list ruleset)
  printf '%s\n' "$rules"
}

section machine-id; print_file /etc/machine-id
section boot-id; print_file /proc/sys/kernel/random/boot_id
section hostname; printf '%s\n' "$HOSTNAME"
section kernel; uname -rm
section time; printf '%(%s)T\n' -1
section os-release; print_file /usr/lib/os-release; print_file /etc/os-release
section cpus; nproc
section memory; print_file /proc/meminfo
section cgroup; if [[ -e /sys/fs/cgroup/cgroup.controllers ]]; then echo 2; else echo 1; fi
section disks; stat -f -c '%n %S %b %a %c %d' / /var/lib{,/containerd} /var/cache /usr/local /opt 2>/dev/null || true
section nodefs; print_file_system /var/lib/kubelet
section imagefs; print_file_system /var/lib/containerd
if exists "$claim_file"; then section claim; head -c 1024 "$claim_file" || true; fi
if exists "$state_dir/released"; then section released; print_file "$state_dir/released"; fi

missing=()
for name in "${required[@]}"; do have "$name" || missing+=("$name"); done
have iptables || have nft || missing+=("iptables or nft")
[[ -d /run/systemd/system ]] || missing+=("a running systemd")
section missing; printf '%s\n' "${missing[@]}"
((${#missing[@]} == 0)) || exit 0

section missing-modules
grep -qw overlay /proc/filesystems || can_load overlay || echo overlay
[[ -d /proc/sys/net/bridge ]] || can_load br_netfilter || echo br_netfilter
[[ -e /proc/sys/net/netfilter/nf_conntrack_max ]] || can_load nf_conntrack || echo nf_conntrack
section login-shell; print_some getent passwd -- "$login" | sed 's/.*://'

section addresses; ip -o -4 address show scope global
section default-routes; ip -o -4 route show default
section addresses6; print_some ip -o -6 address show
section static-routes; print_some ip -o -4 route show type unicast
section ancestor-sockets; print_ancestor_sockets
section tcp-listeners; print_some ss -Htln
for name in /etc/resolv.conf /run/{NetworkManager/no-stub-,dnsmasq/}resolv.conf; do section "resolver $name"; print_file "$name"; done
if systemctl --quiet is-active systemd-resolved.service; then
  section "resolver /run/systemd/resolve/resolv.conf"; print_file /run/systemd/resolve/resolv.conf
fi
section filter-nft; print_ruleset
section filter-iptables; if have iptables-nft-save; then print_some iptables-nft-save; else print_some iptables-save; fi
if grep -qsx filter /proc/net/ip_tables_names; then section filter-iptables-legacy; print_some iptables-legacy-save -t filter; fi
section occupants; print_occupants
