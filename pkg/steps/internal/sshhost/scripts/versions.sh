# Prints each file of the journal as it is now. If it is not ours alone, also as it was before and after provisioning.
# Follows describe.sh.

# changed_late N PATH stands in for the results that earlier releases did not record. It succeeds if a file has changed
# since a Machine's cloud-config ended. The journal keeps the answer, because the reset deletes the work directory.
changed_late() {
  local ended=$work_dir/cloud-config/ended
  [[ ! -e $journal_dir/$1.late ]] || return 0
  [[ ! -d $results_dir && -f $ended ]] || return 1
  if exists "$2" && [[ -z $(find "$2" -maxdepth 0 -cnewer "$ended") ]]; then return 1; fi
  touch -- "$journal_dir/$1.late" || true
}

journal_paths=()
for file in "$journal_dir"/*.entry; do
  if ! read_entry "$file" || ! is_path_entry "$file" || [[ ${entry[0]} == tree ]]; then continue; fi
  journal_paths+=("${entry[1]}")
  if [[ ${entry[0]} == directory ]] || { [[ ${entry[0]} == created ]] && ! is_shared "${entry[1]}"; }; then
    section "now $number"; print_type "${entry[1]}"
    continue
  fi
  declare -A versions=([now]=${entry[1]} [before]=$journal_dir/$number.backup) descriptions=()
  if [[ -e $results_dir/$number.compare ]]; then
    versions[after]=$results_dir/$number.after
  elif changed_late "$number" "${entry[1]}"; then
    section "after $number"; printf unknown
  fi
  for name in "${!versions[@]}"; do descriptions[$name]=$(describe "${versions[$name]}"); done
  for name in "${!versions[@]}"; do
    section "$name $number"; printf %s "${descriptions[$name]}"
    # Only a merge needs the content, and password hashes are never merged.
    if [[ ${descriptions[after]-${descriptions[now]}} != "${descriptions[now]}" && ${entry[1]} != /etc/shadow- ]]; then
      print_content "${versions[$name]}"
    fi
  done
done
section journal-births; ((${#journal_paths[@]} == 0)) || printf '%s\0' "${journal_paths[@]}" | print_births
