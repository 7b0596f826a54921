#!/usr/bin/env bash
# Times the first make demo of COMMIT, in a new clone with empty caches. test/bench/README.md has the method.
set -euo pipefail
cd "$(dirname "$0")/.."

refuse() { echo "bench-demo: $*" >&2; exit 2; }

hack/preflight.sh
commit=$(git rev-parse --verify --quiet "${COMMIT:-HEAD}^{commit}") || refuse "COMMIT '${COMMIT:-HEAD}' is not in this clone: check the name, or run git fetch --unshallow"
state=${RIG_STATE:-/var/lib/guestcluster-rig}
[ ! -e "$state" ] || refuse "a rig has its state in $state: run make rig-down first"
keep=${KEEP:-}
[ ! -e "$keep" ] || refuse "KEEP '$keep' exists: name a new directory"
dir=$(realpath -m "${keep:-$(mktemp -d /var/tmp/bench-demo.XXXXXX)}")
mkdir -p "$dir"

clean_up() {
  [ ! -d "$state/log" ] || cp -r "$state/log" "$dir/rig-log" || true
  [ ! -x "$dir/rig/rig" ] || "$dir/rig/rig" down >/dev/null
  [ -n "$keep" ] || rm -rf --one-file-system "$dir"
}
trap clean_up EXIT

# ticks prints the machine's processor time: all, and idle.
ticks() { awk '/^cpu / { print $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9, $5 + $6 }' /proc/stat; }

git clone --quiet --no-checkout . "$dir/source"
git -C "$dir/source" checkout --quiet --detach "$commit"
unset MAKEFLAGS MAKELEVEL GOFLAGS CGO_ENABLED GOGC GOMEMLIMIT KUBERNETES_PROGRAMS
export GOCACHE=$dir/go-build GOMODCACHE=$dir/modules RIG_CACHE=$dir/rig

read -r all_before idle_before < <(ticks)
SECONDS=0
make --no-print-directory -C "$dir/source" demo | tee "$dir/output"
seconds=$SECONDS
read -r all idle < <(ticks)

printf '\nThe rig, in minutes and seconds since the start of each command:\n'
grep -E '^(\[[0-9:]+\]|guest:) ' "$RIG_CACHE/demo.log" | cut -c1-100
printf '\nStages:\n'
grep -E '^ *[0-9]+ s  ' "$dir/output"
printf 'bench-demo: %s took %d s on %d processors, which were %d%% idle, and downloaded %d MiB of modules\n' "${commit:0:7}" "$seconds" "$(nproc)" \
  $((100 * (idle - idle_before) / (all - all_before + 1))) "$(du -sm "$GOMODCACHE/cache/download" | cut -f1)"
[ -z "$keep" ] || echo "bench-demo: kept GOCACHE=$GOCACHE GOMODCACHE=$GOMODCACHE RIG_CACHE=$RIG_CACHE"
