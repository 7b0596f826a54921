#!/usr/bin/env bash
# The whole proof: test/faults, and the crashes in test/broker of what has kinds
# of its own. The last line sums up. Arguments go to go test, so that a patched
# copy of the tree can run a part of it: hack/faults.sh -run X
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source hack/test-env.sh

log=$(mktemp)
tried=$(mktemp)
trap 'rm -f "$log" "$tried"' EXIT
code=0
prove() { # package, then go test arguments
  local package=$1; shift
  PATIENCE=5m FAULTS=all FAULTS_TRIED=$tried go test -count=1 -vet=off -parallel "${PARALLEL:-10}" -timeout 6h "$@" "$package" 2>&1 | tee -a "$log" || code=1
}
prove ./test/broker -run '(Bundle|CRC|HCP|CustomRun)Crash' "$@"
prove ./test/faults "$@"
# What got stuck or died breaks no invariant that a line names.
violations=$(grep -cE 'invariant broken|^ *--- FAIL|^panic:|^FAIL.*\[build failed\]' "$log")
mutations=$(hack/mutations.sh) || code=1
[ "$code" -eq 0 ] || echo "faults: failed" >&2
awk -v end="$violations violations; $mutations" '
  { crashes += $1; watches += $2; traces += $3; processes += $4 }
  END { printf "%d faults of real processes\nfaults: %d crash points, %d watch points, %d random traces, %s\n", processes, crashes, watches, traces, end }' "$tried"
exit "$code"
