#!/usr/bin/env bash
# Installs the checkout on the current OpenShift cluster, with the images in the cluster's own registry: make deploy-openshift.
# NAMESPACES names namespaces to create. QUICKSTART=1 or QUICKSTART=unprivileged also creates that quickstart's pool.
set -euo pipefail
cd "$(dirname "$0")/.."

internal='image-registry.openshift-image-registry.svc:5000'
project=guestcluster-images
controller=(deployment/guestcluster-controller -n guestcluster-system)
settings=(configmap/config-controller -n guestcluster-system)
# Up to commit c0b44ec9, this script created a pull secret of this name in each namespace.
old_secret=guestcluster-registry
manual=docs/install/registry.md#if-you-have-pull-secrets

# The Makefile calls this script as ko. The nodes know the registry by another name than this machine does.
if [ "${1:-}" = apply ]; then
  shift
  manifests=$(ko resolve --base-import-paths --sbom=none "$@" | sed "s|${KO_DOCKER_REPO%%/*}|$internal|g")
  exec oc apply -f - <<<"$manifests"
fi

say() { echo "deploy-openshift: $*"; }
refuse() { say "$@" >&2; exit 2; }

# ensure_namespace does not use apply, which would remove the labels that an earlier apply has set.
ensure_namespace() {
  local found
  found=$(oc get namespace "$1" --ignore-not-found -o name)
  [ -n "$found" ] || oc create namespace "$1"
}

