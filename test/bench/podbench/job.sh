#!/usr/bin/env bash
# job.sh CREATE-FLAGS... is a job for kind. Both sides run it. Without flags, it uses the cluster that stands.
set -euo pipefail
echo "job: started"
if (($# > 0)); then kind create cluster "$@"; fi
echo "job: created"
kind load docker-image app:dev
echo "job: loaded"
# A new cluster refuses pods until it has its default ServiceAccount.
until kubectl run app --image app:dev --image-pull-policy Never; do
  ((SECONDS < 300))
  sleep 0.1
done
kubectl wait pod/app --for condition=Ready --timeout 2m
echo "job: ready"
if (($# > 0)); then kind delete cluster; fi
echo "job: deleted"
