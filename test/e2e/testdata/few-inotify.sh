# shellcheck shell=bash
# As BASH_ENV, this shows a container a low limit. The machine's sysctl does not change.
if [[ ! -e /inotify-limit ]]; then
  echo 8 >/inotify-limit
  mount --bind /inotify-limit /proc/sys/fs/inotify/max_user_instances
fi