# refuse_foreign_logins stops before it moves an installation to a registry for which its pods would have no login.
# A pod that names a pull secret does not get the one of its ServiceAccount.
refuse_foreign_logins() {
  [[ $image && $image != "$internal"/* ]] || return 0
  [ -z "$controller_secrets$step_secrets" ] || refuse "nothing was changed: Guestcluster now pulls from ${image%%/*}, and its pull" \
    "secrets would replace the login for the cluster's registry. Upgrade with make deploy, or remove them: see $manual"
}

# give_ko_the_token adds a login to the environment, because ko login would store it in the user's Docker configuration.
give_ko_the_token() {
  local login others
  login=$(printf 'unused:%s' "$token" | base64 | tr -d '\n')
  # The variable may have logins already. ko ignores all of it if an entry has another form than these.
  others=$(tr -d '[:space:]' <<<"${DOCKER_AUTH_CONFIG:-}" | grep -oE '"[^"]+":\{"auth":"[^"]+"\}' | tr '\n' , || true)
  export DOCKER_AUTH_CONFIG="{\"auths\":{$others\"$1\":{\"auth\":\"$login\"}}}"
  # ko reads that variable only if it finds a file with logins: Docker's, or else the first of podman's.
  # An empty file therefore comes last.
  for REGISTRY_AUTH_FILE in "${REGISTRY_AUTH_FILE:-}" \
    {"${XDG_RUNTIME_DIR:-}","${XDG_CONFIG_HOME:-$HOME/.config}"}/containers/auth.json /dev/null; do
    [ ! -f "$REGISTRY_AUTH_FILE" ] || break
  done
  export REGISTRY_AUTH_FILE
}

open_registry() {
  local route state exposed config=configs.imageregistry.operator.openshift.io/cluster
  state=$(oc get $config -o jsonpath='{.spec.managementState}')
  [ "$state" != Removed ] || refuse "the cluster's registry is turned off, as after an installation on bare metal:" \
    "see docs/install/registry.md#turn-on-the-registry, or use make deploy with another registry"
  exposed=$(oc get $config -o jsonpath='{.spec.defaultRoute}')
  [ "$exposed" = true ] || say "turning on the registry's Route, which restarts OpenShift's API servers." \
    "On a single node this command can fail meanwhile: wait five minutes, and repeat it"
  oc patch $config --type=merge -p '{"spec":{"defaultRoute":true}}'
  oc wait -n openshift-image-registry route/default-route --for=create --timeout=2m
  route=$(oc get route default-route -n openshift-image-registry -o jsonpath='{.spec.host}')
  ensure_namespace $project
  give_ko_the_token "$route"
  export KO_DOCKER_REPO=$route/$project
}

allow_pulls() {
  oc create rolebinding guestcluster-image-pullers -n $project --clusterrole=system:image-puller \
    --group=system:serviceaccounts --dry-run=client -o yaml | oc auth reconcile -f -
}

# wait_for_login runs before the Deployment exists, because a pod gets its account's pull secrets only when it is created.
# OpenShift adds the login late while its controller manager restarts, as it does after a change of the registry's Route.
wait_for_login() {
  oc apply -f config/100-namespace.yaml -f config/200-serviceaccount.yaml
  say "waiting until OpenShift gives the controller's ServiceAccount a login for the registry"
  oc wait -n guestcluster-system serviceaccount/guestcluster-controller \
    --for=jsonpath='{.imagePullSecrets[0].name}' --timeout=10m
}

# has_only_old_login succeeds if the setting, and its Secret in every namespace, are as this script once wrote them.
has_only_old_login() {
  local logins login='^\{"auths": \{"'$internal'": \{"username": "puller", "password": "[^"]*"\}\}\}$'
  [ "$step_secrets" = $old_secret ] || return 1
  logins=$(oc get secrets --all-namespaces --field-selector=metadata.name=$old_secret \
    -o go-template='{{range .items}}{{range .data}}{{base64decode .}}{{end}}{{end}}') || return 1
  ! grep -qvE "$login" <<<"$logins"
}

# has_no_other_pull_secret fails if other pull secrets would replace the accounts' own login, once the old one is removed.
has_no_other_pull_secret() {
  local templates flags
  templates=$(oc get configmaps --all-namespaces --field-selector=metadata.name=config-defaults \
    -o jsonpath='{.items[*].data.default-pod-template}') || return 1
  flags=$(oc get "${controller[@]}" -o jsonpath='{.spec.template.spec.containers[0].args}') || return 1
  [ "${controller_secrets:-$old_secret}" = $old_secret ] || return 1
  [[ $templates != *imagePullSecrets* && $flags != *step-pull-secret* ]]
}

# stop_using_old_login keeps the Secrets and their token, because running pods and CI accounts may still name them.
stop_using_old_login() {
  oc patch "${controller[@]}" -p "spec: {template: {spec: {imagePullSecrets: [{name: $old_secret, \$patch: delete}]}}}"
  oc patch "${settings[@]}" --type=json \
    -p "[{op: test, path: /data/step-pull-secrets, value: $old_secret}, {op: remove, path: /data/step-pull-secrets}]"
  step_secrets=
  say "removed the setting step-pull-secrets. The Secrets $old_secret and their token stay: see $manual"
}

case ${QUICKSTART:-} in
'') quickstart= ;;
unprivileged) quickstart='quickstart-unprivileged' ;;
[Uu]* | *riv*) refuse "QUICKSTART must be 1 for the pool of type pod, or unprivileged" ;;
*) quickstart='quickstart-pods' ;;
esac
for program in oc kubectl ko; do
  command -v $program >/dev/null || refuse "$program is missing: install it"
done
[[ ! $(ko version) =~ ^v?0\.1[0-8]\. ]] || refuse "ko is too old: go install github.com/google/ko@v0.19.1"
token=$(oc whoami --show-token) || refuse "the registry needs a token: run oc login, instead of using the installer's kubeconfig"
hack/check-crds.sh
step_secrets=$(oc get "${settings[@]}" --ignore-not-found -o jsonpath='{.data.step-pull-secrets}')
installed=$(oc get "${controller[@]}" --ignore-not-found \
  -o jsonpath='{.spec.template.spec.containers[0].image} {.spec.template.spec.imagePullSecrets[*].name}')
read -r image controller_secrets <<<"$installed"
refuse_foreign_logins
open_registry
allow_pulls
wait_for_login
make --no-print-directory deploy KO=hack/deploy-openshift.sh
for namespace in ${NAMESPACES:-}; do
  ensure_namespace "$namespace"
done
if has_only_old_login && has_no_other_pull_secret; then stop_using_old_login; fi
[ -z "$step_secrets" ] || say "the setting step-pull-secrets stays, because you have logins of your own. It replaces the" \
  "accounts' own login, so each new namespace needs the Secrets $step_secrets, with a login for $internal." \
  "Copy them there, or remove the setting: see $manual"
oc rollout status "${controller[@]}" --timeout=10m
[ -z "$quickstart" ] || make --no-print-directory $quickstart KO=hack/deploy-openshift.sh
say "every ServiceAccount of the cluster can pull the images in namespace $project, so push nothing private there"
