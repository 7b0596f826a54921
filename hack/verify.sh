#!/usr/bin/env bash
# Regenerates, tidies and lints; any difference to what is committed is an error.
# So is an incompatible change since the newest release, and a test that no stage runs.
set -euo pipefail
cd "$(dirname "$0")/.."

# The known bugs of hack/mutations.sh must still fit the code.
for patch in test/faults/mutations/*.patch; do
  git apply -p0 --check "$patch" || { echo "verify: make $patch anew: its code has changed" >&2; exit 1; }
  grep -q '^Expect: .' "$patch" || { echo "verify: $patch has no Expect header: add the message that its test fails with" >&2; exit 1; }
done
hack/shellcheck.sh
# It has a module file of its own, because it needs newer libraries than the tools of hack/tools.mod.
go tool -modfile=hack/actionlint.mod actionlint .github/workflows/*.yml examples/ci/github-actions.yml
before=$(git status --porcelain)
hack/update-codegen.sh
go mod tidy
make --no-print-directory lint
go test -count=1 -tags integration -timeout 30m ./test/compat/static ./test/stages/declared
after=$(git status --porcelain)
if [ "$before" != "$after" ]; then
  git --no-pager diff --stat
  echo "verify: generated code or go.mod differs: run 'make generate' and 'go mod tidy', and commit" >&2
  exit 1
fi
echo "verify: passed"
