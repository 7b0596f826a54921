# Undoes the journal, the latest entry first. Follows purge.sh, which frees disk space.

restore_sysctls() {
  local value
  while (($# > 0)); do
    if read -r value 2>/dev/null <"$1" && [[ $value != "$2" ]]; then printf '%s\n' "$2" >"$1" || true; fi
    shift 2
  done
}

# permanent_firewall ARG... also reaches the settings of a firewalld that was stopped.
permanent_firewall() {
  if systemctl is-active --quiet firewalld; then timeout 60 firewall-cmd --permanent "$@"; else timeout 60 firewall-offline-cmd "$@"; fi
}

run_command() {
  if [[ ${*:1:3} == 'firewall-cmd --quiet --permanent' ]]; then permanent_firewall --quiet "${@:4}"; else timeout 60 "$@"; fi
}

# restore_zone NAME SAVED restores the files of a firewalld zone, unless the owner has changed
# its settings. Otherwise firewalld's copy would hide updates of the distribution's file.
restore_zone() {
  local name
  # The first line says whether the zone is active.
  [[ $(permanent_firewall "--zone=$1" --list-all | sed 1d) == "$(sed 1d "$2/settings")" ]] || return 0
  for name in "$1".xml{,.old}; do
    if [[ -f $2/$name ]]; then
      cp -aT -- "$2/$name" "/etc/firewalld/zones/$name"
      sync -- "/etc/firewalld/zones/$name"
    else
      rm -f -- "/etc/firewalld/zones/$name"
    fi
  done
}

for ((i = ${#entries[@]} - 1; i >= 0; i--)); do
  read_entry "${entries[i]}" || continue
  value=${entry[1]-}
  backup=${entries[i]%.entry}.backup
  case ${entry[0]} in
    created) if exists "$value" || exists "$value.guestcluster-new"; then rm -f -- "$value" "$value.guestcluster-new"; fi ;;
    replaced)
      exists "$backup" || continue
      rm -f -- "$value.guestcluster-new"
      mkdir -p -- "${value%/*}/"
      mv -fT -- "$backup" "$value"
      [[ -L $value ]] || sync -- "$value"
      ;;
    directory) if [[ -d $value ]]; then rmdir -- "$value" 2>/dev/null || true; fi ;;
    zone) restore_zone "$value" "${entries[i]%.entry}.zone" ;;
    sysctls) restore_sysctls "${entry[@]:1}" ;;
    # A command fails if its change never happened. Verification judges the outcome.
    command) run_command "${entry[@]:1}" >&2 || true ;;
  esac
done
systemctl daemon-reload
systemctl reset-failed -- "${units[@]}" 2>/dev/null || true
remove_trees "$journal_dir"
