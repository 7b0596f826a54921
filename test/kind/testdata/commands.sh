#!/usr/bin/env bash
# commands.sh IMAGE uses kind as a suite does, in an empty directory, and prints a transcript: each command, its stdout,
# the first line of its error, and its exit status. These are all the normalizations:
#  - Lists of nodes are sorted, because kind prints them in Docker's order.
#  - Nodes are selected by label, because a leased cluster's Node objects have other names.
#  - Kubeconfigs are read with kubectl, because addresses and credentials differ. Only contexts called kind-* count.
#  - Errors name the types of a configuration without their Go package.
#  - Of the exported logs, only the files that both have are listed.
set -uo pipefail
export image=$1 port=28462

# try COMMAND runs a line of bash.
try() {
  local status
  echo "\$ $1"
  bash -o pipefail -c "$1" 2>stderr
  status=$?
  grep -m1 '^ERROR: ' stderr | sed 's/v1alpha4\.//'
  echo "exit $status"
  { echo "[$SECONDS s] $1"; cat stderr; } >&2
}

contexts() {
  echo "contexts: [$(kubectl config get-contexts --output name "$@" | grep ^kind- | xargs)]"
  echo "current: [$(kubectl config current-context "$@" | grep ^kind-)]"
}

nodes() {
  # The controller manager removes this taint a moment after a Node has become Ready.
  while [[ $(kubectl get nodes --output 'jsonpath={..taints[*].key}') == *not-ready* ]] && ((SECONDS < 180)); do
    sleep 0.5
  done
  kubectl get nodes --sort-by .metadata.labels.tier --no-headers \
    --output 'custom-columns=TIER:.metadata.labels.tier,VERSION:.status.nodeInfo.kubeletVersion,TAINTS:.spec.taints[*].key'
}

# serve NAME IMAGE TIER starts a web server from an image that the node must have, and prints whether it runs.
serve() {
  local state
  kubectl run "$1" --image "$2" --image-pull-policy Never \
    --overrides "{\"spec\": {\"nodeSelector\": {\"tier\": \"$3\"}, \"tolerations\": [{\"operator\": \"Exists\"}]}}" >/dev/null || return
  until [[ ${state-} =~ Running|ErrImageNeverPull ]] || ((SECONDS > 180)); do
    sleep 0.5
    state=$(kubectl get pod "$1" --output 'jsonpath={.status.phase} {..waiting.reason}')
  done
  xargs <<<"$state"
}

fetch() { curl --silent --show-error --fail --noproxy '*' --max-time 10 --retry 30 --retry-delay 1 --retry-all-errors "http://127.0.0.1:$port/"; }

export -f contexts nodes serve fetch

for name in direct chosen archived; do
  docker build --quiet --tag "$name:dev" - >&2 <<END || exit
FROM busybox:1.37
RUN mkdir /www && echo 'Served by $name' >/www/index.html
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
END
done
docker save --output archived.tar archived:dev || exit
echo 'not an archive' >text.tar

header='kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4'
cat >one.yaml <<END
$header
name: one
nodes:
- role: control-plane
  labels: {tier: a}
  extraPortMappings: [{containerPort: 30080, hostPort: $port, listenAddress: 127.0.0.1}]
- role: worker
  labels: {tier: b}
END
printf '%s\nnodez: []\n' "$header" >unknown-field.yaml
printf '%s\nnodes: [{role: worker}]\n' "$header" >no-control-plane.yaml
printf 'kind: Cluster\napiVersion: kind.x-k8s.io/v9\n' >unknown-version.yaml

while read -r -u 3 line; do
  case $line in
  '' | '#'*) echo "$line" ;;
  *) try "$line" ;;
  esac
done 3<<'END'
# Without a cluster
kind version | cut -d' ' -f1,2,4
kind --quiet version
kind --version
kind get clusters
kind get nodes
kind get kubeconfig
kind export kubeconfig
kind export logs logs
kind load docker-image direct:dev
kind load image-archive archived.tar
kind delete cluster
kind get clusters extra
kind create cluster --no-such-flag

# Bad configurations
kind create cluster --image $image --config missing.yaml
kind create cluster --image $image --config unknown-field.yaml
kind create cluster --image $image --config unknown-version.yaml
kind create cluster --image $image --config no-control-plane.yaml
kind create cluster --image $image --name Not_A_Name
kind get clusters; contexts

# A cluster
kind create cluster --image $image --config one.yaml --wait 5m
kind get clusters; contexts
kubectl wait nodes --all --for condition=Ready --timeout 5m >/dev/null; nodes
kind create cluster --image $image --name one
kind get nodes --name one | sort
KIND_CLUSTER_NAME=one kind get nodes | sort
kind get nodes --all-clusters | sort
kind get nodes

# Kubeconfigs
kind get kubeconfig --name one >printed; contexts --kubeconfig printed
kubectl --kubeconfig printed --cluster kind-one --user kind-one auth can-i '*' '*'
kind export kubeconfig --name one --kubeconfig new/exported; contexts --kubeconfig new/exported; stat -c %a new/exported
kubectl config delete-context kind-one >/dev/null; kind export kubeconfig --name one; contexts

# Images
kind load docker-image --name one
kind load docker-image --name one absent:dev
kind load docker-image --name one direct:dev absent:dev
serve early direct:dev b
kind load docker-image --name one direct:dev
serve direct-a direct:dev a; serve direct-b direct:dev b
kind load docker-image --name one direct:dev direct:dev
kind load docker-image --name one --nodes one-worker7 chosen:dev
kind load docker-image --name one --nodes one-worker chosen:dev
serve chosen-a chosen:dev a; serve chosen-b chosen:dev b
kind load image-archive --name one missing.tar
kind load image-archive --name one text.tar 2>/dev/null
kind load image-archive --name one archived.tar
serve archived-a archived:dev a; serve archived-b archived:dev b

# The mapped port of the control plane, to a pod on the worker
kubectl expose pod archived-b --port 8080 --type NodePort --overrides '{"spec": {"ports": [{"port": 8080, "nodePort": 30080}]}}'
fetch

# Logs
kind export logs --name one logs
find logs/kind-version.txt logs/one-*/{kubelet,containerd}.log -size +0 | sort

# A second cluster
kind create cluster --image $image --name two
kind get clusters; contexts
kubectl get pods --output name; kubectl --context kind-one get pod direct-a --output name

# Deletion
kind delete cluster --name one
kind get clusters; contexts
kind get nodes --name one
kind get kubeconfig --name one
curl --silent --noproxy '*' "http://127.0.0.1:$port/"
kind delete cluster --name one
kind delete cluster --name two
kind delete clusters two
kind delete clusters two --kubeconfig text.tar 2>/dev/null
kind get clusters; contexts
END
