#!/usr/bin/env bash
# The whole proof: test/faults, the crashes in test/broker of what has kinds of its
# own, and the mutations. It resumes as make test-all does, and the last line sums up.
# Arguments go to one run of go test instead: hack/faults.sh -run X
# shellcheck disable=SC2034 # hack/stages.sh reads tier, and only and except read the lists by name
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source hack/test-env.sh

tier=faults
stages=(bundles guests processes traces others)
bundles=(TestBundleCrashBetweenAnyTwoWrites TestCustomRunCrashes)
guests=(TestCRCCrashBetweenAnyTwoWrites TestHCPCrashBetweenAnyTwoWrites)
processes=(TestRealController) traces=(TestRandomTraces) calls=(TestEveryCallFails) events=(TestEveryEventIsLate)
not_others=("${processes[@]}" "${traces[@]}" "${calls[@]}" "${events[@]}")

# prove COMMAND... runs tests with all fault points.
prove() {
  local code=0
  PATIENCE=5m FAULTS=all FAULTS_TRIED=$results/$stage.tried "$@" -count=1 -parallel "${PARALLEL:-10}" || code=1
  # What got stuck or died breaks no invariant that a line names.
  grep -E '"Output":"(.*invariant broken| *--- FAIL|panic:|FAIL.*\[build failed\])' "$results/$stage.json" >"$results/$stage.violations"
  return "$code"
}

stage_bundles() { prove only bundles ./test/broker; }
stage_guests() { prove only guests ./test/broker; }
stage_processes() { prove only processes ./test/faults; }
stage_traces() { prove only traces ./test/faults; }
stage_others() { prove except not_others ./test/faults; }

# in_parts NAME COUNT adds the stages NAME-1 to NAME-COUNT, which call part_NAME with their number and COUNT.
in_parts() {
  local n
  for ((n = 1; n <= $2; n++)); do
    eval "stage_$1-$n() { part_$1 $n $2; }"
    stages+=("$1-$n")
  done
}
part_calls() { FAULTS_PART=$1/$2 prove only calls ./test/faults; }
part_events() { FAULTS_PART=$1/$2 prove only events ./test/faults; }
part_mutations() {
  local names
  mapfile -t names < <(basename -s .patch -a test/faults/mutations/*.patch | sed -n "$1~$2p")
  hack/mutations.sh "${names[@]}" | tee "$results/$stage.mutations"
}
# A part should take at most 20 minutes on two cores.
in_parts calls 7
in_parts events 3
in_parts mutations 2

last_lines() {
  awk 'FILENAME ~ /\.tried$/ { crashes += $1; watches += $2; traces += $3; processes += $4 }
    FILENAME ~ /\.violations$/ { violations++ }
    FILENAME ~ /\.mutations$/ { split($NF, count, "/"); caught += count[1]; mutations += count[2] }
    END {
      printf "%d faults of real processes\n", processes
      printf "faults: %d crash points, %d watch points, %d random traces, %d violations; ", crashes, watches, traces, violations
      printf "mutations caught %d/%d\n", caught, mutations
    }' "$results"/*.[tvm]*
}

if [ $# -gt 0 ]; then
  arguments=("$@") STAGES=selected
  stage_selected() { prove go_test ./test/faults ./test/broker "${arguments[@]}"; }
fi
source hack/stages.sh
run_stages "${stages[@]}"
