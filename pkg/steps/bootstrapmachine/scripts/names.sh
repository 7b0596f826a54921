# Lets the reset undo what a cloud-config does to /etc/hosts and to the hostname. The owner may edit
# them during a claim, so they are saved before and after the cloud-config, and only that difference is undone.

etc=/etc
kernel_hostname=/proc/sys/kernel/hostname
names_dir=$journal_dir/names
# machine-info has the pretty hostname.
name_files=(hosts hostname machine-info)

# save_names NAME copies the files, and the kernel's hostname, to a folder that is either complete or absent.
save_names() {
  local file new=$names_dir/$1.new
  rm -rf -- "$new" && mkdir -p -- "$new" || return
  for file in "${name_files[@]}"; do
    [[ ! -f $etc/$file ]] || cp -aT -- "$(realpath -- "$etc/$file")" "$new/$file" || return
  done
  cat "$kernel_hostname" >"$new/kernel" && sync -- "$new"/* "$new" && mv -T -- "$new" "$names_dir/$1" && sync -- "$names_dir"
}

# record_names precedes the first command. A symbolic link is restored whole, as is its target.
record_names() {
  local file linked=()
  for file in "${name_files[@]}"; do
    if [[ -L $etc/$file ]]; then linked+=("$etc/$file" "$(realpath -m -- "$etc/$file")"); fi
  done
  save_names before
  on_reset bash -c "$(declare -p etc kernel_hostname names_dir name_files; declare -f same_file merge_lines restore_file restore_names); restore_names"
  journal add_files "${linked[@]}"
}

# record_final_names follows the last command. After a power cut, the next attempt calls it.
record_final_names() { [[ ! -d $names_dir/before || -d $names_dir/after ]] || save_names after || true; }

# is_name_file PATH succeeds for a file that record_names covers.
is_name_file() { [[ ${1%/*} == "$etc" && " ${name_files[*]} " == *" ${1##*/} "* ]]; }

# The remaining functions run during the reset, possibly twice.

# same_file A B compares content, mode and owner. Two absent files are the same.
same_file() {
  [[ $(stat -L -c %a:%u:%g -- "$1" && sha256sum <"$1") == "$(stat -L -c %a:%u:%g -- "$2" && sha256sum <"$2")" ]]
} 2>/dev/null

# merge_lines FILE prints the current lines without those that the cloud-config added, then those that
# it removed. A removed line stays out if the owner has since given its setting another value.
# shellcheck disable=SC2295 # value is a pattern
merge_lines() {
  local line lines value
  local -A before=() after=() kept=()
  case $1 in
    hostname) value='*' ;;
    machine-info) value='=*' ;;
    *) value= ;;
  esac
  mapfile -t lines < <(cat "$names_dir/after/$1" 2>/dev/null)
  for line in "${lines[@]}"; do after[.$line]=1; done
  mapfile -t lines < <(cat "$names_dir/before/$1" 2>/dev/null)
  for line in "${lines[@]}"; do before[.$line]=1; done
  while IFS= read -r line || [[ $line ]]; do
    [[ ${before[.$line]-} || -z ${after[.$line]-} ]] || continue
    printf '%s\n' "$line"
    kept[.${line%%$value}]=1
  done < <(cat "$etc/$1" 2>/dev/null)
  for line in "${lines[@]}"; do
    [[ ${after[.$line]-} || ${kept[.${line%%$value}]-} ]] || printf '%s\n' "$line"
  done
}

# restore_file FILE returns to the first copy if the commands were cut off before the second.
restore_file() {
  local file=$etc/$1 before=$names_dir/before/$1 after=$names_dir/after/$1 new=$etc/$1.guestcluster-new
  if same_file "$before" "$file" || { [[ -d $names_dir/after ]] && same_file "$before" "$after"; }; then return; fi
  if [[ -d $names_dir/after ]] && ! same_file "$after" "$file"; then
    { cp -aT -- "$before" "$new" || cp -aT -- "$(realpath -- "$file")" "$new"; } 2>/dev/null
    merge_lines "$1" >"$new" || return
  elif [[ -e $before ]]; then
    cp -aT -- "$before" "$new" || return
  else
    rm -f -- "$file"
    return
  fi
  sync -- "$new"
  # A bind mount cannot be replaced, and a link stays one.
  if [[ -L $file ]] || ! mv -fT -- "$new" "$file"; then cp --preserve=mode,ownership -T -- "$new" "$(realpath -m -- "$file")"; fi
  rm -f -- "$new"
  if type -P restorecon >/dev/null; then restorecon "$file"; fi
}

restore_names() {
  local file name before=$names_dir/before after=$names_dir/after
  [[ -d $before ]] || return 0
  for file in "${name_files[@]}"; do restore_file "$file"; done
  name=$(<"$kernel_hostname")
  # After a reboot the kernel has the name from /etc/hostname.
  if [[ ! -d $after || $name == "$(<"$after/kernel")" ]] || { ! same_file {"$before","$after"}/hostname && grep -qsxF -- "$name" "$after/hostname"; }; then
    # /proc/sys is read-only in a system container.
    [[ $name == "$(<"$before/kernel")" ]] || cat "$before/kernel" 2>/dev/null >"$kernel_hostname" || hostname --file "$before/kernel"
  fi
  # It remembers the names until it is idle.
  systemctl try-restart systemd-hostnamed.service 2>/dev/null || true
}
