#!/usr/bin/env bash
# Sets up the rig and runs the demo of one topology: hack/demo.sh TOPOLOGY.
set -euo pipefail
cd "$(dirname "$0")/.."
source hack/progress.sh
source hack/choose-kubernetes.sh

topology=${1:-pod} started=$(date +%s)
hack/preflight.sh
case $topology in
pod | crc | hcp | host | host-ha | capi | custom | remote | operator) ;;
*) echo "demo: unknown TOPOLOGY '$topology': use pod, crc, hcp, host, host-ha, capi, custom, remote or operator" >&2; exit 2 ;;
esac
preset=${2:-}
case $topology:$preset in
*: | crc:openshift | crc:okd) ;;
*) echo "demo: PRESET '$preset' is not supported: use TOPOLOGY=crc with PRESET=openshift or okd" >&2; exit 2 ;;
esac

# download fetches the modules in the order of their use. A build repeats what fails here, and reports it.
download() {
  for module in . test/rig/third_party/{etcd,kube,node,coredns,ko,kind}; do
    [[ $module != */kube || ${KUBERNETES_PROGRAMS:-compile} == compile ]] || continue
    go -C "$module" mod download &
    trap 'kill $!; exit' TERM
    wait $! || return
  done
}

hack/raise-limits.sh
if [ -z "${KUBERNETES_PROGRAMS:-}" ] && [ -d "${RIG_STATE:-/var/lib/guestcluster-rig}/etcd" ]; then
  echo "demo: the rig keeps the Kubernetes with which it was started, until make rig-down"
else
  choose_kubernetes demo
fi

open_log demo
download >/dev/null 2>&1 &
stop_download() { kill %download 2>/dev/null || true; }
trap stop_download EXIT
# go build would also link the programs, and discard them.
stage "compile Guestcluster" hack/compile.sh go list -export -v ./cmd/controller ./cmd/steps ./test/demo ./test/rig/cmd/rig
stage "start Kubernetes and Tekton, with what the $topology demo needs" make -s rig-up RIG_DEMO="$topology"
[ "$topology" != capi ] || stage "compile Cluster API and clusterctl" make -s -o rig-hosts rig-capi-prepare
[ "$topology" != remote ] || stage "compile Tekton's resolvers and the plugin" make -s -o rig-pods rig-remote
[ "$topology" != operator ] || stage "compile OLM, operator-sdk and the plugin" make -s -o rig-pods rig-operator
stage "install Guestcluster" hack/rig-deploy.sh
stop_download
exec go run ./test/demo -started "$started" -topology "$topology" -preset "$preset"
