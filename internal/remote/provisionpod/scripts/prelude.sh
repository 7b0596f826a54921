# Precedes every change. It has what the scripts that are shared with hosts expect. Expects: work_dir, exclusive.
mkdir -p "$work_dir"

# An earlier call may have outlived its connection.
exec 8>"$work_dir/$exclusive.lock"
flock 8

# A node's files do not outlive its pod.
sync() { :; }

# put_file PATH MODE
put_file() {
  mkdir -p -- "${1%/*}"
  (umask 077 && exec cat >"$1.guestcluster-new")
  chmod -- "$2" "$1.guestcluster-new"
  mv -fT -- "$1.guestcluster-new" "$1"
}
