#!/usr/bin/env bash
# Runs each fuzz target for TIME, 5s by default.
set -euo pipefail
cd "$(dirname "$0")/.."
hack/need.sh ignition-validate:ignition
log=$(mktemp)
trap 'rm -f "$log"' EXIT
grep -rHo --include='*_test.go' '^func Fuzz[A-Za-z0-9_]*' pkg internal | while IFS=: read -r file func; do
  name=${func#func }
  echo "== $name"
  if ! go test -tags integration -run '^$' -fuzz "^$name\$" -fuzztime "${TIME:-5s}" -fuzzminimizetime 10x "./$(dirname "$file")" </dev/null >"$log" 2>&1; then
    # Go itself fails a target whose time is over at a bad moment.
    if grep -q 'Failing input' "$log" || ! grep -q 'context deadline exceeded' "$log"; then
      cat "$log"
      exit 1
    fi
  fi
  tail -1 "$log"
done
