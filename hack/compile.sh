#!/bin/sh
# Runs a command that compiles Go. If the machine has memory to spare, the compiler and the linker
# collect garbage only near a limit. This must not reach the rig's servers, which inherit the environment.
if [ -z "${GOGC:-}${GOMEMLIMIT:-}" ] && [ -r /proc/meminfo ]; then
  # One share for each processor, and three for go, ko and the rig. In MiB.
  share=$(cat /proc/meminfo /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null |
    awk -v shares=$(($(nproc) + 3)) '/^MemTotal:/ { bytes = $2 * 1024 } /^[0-9]+$/ && $1 < bytes { bytes = $1 } END { print int(bytes / shares / 2^20) }')
  # Below 2 GiB, the largest packages could collect all the time.
  [ "$share" -lt 2048 ] || export GOGC=off GOMEMLIMIT=$((share < 3072 ? share : 3072))MiB
fi
exec "$@"
