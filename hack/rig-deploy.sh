#!/usr/bin/env bash
# Installs Guestcluster on the rig: compiles outside (the rig has no internet),
# then ko pushes to the rig's registry and applies. An argument names a file that ko has already resolved.
set -euo pipefail
cd "$(dirname "$0")/.."

rig=${RIG_CACHE:-$HOME/.cache/guestcluster-rig}/rig
if [ $# -gt 0 ]; then
  "$rig" exec -- kubectl apply -f "$1"
else
  go list -export ./cmd/controller ./cmd/steps >/dev/null # ko links
  "$rig" exec -- ko apply -f config/ -f tasks/ -f pipelines/
fi
"$rig" exec -- hack/apply-policy.sh
# The rig's mirror signs its lists with a key of its own, once it has a bundle.
# shellcheck disable=SC2016 # the rig's shell expands it
"$rig" exec -- bash -c '[ -e "$RIG_STATE/bundle/signing-key.asc" ] || exit 0
  kubectl -n guestcluster-bundles create configmap trusted-keys --from-file=$RIG_STATE/bundle/signing-key.asc \
    --dry-run=client -o yaml | kubectl apply -f -'
"$rig" exec -- kubectl -n guestcluster-system rollout status deployment/guestcluster-controller --timeout=180s
