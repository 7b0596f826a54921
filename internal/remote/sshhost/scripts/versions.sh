# Prints each file of the journal as it is now. If it is not ours alone, also as it was before and after provisioning.
# Writes nothing. Follows describe.sh.

# The output of a command is limited.
max_content=$((256 << 10)) room=$((2 << 20))

print_content() {
  local size
  [[ -f $1 && ! -L $1 ]] || return 0
  size=$(stat -c %s -- "$1")
  ((size <= max_content && size <= room)) || return 0
  room=$((room - size))
  printf '\0content '
  base64 --wrap=0 <"$1"
}

journal_paths=()
for file in "$journal_dir"/*.entry; do
  if ! read_entry "$file" || [[ ! ${entry[0]} =~ ^(created|replaced|directory)$ ]]; then continue; fi
  number=${file##*/} && number=${number%.entry}
  journal_paths+=("${entry[1]}")
  if [[ ${entry[0]} != replaced && ! -e $results_dir/$number.compare ]]; then
    section "now $number"; print_type "${entry[1]}"
    continue
  fi
  declare -A versions=([now]=${entry[1]} [before]=$journal_dir/$number.backup) descriptions=()
  if [[ -e $results_dir/$number.compare ]]; then versions[after]=$results_dir/$number.after; fi
  for name in "${!versions[@]}"; do descriptions[$name]=$(describe "${versions[$name]}"); done
  for name in "${!versions[@]}"; do
    section "$name $number"; printf %s "${descriptions[$name]}"
    [[ ${descriptions[now]} == "${descriptions[after]-}" ]] || print_content "${versions[$name]}"
  done
done
section journal-births; ((${#journal_paths[@]} == 0)) || printf '%s\0' "${journal_paths[@]}" | print_births
