#!/usr/bin/env bash
# Installs the checkout on the current OpenShift cluster, with the images in the cluster's own registry: make deploy-openshift.
# NAMESPACES names further namespaces that run the images. QUICKSTART=1 also creates the quickstart's pool.
set -euo pipefail
cd "$(dirname "$0")/.."

internal=image-registry.openshift-image-registry.svc:5000
project=guestcluster-images

# The Makefile calls this script as ko. The nodes know the registry by another name than this machine does.
if [ "${1:-}" = apply ]; then
  shift
  manifests=$(ko resolve --base-import-paths --sbom=none "$@" | sed "s|${KO_DOCKER_REPO%%/*}|$internal|g")
  exec oc apply -f - <<<"$manifests"
fi

refuse() { echo "deploy-openshift: $*" >&2; exit 2; }

ensure() { oc create "$@" --dry-run=client -o yaml | oc apply --server-side --field-manager=pull-secrets -f -; }

open_registry() {
  local route state config=configs.imageregistry.operator.openshift.io/cluster
  state=$(oc get $config -o jsonpath='{.spec.managementState}')
  [ "$state" != Removed ] || refuse "the cluster's registry is turned off, as after an installation on bare metal:" \
    "give $config storage and set its managementState to Managed, or use make deploy with another registry"
  oc patch $config --type=merge -p '{"spec":{"defaultRoute":true}}'
  oc wait -n openshift-image-registry route/default-route --for=create --timeout=2m
  route=$(oc get route default-route -n openshift-image-registry -o jsonpath='{.spec.host}')
  ensure namespace $project
  ko login "$route" --username unused --password-stdin <<<"$token"
  export KO_DOCKER_REPO=$route/$project
}

# print_login prints a login that can only pull the images.
print_login() {
  local password
  ensure serviceaccount puller -n $project >&2
  oc policy add-role-to-user system:image-puller -z puller -n $project >&2
  oc apply -n $project -f - >&2 <<'MANIFEST'
{"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
 "metadata": {"name": "puller", "annotations": {"kubernetes.io/service-account.name": "puller"}}}
MANIFEST
  password=$(oc wait secret/puller -n $project --for=jsonpath='{.data.token}' -o go-template='{{.data.token | base64decode}}') || return
  printf '{"auths": {"%s": {"username": "puller", "password": "%s"}}}' $internal "$password"
}

# share_login NAMESPACE creates the namespace if it is missing, and its pull secret.
share_login() {
  ensure namespace "$1"
  ensure secret docker-registry guestcluster-registry -n "$1" --from-file=.dockerconfigjson=/dev/stdin <<<"$login"
}

for program in oc kubectl ko; do
  command -v $program >/dev/null || refuse "$program is missing: install it"
done
token=$(oc whoami --show-token) || refuse "the registry needs a token: run oc login, instead of using the installer's kubeconfig"
hack/check-crds.sh
open_registry
shopt -s inherit_errexit 2>/dev/null || true # The bash of macOS lacks this option.
login=$(print_login)
make --no-print-directory deploy KO=hack/deploy-openshift.sh
for namespace in guestcluster-system guestcluster-bundles ${NAMESPACES:-}; do
  share_login "$namespace"
done
ensure configmap config-controller -n guestcluster-system --from-literal=step-pull-secrets=guestcluster-registry
oc patch deployment guestcluster-controller -n guestcluster-system \
  -p '{"spec": {"template": {"spec": {"imagePullSecrets": [{"name": "guestcluster-registry"}]}}}}'
oc rollout status -n guestcluster-system deployment/guestcluster-controller --timeout=10m
if [ -n "${QUICKSTART:-}" ]; then
  share_login guestcluster-pods
  make --no-print-directory quickstart-pods KO=hack/deploy-openshift.sh
  oc secrets link quickstart guestcluster-registry --for=pull -n guestcluster-pods
fi
