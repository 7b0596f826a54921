# Prints what verification compares, except the network. Writes nothing. Expects: login.

# select_existing PATH... sets the array existing, and fails if it is empty.
select_existing() {
  local path
  existing=()
  for path; do if exists "$path"; then existing+=("$path"); fi; done
  ((${#existing[@]} > 0))
}

watched=(
  /etc/systemd/{system,user} /usr/local/lib/systemd /run/systemd/system /var/lib/systemd/linger /etc/rc.local
  /etc/{crontab,anacrontab} /etc/cron.* /var/spool/{cron,at}
  /etc/{shadow,sudoers,sudoers.d} /etc/ssh/{sshd_config,sshd_config.d,sshrc,authorized_keys*}
  /etc/{fstab,sysctl.conf,sysctl.d,modules-load.d,selinux/config,ld.so.preload,cni,containerd}
)

section users
while IFS=: read -r name _ uid gid _ home shell; do
  printf '%s\n' "$name:$uid:$gid:$home:$shell"
  watched+=("$home"/.ssh/{authorized_keys,authorized_keys2,rc} "$home/.config/systemd")
done < <(cat /etc/passwd; getent passwd -- "$login")
section groups
while IFS=: read -r name _ members; do printf '%s\n' "$name:$members"; done </etc/group

# Root may be unable to read a home directory on NFS.
section files
if select_existing "${watched[@]}"; then
  find -H "${existing[@]}" -ignore_readdir_race -type f -exec sha256sum -- {} + || true
  find "${existing[@]}" -ignore_readdir_race -type l -printf '%l  %p\n' || true
fi
# Names only, because updates change the content.
if select_existing /usr/lib/systemd/system /usr/local/{bin,sbin}; then
  find -H "${existing[@]}" ! -type d -printf '%y  %p\n'
fi

mapfile -d '' roots < <(realpath -mz -- "${kubernetes_paths[@]}")
section roots; printf '%s\0' "${roots[@]}"
if select_existing "${roots[@]}"; then
  section paths; find "${existing[@]}" -maxdepth "$path_depth" -xdev -ignore_readdir_race -print0
  section births; find "${existing[@]}" -maxdepth "$path_depth" -xdev -ignore_readdir_race -print0 | print_births
fi

absent=()
for path in "${addon_paths[@]}"; do exists "$path" || absent+=("$path"); done
section absent-directories; ((${#absent[@]} == 0)) || realpath -mz -- "${absent[@]}"
section empty-directories
for path in "${addon_paths[@]}"; do
  [[ ! -d $path || -n $(find "$path/" -mindepth 1 -maxdepth 1 ! -name lost+found -print -quit) ]] || realpath -mz -- "$path"
done

# A failed query leaves the packages unrecorded.
# shellcheck disable=SC2016 # the format is dpkg's
if uses_dpkg; then
  if packages=$(dpkg-query --show --showformat='${Package} ${Version} ${db:Status-Status}\n'); then
    section packages; printf '%s\n' "$packages" | grep -vE ' (not-installed|config-files)$'
    section file-owners; dpkg-query --search '/etc/*' '*/lib/systemd/system/*' || true
  fi
elif have rpm && packages=$(rpm --query --all --queryformat '%{NAME} %{EVR}\n') && [[ $packages ]]; then
  section packages; printf '%s\n' "$packages"
  section file-owners
  rpm --query --all --queryformat '[%{=NAME}: %{FILENAMES}\n]' | grep -E ': (/etc|(/usr)?/lib/systemd/system)/' || true
fi

section services; systemctl show --state=running -p Id,MainPID,Type,Transient,TriggeredBy,UnitFileState '*.service'
section listeners; ss -Hlntup
section ephemeral-ports; print_file /proc/sys/net/ipv4/ip_local_port_range
section mounts; findmnt --raw --noheadings -o TARGET,FSTYPE
section swap; swapon --show=NAME --noheadings --raw
section selinux; if have getenforce; then getenforce; fi
print_file_systems
section clock; date +%s.%N
