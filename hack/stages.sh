# shellcheck shell=bash
# shellcheck disable=SC2154 # The caller sets tier and target.
# Sourced by hack/test.sh and hack/faults.sh: runs their stages, selects tests and reports. Stage NAME has these functions:
#   prepare_NAME  optional: installs or deploys what the stage needs
#   stage_NAME    runs the tests, and leaves its results in files named $results/$stage.*
# The caller sets tier, and sets target to the make target that runs the tier.

# The caller may set the time limits of its stages, in minutes. A test program that runs longer fails with the stacks
# of its goroutines.
declare -A minutes

# go_test ARGS... runs go test for the current stage and fails if no test ran. make verify runs go vet.
# A second go_test of one stage sets half, to keep its results apart.
go_test() {
  [ "$tier" != release ] || set -- -failfast "$@"
  "$gotestsum" --format pkgname --format-hide-empty-pkg --jsonfile "$results/$stage${half:-}.json" -- \
    -vet=off -timeout "${minutes[$stage]:-90}m" "$@" || return
  grep -q '"Test":' "$results/$stage${half:-}.json" || { echo "test: stage $stage ran no test: correct hack/test.sh" >&2; return 1; }
}

# only LIST ARGS... runs the tests that array LIST names, or all if it is empty.
only() {
  local -n names=$1
  shift
  go_test -run "$(pattern "${names[@]}")" "$@" && have_run "${names[@]}"
}

# except LIST ARGS... runs all tests but those that array LIST names.
except() {
  local -n names=$1
  shift
  are_declared "${names[@]}" && go_test -skip "$(pattern "${names[@]}")" "$@"
}

have_run() {
  local name code=0
  for name; do
    grep -qF "\"Test\":\"$name\"" "$results/$stage.json" || no_such_test "$name" || code=1
    [[ $name != */* ]] || echo "${name%%/*}" >>"$results/partial"
  done
  return "$code"
}

are_declared() {
  local name
  for name; do
    grep -qE "$(pattern "${name%%/*}")" <(cut -d' ' -f2 "$results/declared") || no_such_test "$name" || return
  done
}

# instead_of_tests COMMAND calls the function of the current stage, with the command in place of go_test.
# shellcheck disable=SC2317 # the stage calls these functions
instead_of_tests() (
  replacement=$1
  go_test() { "$replacement" "$@"; }
  have_run() { :; }
  are_declared() { :; }
  "stage_$stage"
)

no_such_test() {
  echo "test: $1 matches no test: correct the list in hack/test.sh" >&2
  return 1
}

# pattern NAMES... prints a value for -run or -skip that matches exactly those tests. In the list of except, NAME* is a prefix.
pattern() {
  [ $# -eq 0 ] || printf '%s\n' "$@" | sed 's/[][().*+?|^$\\{}]/\\&/g; s|/|$/^|g; s/.*/^&$/; s/\\\*\$$//' | paste -sd'|'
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
  if [ -z "${STAGES:-}" ] && [[ $tier == default || $tier == all ]]; then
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

prepare() { ! declare -F "prepare_$stage" >/dev/null || "prepare_$stage"; }

# run_stage runs the current stage and writes its line of the report.
run_stage() {
  local began=$SECONDS outcome=ok code=0 before after
  read -ra before < <(cpu_ticks)
  prepare && "stage_$stage" || outcome=FAILED code=1
  read -ra after < <(cpu_ticks)
  printf -v outcome '%3d%% idle  %s' $((100 * (after[0] - before[0]) / (after[1] - before[1] + 1))) "$outcome"
  finished_tests >"$results/$stage.tests"
  # A compile error, a crash or a timeout reports no failed test, so the stage itself counts as one.
  if [ "$code" -ne 0 ] && ! grep -q '^fail ' "$results/$stage.tests"; then
    echo "fail 0 stage $stage" >>"$results/$stage.tests"
  fi
  [ ! -s "$results/$stage.tests" ] || outcome+=": $(count_tests "$results/$stage.tests")"
  print_time "$stage" $((SECONDS - began)) "$outcome" >"$results/$stage.line"
  return "$code"
}

# show STAGES... prints a line for each call of go test: the stage, the folder and the arguments, separated by tabs.
show() {
  local stage
  [ "$SHOW" != inputs ] || { echo "test: every stage always runs, so none lists its inputs" >&2; return 0; }
  [ "$SHOW" = tests ] || { echo "test: SHOW is '$SHOW': use SHOW=tests" >&2; return 2; }
  for stage; do
    grep -qE '\b(go_test|only|except)\b' <(declare -f "stage_$stage") || continue
    instead_of_tests print_arguments || return
  done
}

print_arguments() (IFS=$'\t' && echo "$stage$IFS$PWD$IFS$*")

# finish also runs after an interrupt.
finish() {
  local remaining=("${failed[@]}" "${pending[@]}")
  rm -rf "$results"
  if [ ${#remaining[@]} -gt 0 ] && [ -n "$target" ]; then
    echo "test: to run the stages that have not passed: make $target STAGES=\"${remaining[*]}\"" >&2
  fi
}

# run_stages ALL... runs the stages that STAGES names, or else all. The caller's function last_lines sums up.
run_stages() {
  local stage selected=("$@") finished=()
  [ -z "${STAGES:-}" ] || read -ra selected <<<"${STAGES//$'\n'/ }"
  for stage in "${selected[@]:-}"; do
    declare -F "stage_$stage" >/dev/null || { echo "test: unknown stage '$stage': choose from $(all_stages | xargs), separated by spaces" >&2; return 2; }
  done
  results=$(mktemp -d) failed=() pending=()
  trap finish EXIT
  trap 'exit 130' INT # go test handles an interrupt, after which bash would start the next stage.
  [ -z "${SHOW:-}" ] || { show "${selected[@]}"; return; }
  gotestsum=$(go tool -modfile=hack/tools.mod -n gotestsum) || return
  declared_tests >"$results/declared"
  pending=("${selected[@]}")
  for stage in "${selected[@]}"; do
    echo "== $stage"
    run_stage || failed+=("$stage")
    finished+=("$stage") pending=("${pending[@]:1}")
    cat "$results/$stage.line"
    if [ "$tier" = release ] && [ ${#failed[@]} -gt 0 ]; then
      break
    fi
  done
  report "${finished[@]}"
  last_lines
  [ ${#failed[@]} -eq 0 ] || { echo "test: failed in: ${failed[*]}" >&2; return 1; }
}
