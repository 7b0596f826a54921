#!/usr/bin/env bash
# Gives every cluster back and waits, while the controller still runs; only then
# removes the installation. Interrupted, it can be repeated.
set -euo pipefail
cd "$(dirname "$0")/.."

kubectl="${ON:-} kubectl"
# An error here must stop: without the controller, finalizers stay for ever.
installed=$($kubectl get crd clusterleases.guestcluster.opdev.io --ignore-not-found -o name)
echo "undeploy: from $($kubectl config view --minify -o jsonpath='{.clusters[0].cluster.server}')"
# Clusters of Cluster API are not disposable, and their hosts would block the inventories' deletion.
for kind in sshclusters sshmachines; do
  served=$($kubectl get crd "$kind.infrastructure.cluster.x-k8s.io" --ignore-not-found -o name)
  [ -n "$served" ] || continue
  left=$($kubectl get "$kind.infrastructure.cluster.x-k8s.io" --all-namespaces --ignore-not-found)
  if [ -n "$left" ]; then
    printf 'undeploy: %s exist, so nothing was removed; delete their Clusters first: kubectl delete clusters.cluster.x-k8s.io -n NAMESPACE NAME\n%s\n' "$kind" "$left" >&2
    exit 1
  fi
done
if [ -n "$installed" ]; then
  # Pools first, without waiting: they would replace what the leases give back.
  $kubectl delete clusterpools.guestcluster.opdev.io --all --all-namespaces --wait=false
  for kind in clusterleases clusterpools clusterinstances crcbundles; do
    echo "undeploy: deleting all $kind and waiting"
    $kubectl delete "$kind.guestcluster.opdev.io" --all --all-namespaces --timeout=10m || {
      echo "undeploy: $kind remain, so the controller stays installed. Read their conditions (kubectl describe $kind -A), then repeat." >&2
      exit 1
    }
  done
fi
inventories=$($kubectl get crd hostinventories.guestcluster.opdev.io --ignore-not-found -o name)
if [ -n "$inventories" ]; then
  echo "undeploy: deleting all hostinventories and waiting for the resets of their hosts"
  $kubectl delete hostinventories.guestcluster.opdev.io,hosts.guestcluster.opdev.io --all --all-namespaces --timeout=25m
fi
echo "undeploy: removing the installation"
$kubectl delete --ignore-not-found --wait --timeout=5m -f config/ -f tasks/ -f pipelines/
echo "undeploy: done; yours to remove: RoleBindings and ClusterRoleBindings to guestcluster-* roles, lessee Tasks in CI namespaces, examples"
