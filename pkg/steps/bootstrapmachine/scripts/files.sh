# The module write_files. The functions see the fields of one file.

# The files to sync at the end, with symbolic links resolved.
targets=()

resolve_file() { targets+=("$(realpath -m -- "$path")"); }

# A command usually starts a new unit, so the reset must stop and disable it.
# Mount units are not recorded: if the reset unmounted a disk, its verification would miss the data on that disk.
record_unit() {
  local directories='/etc|/run|/lib|/usr/lib|/usr/local/lib' name=${path##*/}
  [[ $path =~ ^($directories)/systemd/system/[^/*?[]+\.(service|socket|timer|path|target)$ ]] || return 0
  if [[ $name == *@.* ]]; then
    # The reset stops all instances of a template unit, so record it only if the host has neither it nor an
    # instance.
    [[ $(systemctl list-unit-files --no-legend -- "${name/@./@*.}") ]] || add_units "$name"
  elif [[ $(systemctl show --value -p LoadState -- "$name") == not-found ]]; then
    add_units "$name"
  fi
}

# record_keepalived makes the reset stop a keepalived that the cluster configures, which would otherwise keep the
# virtual IP. A unit that is already enabled, as Debian leaves it after the installation, stays enabled.
record_keepalived() {
  [[ $path == /etc/keepalived/* ]] && ! systemctl --quiet is-active keepalived.service || return 0
  if systemctl --quiet is-enabled keepalived.service; then
    add_entry unit keepalived.service enabled
  else
    add_units keepalived.service
  fi
}

# write_file DEFERRED writes in place and through symbolic links, as cloud-init does.
write_file() {
  [[ $defer == "$1" ]] || return 0
  local target=${targets[index]}
  [[ -d ${target%/*}/ ]] || mkdir -p -- "${target%/*}"
  umask 077
  if [[ $append == true ]]; then : >>"$target"; else : >"$target"; fi
  umask 022
  [[ -z $owner ]] || chown -- "$owner" "$target" ||
    fail "write_files: cannot set the owner of $path; users are created after files, so change the owner in a command"
  chmod -- "$mode" "$target"
  printf %s "$content" | base64 --decode >>"$target"
  relabel "$target"
}

relabel() { if have restorecon; then restorecon "$@"; fi; }
