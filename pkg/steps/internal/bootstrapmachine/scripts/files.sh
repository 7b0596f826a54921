# The module write_files. The functions see the fields of one file.

# The files to sync at the end, with symbolic links resolved.
targets=()

resolve_file() { targets+=("$(realpath -m -- "$path")"); }

# A command usually starts a new unit, so the reset must stop and disable it.
# It leaves mount units alone, because an unmount would hide a disk's data from the verification.
record_unit() {
  local directories='/etc|/run|/lib|/usr/lib|/usr/local/lib' name=${path##*/}
  [[ $path =~ ^($directories)/systemd/system/[^/*?[]+\.(service|socket|timer|path|target)$ ]] || return 0
  if [[ $name == *@.* ]]; then
    # The reset stops every instance, so the owner must have neither the template nor an instance.
    [[ $(systemctl list-unit-files --no-legend -- "${name/@./@*.}") ]] || add_units "$name"
  elif [[ $(systemctl show --value -p LoadState -- "$name") == not-found ]]; then
    add_units "$name"
  fi
}

# A keepalived that the cluster has configured and started would take the virtual IP back after the release.
# Debian enables the unit when its package is installed, and it then stays enabled.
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
