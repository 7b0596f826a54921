#!/bin/sh
# Runs the tests that need no cluster. Without Linux or qemu-img it runs the portable ones.
cd "$(dirname "$0")/.." || exit
if hack/preflight.sh 2>/dev/null || { [ "$(uname -s)" = Linux ] && command -v qemu-img >/dev/null; }; then
  STAGES=unit exec hack/test.sh
fi
echo "unit: testing the API, the controller and the command line. The tests of the steps and Tasks need Linux and qemu-img."
exec go test ./pkg/apis/... ./pkg/lessee ./pkg/plan ./pkg/reconciler/... ./pkg/redact ./pkg/runs ./internal/controller/... ./internal/inputs/... ./internal/cli/...
