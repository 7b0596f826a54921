# Precedes every change. It has what the scripts that are shared with hosts expect. Expects: work_dir, exclusive.
mkdir -p "$work_dir"

# An earlier call may have outlived its connection.
exec 8>"$work_dir/$exclusive.lock"
flock 8

# A node's files do not outlive its pod.
sync() { :; }

# put_file PATH MODE
put_file() {
  mkdir -p -- "${1%/*}/"
  (umask 077 && exec cat >"$1.guestcluster-new")
  chmod -- "$2" "$1.guestcluster-new"
  mv -fT -- "$1.guestcluster-new" "$1"
}

# place_files copies the template's files from the work directory to their paths.
place_files() {
  local file
  [[ -d $work_dir/files ]] || return 0
  while IFS= read -r -d '' file; do
    if ! put_file "/${file#* }" "${file%% *}" <"$work_dir/files/${file#* }" 2>/dev/null; then
      echo "cannot write /${file#* }, because it is a directory or a mount point, or its parent is no writable directory" >&2
      return 1
    fi
  done < <(find "$work_dir/files" -type f -printf '%m %P\0')
}

# A repeated kubeadm starts with a reset, which empties /var/lib/kubelet and directories of /etc/kubernetes.
kubeadm() {
  command kubeadm "$@" || return
  [[ $1 != reset ]] || place_files
}
