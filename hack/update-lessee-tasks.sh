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

# The quickstart spans two namespaces, so kubectl's -n cannot place its copies.
exec >examples/quickstart/400-lessee-tasks.yaml
separator="# Generated from tasks/lessee by hack/update-lessee-tasks.sh. DO NOT EDIT."
for file in tasks/lessee/{acquire,release}-cluster.yaml; do
  echo "$separator"
  awk '{ print } /^  name: / { print "  namespace: guestcluster-quickstart" }' "$file"
  separator=---
done
