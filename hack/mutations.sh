#!/usr/bin/env bash
# Shows that the suite can fail: applies each patch of test/faults/mutations to a
# copy of the tree. The test in its Run header (PACKAGE -run PATTERN) must pass without
# the patch, and fail with it, with output that matches its Expect header (an extended
# regular expression). Arguments select patches by name. The last line sums up.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source hack/test-env.sh

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/tree"
git ls-files -z --cached --others --exclude-standard | tar --null -T - -cf - | tar -xf - -C "$work/tree"
cd "$work/tree" || exit # the tree may change meanwhile
names=("$@")
[ $# -gt 0 ] || mapfile -t names < <(basename -s .patch -a test/faults/mutations/*.patch)

# run_test PACKAGE PATTERN. All fault points exist only for FAULTS=all.
run_test() { PATIENCE=${PATIENCE:-1m} FAULTS=all go test -count=1 -vet=off -parallel 8 -timeout 30m "$1" -run "$2" 2>&1; }

declare -A package pattern expect # by mutation
declare -A control                # by package: the patterns of its mutations
for name in "${names[@]}"; do
  patch=test/faults/mutations/$name.patch
  expect[$name]=$(sed -n 's/^Expect: //p' "$patch")
  mapfile -t run < <(sed -n 's/^Run: //p' "$patch" | xargs -n1 printf '%s\n')
  if [ -z "${expect[$name]}" ] || [ ${#run[@]} -ne 3 ] || [ "${run[1]}" != -run ]; then
    echo "mutation $name: $patch needs the headers 'Expect: REGEXP' and 'Run: PACKAGE -run PATTERN'" >&2
    continue
  fi
  package[$name]=${run[0]} pattern[$name]=${run[2]}
  control[${run[0]}]+="|${run[2]}"
done

# One control run covers all mutations of a package.
for tested in "${!control[@]}"; do
  out=$(run_test "$tested" "${control[$tested]#|}") && continue
  { grep -E -e '--- FAIL' <<<"$out"; tail -20 <<<"$out"; echo "mutations: the tests of $tested fail without a patch"; } >&2
  unset "control[$tested]"
done

# check NAME runs in a subshell.
check() {
  local began=$SECONDS out found
  cp -a "$work/tree" "$work/$1" && cd "$work/$1" || return
  git apply -p0 "test/faults/mutations/$1.patch" || { echo "mutation $1: does not apply"; return; }
  out=$(run_test "${package[$1]}" "${pattern[$1]}") && { echo "mutation $1: missed"; return; }
  if ! found=$(grep -m1 -oE -e "${expect[$1]}" <<<"$out"); then
    grep -m20 -E 'invariant broken|_test\.go:[0-9]+: [a-z]' <<<"$out" || tail -20 <<<"$out"
    echo "mutation $1: its test failed, but not with: ${expect[$1]}"
    return
  fi
  echo "mutation $1: caught in $((SECONDS - began)) s: ${found:0:160}"
  echo "$1" >>"$work/caught"
}

# A mutated run mostly waits for its API server or for a timeout, so several run at once.
: >"$work/caught"
for name in "${names[@]}"; do
  [[ ${package[$name]:-} && ${control[${package[$name]}]:-} ]] || continue
  while [ "$(jobs -rp | wc -l)" -ge "${MUTATIONS_PARALLEL:-3}" ]; do wait -n; done
  check "$name" >&2 &
done
wait
caught=$(wc -l <"$work/caught")
echo "mutations caught $caught/${#names[@]}"
[ "$caught" -eq "${#names[@]}" ]
