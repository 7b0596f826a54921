#!/usr/bin/env bash
# Shows that the suite can fail: applies each patch of test/faults/mutations to a
# copy of the tree. The test in its Run header must pass without the patch, and
# fail with it, with output that matches its Expect header (an extended regular
# expression). Arguments select patches by name. The last line sums up.
set -uo pipefail
cd "$(dirname "$0")/.."

copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
git ls-files -z --cached --others --exclude-standard | tar --null -T - -cf - | tar -xf - -C "$copy"
cd "$copy" # the tree may change meanwhile
names=("$@")
[ $# -gt 0 ] || mapfile -t names < <(basename -s .patch -a test/faults/mutations/*.patch)

# All fault points exist only for FAULTS=all.
run_test() { eval "PATIENCE=${PATIENCE:-1m} FAULTS=all go test -count=1 $1" 2>&1; }

declare -A passed # the Run headers whose control run passed
check() {
  local patch=test/faults/mutations/$1.patch began=$SECONDS run expect out code found
  run=$(sed -n 's/^Run: //p' "$patch")
  expect=$(sed -n 's/^Expect: //p' "$patch")
  [ -n "$run" ] && [ -n "$expect" ] || { echo "mutation $1: $patch needs a Run and an Expect header"; return 1; }
  if [ -z "${passed[$run]:-}" ]; then
    out=$(run_test "$run") || { tail -20 <<<"$out"; echo "mutation $1: its test fails without the patch"; return 1; }
    passed[$run]=yes
  fi
  git apply -p0 "$patch" || { echo "mutation $1: does not apply"; return 1; }
  out=$(run_test "$run")
  code=$?
  git apply -p0 -R "$patch" || exit
  [ "$code" -ne 0 ] || { echo "mutation $1: missed"; return 1; }
  if ! found=$(grep -m1 -oE -e "$expect" <<<"$out"); then
    grep -m20 -E 'invariant broken|_test\.go:[0-9]+: [a-z]' <<<"$out" || tail -20 <<<"$out"
    echo "mutation $1: its test failed, but not with: $expect"
    return 1
  fi
  echo "mutation $1: caught in $((SECONDS - began)) s: ${found:0:160}"
}

caught=0
for name in "${names[@]}"; do
  check "$name" >&2 && caught=$((caught + 1))
done
echo "mutations caught $caught/${#names[@]}"
[ "$caught" -eq "${#names[@]}" ]
