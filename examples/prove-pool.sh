#!/usr/bin/env bash
# Proves that a pool's clusters run workloads. It needs kubectl, and works in a namespace that it deletes afterwards:
#
#   kubectl guestcluster run -n ci --pool clusters/okd-pool -- examples/prove-pool.sh
#
# These variables change the defaults:
#
#   BUSYBOX_IMAGE  an image with BusyBox's sh, httpd and wget
#   CURL_IMAGE     an image with sh and curl, which calls the Route
#   OPM_IMAGE      an image with opm, which serves the catalog for the Subscription
#   TIMEOUT        the seconds that each wait may take
set -euo pipefail
BUSYBOX_IMAGE=${BUSYBOX_IMAGE:-docker.io/library/busybox:1.37}
CURL_IMAGE=${CURL_IMAGE:-registry.access.redhat.com/ubi9/ubi-minimal:latest}
OPM_IMAGE=${OPM_IMAGE:-quay.io/operator-framework/opm:latest}
TIMEOUT=${TIMEOUT:-300}

# Each check_NAME succeeds, or prints the cause and the next step.

check_pod() {
  serve web "$BUSYBOX_IMAGE" 8080 'echo hello >/tmp/index.html && exec httpd -f -p 8080 -h /tmp' ||
    explain web "If the nodes cannot pull $BUSYBOX_IMAGE, set BUSYBOX_IMAGE or the pool's imageMirrors."
}

check_volume() {
  create <<END || return
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: volume}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
END
  run_job volume "$BUSYBOX_IMAGE" 'echo hello >/data/file' 'persistentVolumeClaim: {claimName: volume}' ||
    explain volume "The cluster needs a default StorageClass with a working provisioner: kubectl get storageclasses"
}

check_service() {
  run_job service "$BUSYBOX_IMAGE" "wget -qO- http://web.$namespace.svc:8080 | grep hello" ||
    explain service "Check the pods of the cluster's DNS and network: kubectl get pods --all-namespaces"
}

# A pod calls the Route, because its host may resolve only in the cluster.
# Some pools carry only TLS, and BusyBox's wget fails the handshake with some servers.
check_route() {
  create <<END || return
apiVersion: route.openshift.io/v1
kind: Route
metadata: {name: web}
spec:
  to: {kind: Service, name: web}
  tls: {termination: edge}
END
  local host
  await route/web 'jsonpath={.status.ingress[0].conditions[?(@.type=="Admitted")].status}=True' || {
    echo "No router has admitted the Route. Its status: $(k get route/web -o 'jsonpath={.status}')"
    echo "Next: Check the router: kubectl get pods -n openshift-ingress"
    return 1
  }
  host=$(k get route/web -o 'jsonpath={.status.ingress[0].host}')
  run_job route "$CURL_IMAGE" "curl -fsS --insecure https://$host | grep hello" ||
    explain route "Check that the nodes can pull $CURL_IMAGE (CURL_IMAGE), and that pods resolve and reach $host."
}

# The script brings its own catalog. OLM still needs every global catalog to resolve the Subscription.
check_subscription() {
  k create configmap catalog --from-literal="catalog.yaml=$(catalog)" >/dev/null || return
  serve catalog "$OPM_IMAGE" 50051 'mkdir /tmp/catalog && cp /data/*.yaml /tmp/catalog && exec opm serve /tmp/catalog' \
    'configMap: {name: catalog}' ||
    explain catalog "If the nodes cannot pull $OPM_IMAGE, set OPM_IMAGE or the pool's imageMirrors." || return
  create <<END || return
apiVersion: operators.coreos.com/v1alpha1
kind: CatalogSource
metadata: {name: proof}
spec: {sourceType: grpc, address: "catalog.$namespace.svc:50051"}
---
apiVersion: operators.coreos.com/v1
kind: OperatorGroup
metadata: {name: proof}
spec: {targetNamespaces: [$namespace]}
---
apiVersion: operators.coreos.com/v1alpha1
kind: Subscription
metadata: {name: proof}
spec: {name: proof, channel: stable, source: proof, sourceNamespace: $namespace}
END
  local subscription=subscriptions.operators.coreos.com/proof csv=clusterserviceversions/proof.v1.0.0
  await $subscription 'jsonpath={.status.installedCSV}=proof.v1.0.0' &&
    await $csv 'jsonpath={.status.phase}=Succeeded' && return
  k get $subscription -o 'jsonpath={range .status.conditions[?(@.status=="True")]}{.type}: {.message}{"\n"}{end}'
  k get $csv --ignore-not-found -o 'jsonpath={.status.phase}: {.status.message}{"\n"}'
  kubectl get catalogsources --all-namespaces -o \
    custom-columns=NAMESPACE:.metadata.namespace,CATALOG:.metadata.name,STATE:.status.connectionState.lastObservedState
  echo "Next: One global catalog that is not READY fails every Subscription. Let the nodes pull its image,"
  echo "or do without it: see docs/use/operator.md#if-the-subscription-does-not-resolve"
  return 1
}

