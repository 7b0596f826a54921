#!/usr/bin/env bash
# Runs shellcheck on every script, including those that are not committed yet.
set -euo pipefail
cd "$(dirname "$0")/.."
hack/need.sh shellcheck

# These older scripts are exempt. Remove one when it passes, and add none.
exempt=(
  hack/progress.sh
  hack/release.sh
  hack/uninstall.sh
  pkg/steps/bootstrapmachine/scripts/users.sh
  pkg/steps/internal/hostinstall/scripts/configure.sh
  pkg/steps/internal/hostinstall/scripts/install.sh
  pkg/steps/internal/formcluster/scripts/find-endpoint.sh
  pkg/steps/internal/formcluster/scripts/kubeadm.sh
  pkg/steps/internal/sshhost/scripts/claim.sh
  pkg/steps/internal/sshhost/scripts/common.sh
  pkg/steps/internal/sshhost/scripts/fence.sh
  pkg/steps/internal/sshhost/scripts/journal.sh
  pkg/steps/internal/sshhost/scripts/stop.sh
  pkg/steps/internal/sshhost/scripts/unit.sh
  test/bootstrap/testdata/node.sh
  pkg/steps/internal/hosttests/testdata/cloud-config-observe.sh
  pkg/steps/internal/hosttests/testdata/cloud-config-prepare.sh
)

scripts=() fragments=()
while IFS= read -r -d '' file; do
  if [[ ! -f $file || " ${exempt[*]} " == *" $file "* ]]; then
    continue
  elif [[ $file == pkg/*/scripts/* || $file == internal/*/scripts/* ]]; then
    fragments+=("$file")
  else
    scripts+=("$file")
  fi
done < <(git ls-files -z --cached --others --exclude-standard -- '*.sh' .ci)

shellcheck --external-sources "${scripts[@]}"
# A host runs several fragments as one script, after assignments from Go,
# so their variables may be set or used elsewhere.
shellcheck --shell=bash --exclude=SC2034,SC2154 "${fragments[@]}"
