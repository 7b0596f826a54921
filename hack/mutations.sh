#!/usr/bin/env bash
# Shows that the suite can fail: builds the tests with each patch of test/faults/mutations.
# The test in its Run header (PACKAGE [-tags TAGS] -run PATTERN) must pass without the patch, and
# fail with it, with output that matches its Expect header (an extended regular expression).
# TAGS is integration by default. Arguments select patches by name. The last line sums up.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source hack/test-env.sh

root=$PWD work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
names=("$@")
[ $# -gt 0 ] || mapfile -t names < <(basename -s .patch -a test/faults/mutations/*.patch)

# run_test "PACKAGE TAGS" PATTERN FLAG... All fault points exist only for FAULTS=all.
# Without -v, a test that reaches the timeout would lose what it has logged.
run_test() {
  local unoptimized="-gcflags=opdev.io/guestcluster/test/broker_test=-N -l -dwarf=false" # each mutation compiles it again
  PATIENCE=${PATIENCE:-1m} FAULTS=all go test "$unoptimized" -v -count=1 -vet=off -parallel 8 -tags "${1#* }" "${1%% *}" -run "$2" "${@:3}" 2>&1
}

declare -A suite pattern expect # by mutation; a suite is "PACKAGE TAGS"
declare -A patterns control     # by suite: the patterns of its mutations, and the output of their tests
run_header="^(\./[^ ]+)( -tags[ =]([^ ]+))? -run '?([^']+)'?$"
for name in "${names[@]}"; do
  patch=test/faults/mutations/$name.patch
  expect[$name]=$(sed -n 's/^Expect: //p' "$patch")
  if [[ -z ${expect[$name]} || ! $(sed -n 's/^Run: //p' "$patch") =~ $run_header ]]; then
    echo "mutation $name: $patch needs the headers 'Expect: REGEXP' and 'Run: PACKAGE [-tags TAGS] -run PATTERN'" >&2
    continue
  fi
  suite[$name]="${BASH_REMATCH[1]} ${BASH_REMATCH[3]:-integration}" pattern[$name]=${BASH_REMATCH[4]}
  patterns[${suite[$name]}]+="|${pattern[$name]}"
done

# One control run covers all mutations of a suite. It may have to compile the API server.
for tested in "${!patterns[@]}"; do
  out=$(mktemp "$work/control.XXXXXX")
  if run_test "$tested" "${patterns[$tested]#|}" -timeout 30m >"$out"; then
    control[$tested]=$out
  else
    { grep -E -e '--- FAIL' "$out"; tail -20 "$out"; echo "mutations: the tests of ${tested%% *} fail without a patch"; } >&2
  fi
done

# mutate NAME makes the go commands of this shell see the patch, also those that a test starts.
# Tests read files such as the CRDs past an overlay, so a patch of more than Go files gets a copy of the tree.
mutate() {
  local patch=$root/test/faults/mutations/$1.patch tree=$work/$1 files file replace=
  mapfile -t files < <(git apply -p0 --numstat "$patch" | cut -f3)
  mkdir "$tree" && cp --parents "${files[@]}" "$tree" && git -C "$tree" apply -p0 "$patch" || return
  for file in "${files[@]}"; do
    if [[ $file != *.go ]]; then
      git ls-files -z --cached --others --exclude-standard | tar --null -T - -cf - | tar --skip-old-files -xf - -C "$tree" && cd "$tree" && return
      return 1
    fi
    replace+=", \"$root/$file\": \"$tree/$file\""
  done
  echo "{\"Replace\": {${replace#, }}}" >"$tree/overlay.json"
  GOFLAGS+=" -overlay=$tree/overlay.json"
}

# check NAME runs in a subshell.
check() {
  local began=$SECONDS out=$work/$1.out found
  if grep -qE -e "${expect[$1]}" "${control[${suite[$1]}]}"; then
    echo "mutation $1: the tests also print this without the patch: ${expect[$1]}"
    return
  fi
  mutate "$1" || { echo "mutation $1: does not apply"; return; }
  run_test "${suite[$1]}" "${pattern[$1]}" -failfast -timeout "${MUTATIONS_TIMEOUT:-2m}" >"$out" && { echo "mutation $1: missed"; return; }
  if ! found=$(grep -m1 -oE -e "${expect[$1]}" "$out"); then
    grep -m20 -E 'invariant broken|_test\.go:[0-9]+: [a-z]|^panic: ' "$out" || tail -20 "$out"
    echo "mutation $1: its test failed, but not with: ${expect[$1]}"
    return
  fi
  echo "mutation $1: caught in $((SECONDS - began)) s: ${found:0:160}"
  echo "$1" >>"$work/caught"
}

# Linking uses one core, and a run on a real server mostly waits, so several run at once.
: >"$work/caught"
for name in "${names[@]}"; do
  [[ ${suite[$name]:-} && ${control[${suite[$name]}]:-} ]] || continue
  while [ "$(jobs -rp | wc -l)" -ge "${MUTATIONS_PARALLEL:-3}" ]; do wait -n; done
  check "$name" >&2 &
done
wait
caught=$(wc -l <"$work/caught")
echo "mutations caught $caught/${#names[@]}"
[ "$caught" -eq "${#names[@]}" ]