# catalog prints a catalog of one operator, which has no pods and needs no bundle image.
catalog() {
  local manifest='{"apiVersion": "operators.coreos.com/v1alpha1", "kind": "ClusterServiceVersion",
    "metadata": {"name": "proof.v1.0.0"},
    "spec": {"displayName": "Proof", "version": "1.0.0", "installModes": [{"type": "OwnNamespace", "supported": true}],
      "install": {"strategy": "deployment", "spec": {"deployments": []}}}}'
  cat <<END
schema: olm.package
name: proof
defaultChannel: stable
---
schema: olm.channel
package: proof
name: stable
entries: [{name: proof.v1.0.0}]
---
schema: olm.bundle
package: proof
name: proof.v1.0.0
properties:
  - {type: olm.package, value: {packageName: proof, version: 1.0.0}}
  - {type: olm.bundle.object, value: {data: "$(echo "$manifest" | base64 | tr -d '\n')"}}
END
}

k() { kubectl --namespace "$namespace" "$@"; }
create() { k create -f - >/dev/null; }
await() { k wait "$1" --for="$2" --timeout="${TIMEOUT}s" >/dev/null; }
has_api() { grep -q "^$1/" <<<"$apis"; }

# pod_template NAME RESTART_POLICY IMAGE COMMAND VOLUME PROBE prints a pod that Pod Security restricted admits.
pod_template() {
  cat <<END
  template:
    metadata: {labels: {app: $1}}
    spec:
      restartPolicy: $2
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}$ids}
      volumes: [{name: tmp, emptyDir: {}}, {name: data, ${5:-$empty_dir}}]
      containers:
        - name: main
          image: $3
          command: [sh, -c, "$4"]
          readinessProbe: $6
          volumeMounts: [{name: tmp, mountPath: /tmp}, {name: data, mountPath: /data}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
END
}

# serve NAME IMAGE PORT COMMAND [VOLUME] starts a Deployment with a Service, and waits until it listens.
serve() {
  create <<END && await "deployment/$1" condition=Available
apiVersion: v1
kind: Service
metadata: {name: $1}
spec: {selector: {app: $1}, ports: [{port: $3}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1}
spec:
  selector: {matchLabels: {app: $1}}
$(pod_template "$1" Always "$2" "$4" "${5:-}" "{tcpSocket: {port: $3}, periodSeconds: 1}")
END
}

# run_job NAME IMAGE COMMAND [VOLUME] repeats a command in a pod until it succeeds.
run_job() {
  create <<END && await "job/$1" condition=Complete
apiVersion: batch/v1
kind: Job
metadata: {name: $1}
spec:
$(pod_template "$1" Never "$2" "until timeout 10 sh -c '$3'; do sleep 1; done" "${4:-}" null)
END
}

# explain NAME NEXT_STEP prints the last Events and log lines of a workload, and fails.
explain() {
  k get events --no-headers --sort-by=.metadata.creationTimestamp -o custom-columns=:.involvedObject.name,:.message |
    grep "^$1" | tr -s ' ' | tail -n 5
  k logs --selector "app=$1" --tail=2 2>/dev/null
  echo "Next: $2"
  return 1
}

# report TITLE CHECK runs a check, and prints its output only if it fails.
report() {
  local output began=$SECONDS
  if output=$("$2" 2>&1); then
    echo "ok      $1 ($((SECONDS - began)) s)"
  else
    echo "FAILED  $1 ($((SECONDS - began)) s)"
    printf '%s\n' "$output" | sed 's/^/        /'
    failures=$((failures + 1))
  fi
}

apis=$(kubectl api-versions) || {
  echo "FAILED  kubectl cannot reach the cluster. Start this script with kubectl guestcluster run."
  exit 1
}
failures=0 empty_dir='emptyDir: {}' ids=
# OpenShift assigns the IDs of each pod, and refuses others.
has_api security.openshift.io || ids=', runAsUser: 65532, fsGroup: 65532'

namespace=prove-pool-$RANDOM
kubectl create namespace "$namespace" >/dev/null
trap 'kubectl delete namespace "$namespace" --wait=false >/dev/null' EXIT
kubectl label namespace "$namespace" --overwrite pod-security.kubernetes.io/enforce=restricted >/dev/null
echo "Testing in namespace $namespace. Each wait can take $TIMEOUT s, which TIMEOUT changes."

report Pod check_pod
[ $failures = 0 ] || exit 1 # The other checks need pods.
report Volume check_volume
report Service check_service
if has_api route.openshift.io; then
  report Route check_route
else
  echo "absent  Route: the cluster has no such API"
fi
if has_api operators.coreos.com; then
  report Subscription check_subscription
else
  echo "absent  Subscription: the cluster has no OLM"
fi
[ $failures = 0 ] || exit 1
echo "The pool works."
