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
  internal/remote/bootstrapmachine/scripts/users.sh
  internal/remote/hostinstall/scripts/configure.sh
  internal/remote/hostinstall/scripts/install.sh
  internal/remote/provisionhost/scripts/find-endpoint.sh
  internal/remote/provisionhost/scripts/kubeadm.sh
  internal/remote/sshhost/scripts/claim.sh
  internal/remote/sshhost/scripts/common.sh
  internal/remote/sshhost/scripts/fence.sh
  internal/remote/sshhost/scripts/journal.sh
  internal/remote/sshhost/scripts/stop.sh
  internal/remote/sshhost/scripts/unit.sh
  test/bootstrap/testdata/node.sh
  test/hosts/testdata/cloud-config-observe.sh
  test/hosts/testdata/cloud-config-prepare.sh
)

scripts=() fragments=()
while IFS= read -r -d '' file; do
  if [[ ! -f $file || " ${exempt[*]} " == *" $file "* ]]; then
    continue
  elif [[ $file == internal/*/scripts/* ]]; then
    fragments+=("$file")
  else
    scripts+=("$file")
  fi
done < <(git ls-files -z --cached --others --exclude-standard -- '*.sh' .ci)

shellcheck --external-sources "${scripts[@]}"
# A host runs several fragments as one script, after assignments from Go,
# so their variables may be set or used elsewhere.
shellcheck --shell=bash --exclude=SC2034,SC2154 "${fragments[@]}"
