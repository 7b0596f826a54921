# free_inotify COUNT prints how many of COUNT instances can be opened. All of a machine's root processes share
# one limit, and a pod cannot see the others. Where it cannot try, it goes by the limit alone.
free_inotify() {
  local limit call
  limit=$(</proc/sys/fs/inotify/max_user_instances)
  limit=$((limit < $1 ? limit : $1))
  case $HOSTTYPE in # the number of inotify_init1
  x86_64) call=294 ;;
  aarch64) call=26 ;;
  esac
  # shellcheck disable=SC2016
  [[ ${call-} ]] && perl -e '$n = 0; $n++ while $n < $ARGV[1] && syscall($ARGV[0] + 0, 0) >= 0; print $n' "$call" "$limit" 2>/dev/null || echo "$limit"
}

# inotify_need COUNT takes the need with cgroup v2, where containerd opens an instance for each container.
inotify_need() {
  if [[ -f /sys/fs/cgroup/cgroup.controllers ]]; then echo "$1"; else echo $(($1 / 2)); fi
}

# check_inotify COUNT prints the problem and fails if fewer are free. Another node may be trying at the same moment.
check_inotify() {
  local free pause
  for pause in 0 "0.$((RANDOM % 9 + 1))" "0.$((RANDOM % 9 + 1))"; do
    sleep "$pause"
    free=$(free_inotify "$1")
    ((free < $1)) || return 0
  done
  echo "too few inotify instances: $free are free and $1 are needed; raise the sysctl fs.inotify.max_user_instances" \
    "of the management node from $(</proc/sys/fs/inotify/max_user_instances) to 1024 or more"
  return 1
}
