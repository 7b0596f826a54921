# Paths and functions that all scripts share. Expects: claim.

state_dir=/var/lib/guestcluster
claim_file=$state_dir/claim
journal_dir=$state_dir/journal
results_dir=$journal_dir/results
work_dir=$state_dir/work
cache_dir=/var/cache/guestcluster
run_dir=/run/guestcluster
exit_fenced=90
exit_stale=91
exit_repeat=99

# Reset deletes what is new in these. The baseline lists them to path_depth.
kubernetes_paths=(
  /etc/{kubernetes,cni,containerd} /opt/{cni,containerd} /usr/libexec/kubernetes
  /var/lib/{kubelet,etcd,containerd,cni,calico} /var/log/{pods,containers,calico}
  /run/{containerd,nri,flannel,calico,cilium}
)
path_depth=3
# Storage provisioners, pod networks and meshes create these. Reset deletes those that were absent at the claim.
addon_paths=(
  /opt/local-path-provisioner /var/{,local/}openebs /var/lib/{longhorn,rook,csi-hostpath-data} /dev/longhorn
  /var/lib/{cilium,kube-router,weave} /var/log/antrea /run/{antrea,nodeagent,istio-cni,ztunnel}
)

have() { type -P "$1" >/dev/null; }
exists() { [[ -e $1 || -L $1 ]]; }
uses_dpkg() { have dpkg-query && [[ -s /var/lib/dpkg/status ]]; }

# can_load MODULE fails for a module that is absent or disabled. modprobe's dry run succeeds for any install command.
# Hardening guides disable a module with the command true or false. Others, such as firewalld's, do load it.
can_load() {
  local steps
  [[ ! -d /sys/module/$1 ]] || return 0
  ! grep -qsx 1 /proc/sys/kernel/modules_disabled || return 1
  steps=$(modprobe -nv "$1" 2>/dev/null) && ! grep -qE '^install (\S*/)?(true|false)\b' <<<"$steps"
}

# sync FILE... flushes only those files. Without --data, uutils flushes every file system and blocks
# on a dead NFS mount. It also flushes nothing if one file is missing.
sync() {
  local file options=()
  # Elsewhere --data does harm: it may leave out a rename or a mode.
  if (($# > 0)) && [[ $(command sync --version) != *GNU* ]]; then options=(--data); fi
  command sync "${options[@]}" "$@" && return
  for file; do [[ ! -e $file ]] || command sync "${options[@]}" -- "$file" || true; done
  return 1
}

# remove_trees PATH... takes absolute paths, follows no link and enters no other file system.
# uutils' rm accepts --one-file-system and ignores it.
remove_trees() {
  local path others=()
  for path; do
    if [[ -d $path && ! -L $path ]]; then
      if find "$path" -xdev -ignore_readdir_race -delete 2>/dev/null; then continue; fi
      # Some CSI drivers make a volume's empty mount point immutable. The host may have no chattr.
      find "$path" -xdev -type d -empty -exec chattr -i {} + 2>/dev/null || true
      find "$path" -xdev -ignore_readdir_race -delete
    elif exists "$path"; then
      others+=("$path")
    fi
  done
  ((${#others[@]} == 0)) || printf '%s\0' "${others[@]}" | xargs -0 rm -f --
}

# section NAME starts a part of the output.
section() { printf '\0=%s\0' "$1"; }

# is_shared PATH succeeds for a file to which the owner's tools add lines, whoever has created it.
is_shared() {
  case $1 in
    */.ssh/* | /etc/ssh/authorized_keys* | /etc/ssh/ssh_known_hosts | */.bashrc | */.bash_profile | */.profile) ;;
    /etc/crontab | /var/spool/cron/* | /etc/environment | /etc/exports | /etc/fstab | /etc/crypttab) ;;
    /etc/hosts.allow | /etc/hosts.deny | /etc/rc.local | /etc/sudoers | /etc/sysctl.conf) ;;
    *) return 1 ;;
  esac
}

# print_births reads NUL-terminated paths, and prints the birth time, inode and path of each that exists.
print_births() { TZ=UTC0 xargs -0r stat --printf '%w %i %n\0' -- 2>/dev/null || true; }

# print_file_systems identifies the mounts. It reads from no disk, because a pod's volume may be dead.
print_file_systems() {
  section file-systems; findmnt --raw --noheadings --nofsroot -o TARGET,FSTYPE,MAJ:MIN,FSROOT,SOURCE
  section uuid-names; find /dev/disk/by-uuid -type l -printf '%f %l\n' 2>/dev/null || true
  section uuids; stat -L -c '%t %T %n' /dev/disk/by-uuid/* 2>/dev/null || true
  section listed-boot-id; printf %s "$(</proc/sys/kernel/random/boot_id)"
}

# claim_is PATTERN succeeds if the claim file holds our claim in a matching state.
claim_is() {
  local state holder
  { read -r state && read -r holder; } 2>/dev/null <"$claim_file" || return 1
  [[ $state == $1 && $holder == "$claim" ]]
}

# lock OPTION locks the state directory, which also works on a full disk.
# Children inherit descriptor 9, by which a reset finds them.
lock() {
  [[ -d $state_dir ]] || exit "$exit_fenced"
  exec 9<"$state_dir"
  flock "$1" -w 60 9 || { echo "another command holds the lock on $state_dir" >&2; exit 1; }
}

# read_entry FILE reads a journal entry into the array entry. It fails for an
# incomplete one, whose change never began.
read_entry() {
  mapfile -d '' entry <"$1"
  ((${#entry[@]} > 1)) && [[ ${entry[-1]} == .end ]] && unset 'entry[-1]'
}

# is_path_entry FILE succeeds if the entry that was read from FILE names a file or directory. It sets number.
is_path_entry() {
  number=${1##*/} && number=${number%.entry}
  [[ ${entry[0]} =~ ^(created|replaced|directory|tree)$ ]]
}
