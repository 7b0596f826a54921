#!/usr/bin/env bash
# suite.sh BYSTANDER runs inside run --kind --group-size 2. BYSTANDER is the address of a pod that is no node.
set -euo pipefail

# write FROM TO lets a pod of the first cluster create a ConfigMap in the second, with its node's kubectl.
write() {
  kind get kubeconfig --internal --name "$2" |
    kubectl --context "kind-$1" create secret generic other --from-file kubeconfig=/dev/stdin >&2
  kubectl --context "kind-$1" create -f - >&2 <<EOF
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  volumes: [{name: node, hostPath: {path: /}}, {name: other, secret: {secretName: other}}]
  containers:
    - name: client
      image: app:dev
      imagePullPolicy: Never
      command: [sleep, "3600"]
      volumeMounts: [{name: node, mountPath: /node}, {name: other, mountPath: /node/mnt}]
EOF
  kubectl --context "kind-$1" wait pod/client --for condition=Ready --timeout 2m >&2
  kubectl --context "kind-$1" exec client -- \
    chroot /node /usr/bin/kubectl --kubeconfig /mnt/kubeconfig --request-timeout 30s create configmap "from-$1" >&2
  kubectl --context "kind-$2" get configmap "from-$1" -o name
}

# probe NAME ADDRESS PORT connects from the hub's pod.
probe() {
  local state=closed
  kubectl --context kind-hub exec client -- \
    chroot /node timeout 3 bash -c "</dev/tcp/$2/$3" 2>/dev/null && state=open
  echo "$1's port $3 is $state"
}

for name in hub spoke; do
  kind create cluster --name $name
  kind load image-archive --name $name app.tar
done
write hub spoke
write spoke hub

spoke=$(kubectl --context kind-spoke get node control-plane -o 'jsonpath={.status.addresses[?(@.type=="InternalIP")].address}')
probe 'the other node' "$spoke" 6443
probe 'the other node' "$spoke" 10250
probe 'the bystander' "$1" 6443

kind export kubeconfig --internal --name spoke
kubectl config view --minify | grep -qF "server: https://$spoke:6443"
kubectl guestcluster node-exec control-plane ip -o address | grep -F " $spoke/" >&2
echo 'node-exec has used the spoke'
