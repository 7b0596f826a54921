#!/usr/bin/env bash
# Injects every fault of test/broker, and tests the mutations.
# STAGES="a b" runs only those stages, and the last line sums up.
# Arguments go to one run of go test instead: hack/faults.sh -run X
# shellcheck disable=SC2034 # hack/stages.sh reads tier, and only and except read the lists by name
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source hack/test-env.sh

tier=faults target=faults
stages=(processes traces others)
processes=(TestRealController) traces=(TestFaultsInRandomTraces) calls=(TestFaultAtEveryWrite) events=(TestFaultAtEveryEvent)
others=(TestFaultScenariosOnTheRealServer TestAPIContractOnTheRealServer TestAPIContractInMemory)

# prove COMMAND... runs tests with all fault points.
prove() {
  local code=0
  FAULTS=all FAULTS_TRIED=$results/$stage.tried "$@" -count=1 -parallel "${PARALLEL:-$((2 * $(nproc)))}" -tags integration ./test/broker || code=1
  # What got stuck or died breaks no invariant that a line names.
  [ ! -f "$results/$stage.json" ] ||
    grep -E '"Output":"(.*invariant broken| *--- FAIL|panic:|FAIL.*\[build failed\])' "$results/$stage.json" >"$results/$stage.violations"
  return "$code"
}

stage_processes() { PATIENCE=5m prove only processes; }
stage_traces() { prove only traces; }
stage_others() { PARALLEL=${PARALLEL:-12} prove only others; }
# These two run only if STAGES names them, because calls-N and events-N include their scenarios.
stage_bundles() { prove go_test -run '^TestFaultAt/^(bundle|CustomRun)_'; }
stage_guests() { prove go_test -run '^TestFaultAt/^(crc|hcp)_'; }

# in_parts NAME COUNT adds the stages NAME-1 to NAME-COUNT, which call part_NAME with their number and COUNT.
in_parts() {
  local n
  for ((n = 1; n <= $2; n++)); do
    eval "stage_$1-$n() { part_$1 $n $2; }"
    stages+=("$1-$n")
  done
}
part_calls() { FAULTS_PART=$1/$2 prove only calls; }
part_events() { FAULTS_PART=$1/$2 prove only events; }
part_mutations() {
  local names
  mapfile -t names < <(basename -s .patch -a test/faults/mutations/*.patch | sed -n "$1~$2p")
  hack/mutations.sh "${names[@]}" | tee "$results/$stage.mutations"
}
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
  arguments=("$@") STAGES=selected target=''
  stage_selected() {
    prove go_test "${arguments[@]}" || return
    [[ ${arguments[*]} != */* ]] || grep -qE '"Test":"[^"]*/' "$results/$stage.json" ||
      { echo "test: no subtest matches: write _ for each space in the name of a scenario" >&2; return 1; }
  }
fi
source hack/stages.sh
run_stages "${stages[@]}"
