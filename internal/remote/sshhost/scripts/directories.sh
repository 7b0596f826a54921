# Prints where directories lead, and what they must not contain. Writes nothing.
# Expects: login, and the directories as arguments.

if (($# > 0)); then
  section directories; realpath -mz -- "$@"
  section new-links
  for path; do
    while [[ $path == /* ]]; do
      if [[ -L $path && -f $state_dir/baseline ]]; then find "$path" -maxdepth 0 -cnewer "$state_dir/baseline" -print0; fi
      path=${path%/*}
    done
  done
  section mount-sources; findmnt --raw --noheadings -o MAJ:MIN,FSROOT,TARGET
  protected=(/boot /etc /home /opt /srv /tmp /usr /var/{cache,lib,log} "$state_dir" "$cache_dir")
  while IFS=: read -r _ _ _ _ _ home shell; do
    if [[ $home == /* && $shell != */nologin && $shell != */false ]]; then protected+=("$home" "$home/.ssh"); fi
  done < <(cat /etc/passwd; getent passwd -- "$login")
  section protected; realpath -mz -- "${protected[@]}"
fi
