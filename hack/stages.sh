# shellcheck shell=bash
# Sourced by hack/test.sh: runs its stage_NAME functions, selects tests and reports.
# A stage leaves its results in files named $results/$stage.*.
source hack/records.sh

# go_test ARGS... runs go test for the current stage and fails if no test ran. make verify runs go vet.
go_test() {
  "$gotestsum" --format pkgname --format-hide-empty-pkg --jsonfile "$results/$stage.json" -- -vet=off -timeout 90m "$@" || return
  grep -q '"Test":' "$results/$stage.json" || { echo "test: stage $stage ran no test: correct hack/test.sh" >&2; return 1; }
}

# only LIST ARGS... runs the tests that array LIST names, or all if it is empty.
only() {
  local -n names=$1
  local name code=0
  shift
  go_test -run "$(pattern "${names[@]}")" "$@" || return
  for name in "${names[@]}"; do
    grep -qF "\"Test\":\"$name\"" "$results/$stage.json" || no_such_test "$name" || code=1
    [[ $name != */* ]] || echo "${name%%/*}" >>"$results/partial"
  done
  return "$code"
}

# except LIST ARGS... runs all tests but those that array LIST names.
except() {
  local -n names=$1
  local name
  shift
  for name in "${names[@]}"; do
    grep -q " $name\$" "$results/declared" || no_such_test "$name" || return
  done
  go_test -skip "$(pattern "${names[@]}")" "$@"
}

no_such_test() {
  echo "test: $1 matches no test: correct the list in hack/test.sh" >&2
  return 1
}

# pattern NAMES... prints a value for -run or -skip that matches exactly those tests.
pattern() {
  [ $# -eq 0 ] || printf '%s\n' "$@" | sed 's/[][().*+?|^$\\{}]/\\&/g; s|/|$/^|g; s/.*/^&$/' | paste -sd'|'
}

# declared_tests prints "FOLDER TEST" for every top-level test in the sources.
declared_tests() {
  grep -rE --include='*_test.go' --exclude-dir=testdata '^func Test\w*\(\w+ \*testing\.T\)' -- * |
    sed -E 's|/[^/]*:func (\w+).*| \1|' | sort -u
}

# finished_tests prints "RESULT SECONDS FOLDER TEST" for every test and subtest that the current stage ran.
finished_tests() {
  [ ! -f "$results/$stage.json" ] ||
    sed -nE 's#.*"Action":"(pass|fail|skip)","Package":"opdev.io/guestcluster/([^"]*)","Test":"(.*)","Elapsed":([0-9.]+).*#\1 \4 \2 \3#p' "$results/$stage.json"
}

# left_out prints the tests that did not run; whole packages only as a count.
left_out() {
  awk 'FILENAME == ARGV[1] { entered[$3]; ran[$3, $4]; next }
    !($1 in entered) { sub(/^test\/rig\/.*/, "test/rig/...", $1); whole[$1]++; next }
    !(($1, $2) in ran) { some[$1] = some[$1] " " $2 }
    END {
      for (p in whole) print p ": all tests (" whole[p] ")"
      for (p in some) print p ":" some[p]
    }' "$results/finished" "$results/declared" | sort
  [ ! -f "$results/partial" ] || echo "other subtests of: $(sort -u "$results/partial" | xargs)"
}

all_stages() { compgen -A function stage_ | sed 's/^stage_//'; }

print_time() { printf '%-12s %3dm%02ds  %s\n' "$1" $(($2 / 60)) $(($2 % 60)) "$3"; }

count_tests() { awk '{ n[$1]++ } END { printf "%d passed, %d failed, %d skipped\n", n["pass"], n["fail"], n["skip"] }' "$@"; }

report() { # the selected stages
  local stage
  cat "$results"/*.tests >"$results/finished"
  echo "== slowest tests"
  LC_ALL=C sort -k2,2nr "$results/finished" | awk 'NR <= 10 { printf "%6.1fs  %s %s\n", $2, $3, $4 }'
  if [ -z "${STAGES:-}" ] && [ "$tier" != faults ]; then
    echo "== left out (DEVELOPMENT.md lists the targets that run them)"
    all_stages | grep -vxFf <(printf '%s\n' "$@") | xargs -r echo stages:
    left_out
  fi
  echo "== stages"
  for stage; do cat "$results/$stage.line"; done
  print_time total "$SECONDS" ""
}

# cpu_ticks prints how long the machine's CPUs have been idle, and the sum of all their times.
cpu_ticks() { awk '{ for (i = 2; i <= 9; i++) all += $i; printf "%.0f %.0f\n", $5 + $6, all; exit }' /proc/stat; }

# run_stage runs the current stage and writes its line of the report.
run_stage() {
  local began=$SECONDS outcome=ok code=0 before after
  read -ra before < <(cpu_ticks)
  "stage_$stage" || outcome=FAILED code=1
  read -ra after < <(cpu_ticks)
  printf -v outcome '%3d%% idle  %s' $((100 * (after[0] - before[0]) / (after[1] - before[1] + 1))) "$outcome"
  finished_tests >"$results/$stage.tests"
  [ ! -s "$results/$stage.tests" ] || outcome+=": $(count_tests "$results/$stage.tests")"
  print_time "$stage" $((SECONDS - began)) "$outcome" >"$results/$stage.line"
  return "$code"
}

# run_beside OTHER runs the current stage and another at once, and adds those that fail to failed.
# This is a pipeline because a background job would ignore Ctrl-C.
run_beside() {
  stage=$1 run_stage >"$results/$1.log" 2>&1 | run_stage
  local codes=("${PIPESTATUS[@]}")
  [ "${codes[1]}" -eq 0 ] || failed+=" $stage"
  [ "${codes[0]}" -eq 0 ] || failed+=" $1"
  echo "== $1, beside $stage"
  cat "$results/$1.log" "$results/$1.line"
}

# run_stages ALL... runs the stages that STAGES names, or else all. Every tier but the default one resumes.
# The whole default tier runs stage $beside_NAME together with stage NAME.
# The caller's function last_lines sums up.
run_stages() {
  local stage other selected=("$@") failed='' code=0
  [ -z "${STAGES:-}" ] || read -ra selected <<<"$STAGES"
  for stage in "${selected[@]:-}"; do
    declare -F "stage_$stage" >/dev/null || { echo "test: unknown stage '$stage': choose from $(all_stages | xargs)" >&2; return 2; }
  done
  results=$(mktemp -d)
  trap 'rm -rf "$results"' EXIT
  records=
  [ "$tier" = default ] || open_records "${selected[@]}" || return
  gotestsum=$(go tool -modfile=hack/tools.mod -n gotestsum) || return
  declared_tests >"$results/declared"
  for stage in "${selected[@]}"; do
    [ -n "${STAGES:-}" ] || [ ! -f "$results/$stage.line" ] || continue
    echo "== $stage"
    other=beside_$stage
    if [ -n "$records" ]; then
      resume run_stage || failed+=" $stage"
    elif [[ $tier == default && -z ${STAGES:-} && -n ${!other:-} ]]; then
      run_beside "${!other}"
    else
      run_stage || failed+=" $stage"
    fi
    cat "$results/$stage.line"
  done
  report "${selected[@]}"
  [ -z "$records" ] || report_tree "$@" || [ -n "${STAGES:-}" ] || code=1
  last_lines
  [ -z "$failed" ] || { echo "test: failed in:$failed" >&2; return 1; }
  return "$code"
}
