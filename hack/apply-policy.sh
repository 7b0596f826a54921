#!/usr/bin/env bash
# Applies the admission policy to the current cluster, if that serves its API.
set -euo pipefail

served=$(kubectl get --raw /apis/admissionregistration.k8s.io/v1)
if [[ $served == *'"validatingadmissionpolicies"'* ]]; then
  kubectl apply -f "${BASH_SOURCE[0]%/*}/../config/policy/"
else
  echo "deploy: the admission policy needs Kubernetes 1.30, so only RBAC protects claims on this cluster"
fi
