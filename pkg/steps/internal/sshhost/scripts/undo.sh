# Undoes the journal, the latest entry first. Follows purge.sh, which frees disk space. Expects: originals_dir,
# and for the entry N of a file or directory: action_N, pending_N, and what its action needs of seen_N, content_N and attributes_N.
# If keep_journal is set, the entries stay for a later attempt.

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

# replace_file SOURCE PATH is atomic also between file systems. Half a file would count as the owner's change.
replace_file() {
  local new=$2.guestcluster-new
  cp -aT --remove-destination -- "$1" "$new" || { rm -f -- "$new"; exit 1; }
  [[ -L $new ]] || sync -- "$new"
  mv -fT -- "$new" "$2"
  sync -- "${2%/*}/"
}

# undo_file N PATH does what was decided for an entry, unless the file has changed since it was listed.
undo_file() {
  local action=action_$1 seen=seen_$1 content=content_$1 attributes=attributes_$1
  local backup=$journal_dir/$1.backup merged=$journal_dir/$1.merged new=$2.guestcluster-new
  [[ -z ${!seen-} || $(describe "$2") == "${!seen}" ]] || exit "$exit_stale"
  case ${!action-} in
    delete) if exists "$2" || exists "$new"; then rm -f -- "$2" "$new"; fi ;;
    rmdir) if [[ -d $2 ]]; then rmdir -- "$2" 2>/dev/null || pending[$1]=1; fi ;;
    restore)
      exists "$backup" || return 0
      mkdir -p -- "${2%/*}/"
      replace_file "$backup" "$2"
      rm -f -- "$backup"
      ;;
    rewrite)
      # The copy has the file's ACL and SELinux label. It is filled where no other user can replace it.
      cp -aT --remove-destination -- "$2" "$merged"
      [[ ! -L $merged ]] || exit "$exit_stale"
      printf %s "${!content}" >"$merged"
      chown -- "${!attributes#*:}" "$merged"
      chmod -- "${!attributes%%:*}" "$merged"
      replace_file "$merged" "$2"
      # Another attempt would miss our lines, and report the file.
      [[ ${pending[$1]-} ]] || rm -f -- "$journal_dir/$1.entry"
      ;;
  esac
  # The journal ends with the claim, and the backup may be the only copy of the owner's file.
  if [[ ${pending[$1]-} ]] && exists "$backup" && ! exists "$originals_dir$2"; then
    mkdir -p -- "$originals_dir${2%/*}"
    ln -PT -- "$backup" "$originals_dir$2"
  fi
}

# rebuild_trust updates the trust store after the file of a CA was deleted. On Debian it first deletes the dangling links,
# because update-ca-certificates keeps them, and would then create no hash link for a later CA of the same name.
rebuild_trust() {
  if have update-ca-trust; then
    update-ca-trust extract
  elif have update-ca-certificates; then
    find /etc/ssl/certs/ -maxdepth 1 -xtype l \
      \( -lname '*/share/ca-certificates/*' -o -name '????????.[0-9]' ! -lname '*/*' \) -delete
    update-ca-certificates
  fi
}

declare -A pending=()
added_ca=false
for ((i = ${#entries[@]} - 1; i >= 0; i--)); do
  read_entry "${entries[i]}" || continue
  value=${entry[1]-}
  if is_path_entry "${entries[i]}" && [[ $number =~ ^[0-9]+$ ]]; then
    name=pending_$number
    pending[$number]=${!name-}
    undo_file "$number" "$value"
    case $value in */share/ca-certificates/* | */pki/ca-trust[-/]source/* | /etc/pki/trust/*) added_ca=true ;; esac
  fi
  case ${entry[0]} in
    zone) restore_zone "$value" "${entries[i]%.entry}.zone" ;;
    sysctls) restore_sysctls "${entry[@]:1}" ;;
    # A command fails if its change never happened. Verification judges the outcome.
    command) run_command "${entry[@]:1}" >&2 || true ;;
  esac
done
[[ $added_ca == false ]] || rebuild_trust >&2
systemctl daemon-reload
systemctl reset-failed -- "${units[@]}" 2>/dev/null || true

[[ -z ${keep_journal-} ]] || exit 0

# A pending entry stays for the next attempt, which reports it again or finishes it.
finished=()
for file in "$journal_dir"/* "$results_dir"/*; do
  number=${file##*/}
  [[ $file == "$results_dir" || ${pending[${number%%.*}]-} ]] || finished+=("$file")
done
remove_trees "${finished[@]}"
