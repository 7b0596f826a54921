#!/usr/bin/env bash
# Copies tasks/lessee into the ConfigMap from which `kubectl guestcluster init --ci` installs them.
# ko resolves only whole values, so the image has a key of its own.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")/.."

image=ko://opdev.io/guestcluster/cmd/steps
exec >config/410-lessee-tasks.yaml
cat <<YAML
# Generated from tasks/lessee by hack/update-lessee-tasks.sh. DO NOT EDIT.
apiVersion: v1
kind: ConfigMap
metadata:
  name: guestcluster-lessee-tasks
  namespace: guestcluster-system
  labels:
    app.kubernetes.io/part-of: guestcluster
data:
  image: $image
YAML
for file in tasks/lessee/*.yaml; do
  echo "  ${file##*/}: |"
  sed -e "s|$image|STEP_IMAGE|" -e 's/^./    &/' "$file"
done

# copy NAMESPACE FILE... writes Tasks for a quickstart, which is applied without kubectl's -n.
copy() {
  local file separator="# Generated from tasks/lessee by hack/update-lessee-tasks.sh. DO NOT EDIT."
  for file in "${@:2}"; do
    echo "$separator"
    awk -v namespace="$1" '{ print } /^  name: / { print "  namespace: " namespace }' "$file"
    separator=---
  done
}
copy guestcluster-pods tasks/lessee/*.yaml >examples/quickstart-pods/400-lessee-tasks.yaml
copy guestcluster-quickstart tasks/lessee/{acquire,release}-cluster.yaml >examples/quickstart/400-lessee-tasks.yaml
