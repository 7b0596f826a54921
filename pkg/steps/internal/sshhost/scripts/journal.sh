# Changes that a reset can undo. Each is on disk in the journal before it begins.
# An entry is a numbered file of NUL-terminated fields: a kind, its values, ".end".

# journal FUNCTION ARG... lets FUNCTION add entries, and syncs them together.
journal() (
  exec 7<"$journal_dir"
  flock 7
  local -A recorded=()
  local file entry count=10000 written=()
  for file in "$journal_dir"/*.entry; do
    count=$((count + 1))
    if read_entry "$file"; then recorded[${entry[*]@Q}]=1; fi
  done
  "$@"
  ((${#written[@]} == 0)) || sync -- "${written[@]}" "$journal_dir"
)

is_recorded() {
  local fields=("$@")
  [[ ${recorded[${fields[*]@Q}]-} ]]
}

add_entry() {
  if is_recorded "$@"; then return; fi
  local fields=("$@")
  printf '%s\0' "$@" .end >"$journal_dir/$count.entry"
  recorded[${fields[*]@Q}]=1
  written+=("$journal_dir/$count.entry")
  count=$((count + 1))
}

add_directory() {
  [[ $1/ == /* ]] || { echo "$1 is not an absolute path" >&2; exit 1; }
  if [[ -d $1/ ]]; then return; fi
  add_directory "${1%/*}"
  add_entry directory "$1"
}

add_files() {
  local path backup
  for path; do
    add_directory "${path%/*}"
    if is_recorded created "$path" || is_recorded replaced "$path"; then continue; fi
    if ! exists "$path"; then
      add_entry created "$path"
      continue
    fi
    [[ -f $path || -L $path ]] || { echo "$path exists and is not a file" >&2; exit 1; }
    backup=$journal_dir/$count.backup
    cp -aT --remove-destination -- "$path" "$backup"
    [[ -L $backup ]] || sync -- "$backup"
    add_entry replaced "$path"
  done
}

add_sysctls() {
  local file value values=()
  for file; do
    if read -r value 2>/dev/null <"$file"; then values+=("$file" "$value"); fi
  done
  add_entry sysctls "${values[@]}"
}

add_units() {
  local name
  for name; do
    [[ $name == *.* ]] || name+=.service
    add_entry unit "$name"
  done
}

# add_zone NAME saves the permanent settings of a firewalld zone, and its files.
add_zone() {
  if is_recorded zone "$1"; then return; fi
  local file saved=$journal_dir/$count.zone
  rm -rf "$saved"
  mkdir "$saved"
  firewall-cmd --permanent "--zone=$1" --list-all >"$saved/settings"
  for file in "/etc/firewalld/zones/$1".xml{,.old}; do
    if [[ -f $file ]]; then cp -aL -- "$file" "$saved"; fi
  done
  sync -- "$saved"/* "$saved"
  add_entry zone "$1"
}

# track PATH... precedes the creation or modification of files, and creates their parents.
track() {
  local path
  journal add_files "$@"
  for path; do [[ -d ${path%/*}/ ]] || mkdir -p -- "${path%/*}"; done
}

# put_file PATH MODE replaces a file with the standard input, atomically.
put_file() {
  track "$1"
  (umask 077 && exec cat >"$1.guestcluster-new")
  chmod -- "$2" "$1.guestcluster-new"
  mv -fT -- "$1.guestcluster-new" "$1"
  if have restorecon; then restorecon "$1"; fi
}

# forget_results begins a part of provisioning that record_results ends.
forget_results() { remove_trees "$results_dir"; }

# record_results saves what provisioning has made of the journal's files, so that a reset can tell later changes.
# An entry's N.parent is its resolved directory. N.compare marks a file that is not ours alone, and N.after is its copy.
record_results() {
  [[ ! -d $results_dir ]] || return 0
  local file entry number saved new=$results_dir.new
  local -A parents=()
  remove_trees "$new" && mkdir -- "$new" || return
  for file in "$journal_dir"/*.entry; do
    if ! read_entry "$file" || ! is_path_entry "$file"; then continue; fi
    saved=$new/$number
    : "${parents[${entry[1]%/*}/]:=$(realpath -m -- "${entry[1]%/*}/")}"
    printf %s "${parents[${entry[1]%/*}/]}" >"$saved.parent" || return
    if [[ ${entry[0]} == replaced ]] || { [[ ${entry[0]} == created ]] && is_shared "${entry[1]}"; }; then
      : >"$saved.compare" || return
      if [[ -f ${entry[1]} || -L ${entry[1]} ]]; then cp -aT -- "${entry[1]}" "$saved.after" || return; fi
    fi
  done
  mapfile -d '' entry < <(find "$new" ! -type l -print0)
  sync -- "${entry[@]}" && mv -T -- "$new" "$results_dir" && sync -- "$journal_dir"
}

# own_dir PATH creates a directory that a reset deletes with its content.
own_dir() {
  if exists "$1"; then return; fi
  journal add_directory "${1%/*}"
  journal add_entry tree "$1"
  mkdir -p -- "$1"
}

# on_reset COMMAND ARG... records a command for the reset, which may run it twice.
on_reset() { journal add_entry command "$@"; }

# enable_unit NAME... enables units that Guestcluster installed.
enable_unit() {
  journal add_units "$@"
  systemctl enable --quiet -- "$@"
}

# set_sysctl KEY VALUE lasts until the next boot.
set_sysctl() {
  local file=/proc/sys/${1//.//}
  if [[ $(<"$file") == "$2" ]]; then return; fi
  journal add_sysctls "$file"
  printf '%s\n' "$2" >"$file"
}

load_module() {
  if [[ -d /sys/module/$1 ]] || grep -qwF -- "$1" /proc/filesystems; then return; fi
  if [[ $1 == br_netfilter && -d /proc/sys/net/bridge ]]; then return; fi
  # modprobe -r would also unload bridge, which deletes the owner's bridges.
  on_reset rmmod -- "$1"
  modprobe -- "$1"
}

# disable_swap keeps swap off across reboots with a condition on each swap unit.
disable_swap() {
  local devices device priority name active drop_in
  devices=$(swapon --show=NAME,PRIO --noheadings --raw)
  [[ $devices ]] || return 0
  while read -r device priority; do
    [[ $priority != -* ]] || priority= # the kernel assigns negative ones
    on_reset swapon ${priority:+"--priority=$priority"} -- "$(printf %b "$device")"
  done <<<"$devices"
  systemctl list-units --type=swap --all --plain --no-legend | while read -r name _ active _; do
    [[ $active == active ]] || continue
    on_reset systemctl start -- "$name"
    drop_in=/etc/systemd/system/$name.d/guestcluster.conf
    printf '[Unit]\nConditionPathExists=!%s\n' "$drop_in" | put_file "$drop_in" 644
  done
  systemctl daemon-reload
  swapoff -a
}

selinux_permissive() {
  have getenforce && [[ $(getenforce) == Enforcing ]] || return 0
  on_reset setenforce 1
  if [[ -f /etc/selinux/config ]]; then
    track /etc/selinux/config
    sed -i 's/^SELINUX=enforcing/SELINUX=permissive/' /etc/selinux/config
  fi
  setenforce 0
}

# firewalld_add ZONE KIND VALUE avoids a reload, which drops the owner's runtime rules.
firewalld_add() {
  have firewall-cmd && systemctl is-active --quiet firewalld || return 0
  local scope firewall said setting=$2${3:+=$3}
  for scope in --permanent ''; do
    firewall=(firewall-cmd --quiet ${scope:+"$scope"} ${1:+"--zone=$1"})
    if "${firewall[@]}" "--query-$setting"; then continue; fi
    [[ -z $scope ]] || journal add_zone "${1:-$(firewall-cmd --get-default-zone)}"
    on_reset "${firewall[@]}" "--remove-$setting"
    # With --quiet, firewall-cmd gives no reason for a failure.
    said=$(firewall-cmd "${firewall[@]:2}" "--add-$setting" 2>&1) && continue
    [[ $2 != source ]] || said+="; see firewall-cmd --get-active-zones, because a source can be in only one zone"
    echo "firewalld cannot add the $2 ${3-} to its zone ${1:-$(firewall-cmd --get-default-zone)}: $said" >&2
    exit 1
  done
}
