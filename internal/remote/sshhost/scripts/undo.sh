# Undoes the journal, the latest entry first. Follows purge.sh, which frees disk space.

restore_sysctls() {
  local value
  while (($# > 0)); do
    if read -r value 2>/dev/null <"$1" && [[ $value != "$2" ]]; then printf '%s\n' "$2" >"$1" || true; fi
    shift 2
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
    unit) rm -f -- /etc/systemd/system/*.{wants,requires}/"$value" ;;
    sysctls) restore_sysctls "${entry[@]:1}" ;;
    # A command fails if its change never happened. Verification judges the outcome.
    command) timeout 60 "${entry[@]:1}" >&2 || true ;;
  esac
done
systemctl daemon-reload
systemctl reset-failed -- "${units[@]}" 2>/dev/null || true
rm -rf --one-file-system "$journal_dir"
