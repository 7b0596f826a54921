#!/usr/bin/env bash
# Applies the admission policies to the current cluster, if that serves their API.
set -euo pipefail

[ $# -eq 0 ] || { echo "usage: bash apply-policy.sh (no arguments; it uses kubectl's current context)" >&2; exit 2; }

here=.
[[ $0 != */* ]] || here=${0%/*}
# A release has the file beside this script.
file=$here/admission-policy.yaml
[ ! -d "$here/../config/policy" ] || [ -f "$file" ] || file=$here/../config/policy/

served=$(kubectl get --raw /apis/admissionregistration.k8s.io/v1)
if [[ $served == *'"validatingadmissionpolicies"'* ]]; then
  kubectl apply -f "$file"
else
  echo "apply-policy: the API of admission policies needs Kubernetes 1.30. On this cluster only RBAC protects claims, and 'kubectl delete -f' deletes all leases, bundles and hosts"
fi
