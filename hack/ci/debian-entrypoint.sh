#!/usr/bin/env bash
# Runs in the container of in-debian.sh, in an empty directory: debian-entrypoint.sh CGROUP SOURCE LOGS TARGETS...
set -euo pipefail
[ $# -gt 3 ] || { echo "usage: make in-debian TARGETS=..." >&2; exit 2; }
cgroup=$1 source=$2 logs=$3
shift 3

# With cgroup v2, the rig can enable controllers only in a cgroup that has no processes.
if [ -f "$cgroup/cgroup.controllers" ]; then
  mkdir -p "$cgroup/init"
  mapfile -t processes <"$cgroup/cgroup.procs"
  for process in "${processes[@]}"; do echo "$process" >>"$cgroup/init/cgroup.procs"; done
fi

# git refuses a repository of another user, and root must leave no files in the user's checkout.
cp -R "$source/." .
status=0
# A limit of 0 is none.
timeout --kill-after=1m "${TIME_LIMIT:-0}" make --no-print-directory "$@" || status=$?
state=${RIG_STATE:-/var/lib/guestcluster-rig}
if [ "$status" != 0 ] && [ -d "$state/log" ]; then
  { cp -R "$state/log/." "$logs" && chown -R --reference="$logs" "$logs"; } || echo "in-debian: cannot save the rig's logs" >&2
fi
exit "$status"
