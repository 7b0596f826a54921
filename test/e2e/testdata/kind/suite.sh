#!/usr/bin/env bash
# suite.sh IMAGE runs inside run --kind, on the pool for config.yaml.
set -euo pipefail

on() { kubectl guestcluster node-exec "from-kind-$1" "${@:2}"; }
fetch() { curl --silent --fail --noproxy '*' --max-time 10 --retry 30 --retry-delay 1 --retry-all-errors "http://127.0.0.1:$1/hostname"; }

echo '# The pool has built this'
kubectl get nodes --no-headers -o 'custom-columns=:.metadata.name,:.metadata.labels.topology\.kubernetes\.io/zone,:.spec.taints[*].key,:.status.capacity.pods' | xargs -L1
kubectl get --raw /metrics | grep -o 'name="ContextualLogging".*' | sed 's/,.*}//'
kubectl get pod -n kube-system kube-apiserver-control-plane -o yaml | grep -o -e '--runtime-config.*'

echo '# Another configuration is refused'
sed 's/max-pods: "50"/max-pods: "60"/; s|/opt/tokens|/opt/other|; s/Logging: false/Logging: true/; s/= 7/= 8/' config.yaml >other.yaml
{ kind create cluster --config other.yaml --image kindest/node:v1.33.0 2>&1 || echo "status $?"; } | grep -o -e '--kind-accept.*' -e '^status.*'

echo '# Its own is accepted, also with another label'
sed 's/zone: a/zone: b/' config.yaml | kind create cluster --config - --image "$1"
kubectl config current-context
kind get nodes --name from-kind
kubectl get nodes -l topology.kubernetes.io/zone=b -o name
on worker cat /opt/tokens.csv
on worker grep -o 'max_concurrent_downloads.*' /etc/containerd/config.toml

echo '# Images and ports'
kind load image-archive --name from-kind app.tar
kubectl run web --image app:dev --image-pull-policy Never --override-type strategic \
  --overrides '{"spec": {"containers": [{"name": "web", "ports": [{"containerPort": 8080, "hostPort": 8081}]}]}}' --command -- httpd -f -p 8080 -h /etc
kubectl expose pod web --port 8080 --type NodePort --overrides '{"spec": {"ports": [{"port": 8080, "nodePort": 30080}]}}'
fetch 28081
fetch 28080
on control-plane grep -c '"name":"web"' /var/log/audit/audit.log | sed 's/^[1-9].*/audited/'
kubectl create -f - <<<'{"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"}, "spec": {"podSelector": {}}}'

echo '# Clean-up'
kind export logs --name from-kind logs
find logs/from-kind-* -name kubelet.log -size +0
kind delete cluster --name from-kind
curl --silent --noproxy '*' http://127.0.0.1:28080/ || echo "curl $?"
kind get clusters
