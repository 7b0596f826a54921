#!/usr/bin/env bash
# Uninstalls Guestcluster. Needs only kubectl and bash 3.2, and can be repeated.
set -euo pipefail

usage='usage: bash uninstall.sh [OPTION...]

Lists what it will destroy, asks, destroys all clusters and removes Guestcluster.

  --dry-run         only list
  --yes             do not ask
  --context NAME    kubeconfig context (default: the current one)
  --timeout N[smh]  limit of each wait (default: 25m)
  --clusters-only   leave the installation for Helm, OLM or clusterctl to remove
  --keep-opt-ins    leave the labels, RBAC and Tasks that you added, for a reinstall
  --purge           delete the namespaces guestcluster-system, -bundles, -pods and
                    -quickstart even if they hold your own objects

Set KUBECTL to use another command, such as oc.'

group=guestcluster.opdev.io
capi=infrastructure.cluster.x-k8s.io
system=guestcluster-system
pod_security=pod-security.kubernetes.io/enforce
controller=deployment/guestcluster-controller
# The admission policy guestcluster-deletion requires this annotation.
confirmation=$group/confirm-deletion=true
# In the order of deletion.
kinds="clusterleases clusterpools clusterinstances crcbundles hostinventories hosts"
# The other operator has CRDs of these names too.
shared_kinds="clusterleases clusterpools clusterinstances crcbundles"
other_operator="the operator github.com/opdev/guestcluster"
# Users copy Tasks and Pipelines together with their labels, so these are known by name.
shipped=" acquire-cluster load-image release-cluster smoke-test boot-vm bootstrap-machine check-hosts create-datavolume \
create-golden-volume create-hosted-cluster create-node-pool fetch-bundle fix-up-guest gather prepare-bundle \
provision-crc provision-hcp provision-host provision-pod publish-bundle publish-kubeconfig reset-host "

dry_run='' yes='' clusters_only='' keep_opt_ins='' purge='' context='' timeout=25m
# Lines of "apiVersion kind namespace name"; the namespace of a cluster-scoped object is "-".
doomed='' purged='' kept=''

say() { echo "uninstall: $*"; }
fail() { say "$*" >&2; exit 1; }
misuse() { printf 'uninstall: %s\n%s\n' "$1" "$usage" >&2; exit 2; }
k() { ${KUBECTL:-kubectl} ${context:+"--context=$context"} "$@"; }

parse() {
  while [ $# -gt 0 ]; do
    case $1 in
    --dry-run) dry_run=1 ;;
    --yes | -y) yes=1 ;;
    --clusters-only) clusters_only=1 ;;
    --keep-opt-ins) keep_opt_ins=1 ;;
    --purge) purge=1 ;;
    --context=* | --timeout=*) set -- - "${1%%=*}" "${1#*=}" "${@:2}" ;;
    --context | --timeout)
      [[ ${2:--} != -* ]] || misuse "$1 needs a value"
      printf -v "${1#--}" %s "$2"
      shift
      ;;
    --help | -h) echo "$usage"; exit ;;
    *) misuse "unknown argument '$1'" ;;
    esac
    shift
  done
  [[ $timeout =~ ^[1-9][0-9]*[smh]$ ]] || misuse "--timeout is '$timeout': use a duration such as 90s or 25m"
  seconds=${timeout%?}
  case $timeout in *m) seconds=$((seconds * 60)) ;; *h) seconds=$((seconds * 3600)) ;; esac
}

connect() {
  # The context is pinned, because it could be switched in another terminal.
  [ -n "$context" ] || context=$(k config current-context 2>/dev/null) || true
  # A table, because every other format downloads all schemas.
  crds=$(k get crd --no-headers --ignore-not-found | while read -r name _; do printf '%s ' "$name"; done) ||
    fail "cannot list CRDs, so nothing was removed; check kubectl's context and your permissions"
  echo "Context: ${context:-none}"
  [ -z "$context" ] || echo "Server:  $(k config view --minify -o 'jsonpath={.clusters[0].cluster.server}')"
}

served() { [[ " $crds " == *" $1 "* ]]; }

# all VERB RESOURCE ARGS... acts in all namespaces, and accepts a CRD that is absent or vanishes meanwhile.
all() {
  local crd
  served "$2" || return 0
  k "$@" --all-namespaces --ignore-not-found && return
  crd=$(k get crd "$2" --ignore-not-found -o name) && [ -z "$crd" ]
}

section() { [ -z "$2" ] || printf '\n%s:\n  %s\n' "$1" "${2//$'\n'/$'\n'  }"; }

# owned_by OWNER RESOURCE prints "apiVersion kind namespace name" for the objects of OWNER, which is "us" or "other".
# The rules are those of internal/base/foreign.
owned_by() {
  all get "$2" -o go-template='{{range .items}}{{$owner := "us"}}
    {{- range .metadata.finalizers}}{{if eq . "'$group'/cleanup" "'$group'/release"}}{{$owner = "other"}}{{end}}{{end}}
    {{- range .metadata.managedFields}}{{if and (eq (print .manager) "manager") (eq (print .subresource) "status")}}{{$owner = "other"}}{{end}}{{end}}
    {{- if or .spec.poolRef.uid .status.instanceRef.uid (and .spec.type (not (eq (print .spec.type) "crc" "hcp")))}}{{$owner = "us"}}{{end}}
    {{- if and (eq .kind "CRCBundle") .metadata.labels}}{{if eq (print (index .metadata.labels "app.kubernetes.io/managed-by")) "guestcluster"}}{{$owner = "us"}}{{end}}{{end}}
    {{- if eq $owner "'"$1"'"}}{{.apiVersion}} {{.kind}} {{or .metadata.namespace "-"}} {{.metadata.name}}{{"\n"}}{{end}}{{end}}'
}

# find_other_operator sets $others to its Deployment, CRDs and objects. Its CRDs are removed from $crds.
find_other_operator() {
  local kind categories found
  others=$(k get deployments --all-namespaces -l 'control-plane=controller-manager,app.kubernetes.io/name in (guestcluster-operator,guestcluster)' \
    -o 'jsonpath={range .items[*]}apps/v1 Deployment {.metadata.namespace} {.metadata.name}{"\n"}{end}')
  for kind in $shared_kinds; do
    served "$kind.$group" || continue
    categories=$(k get crd "$kind.$group" --ignore-not-found -o 'jsonpath={.metadata.uid} {.spec.names.categories}')
    if [[ $categories && $categories != *guestcluster* ]]; then
      crds=" $crds" crds=${crds/ $kind.$group / } found="apiextensions.k8s.io/v1 CustomResourceDefinition - $kind.$group"
    else
      found=$(owned_by other "$kind.$group")
    fi
    [ -z "$found" ] || others+=${others:+$'\n'}$found
  done
}

# find_other_provider sets $other_crds to another Cluster API provider's CRDs of the same names, and removes them from $crds.
# The rule is that of check-crds.sh.
find_other_provider() {
  local name found spec='.spec.versions[?(@.name=="v1alpha1")].schema.openAPIV3Schema.properties.spec.properties'
  for name in {sshclusters,sshclustertemplates,sshmachines,sshmachinetemplates}.$capi; do
    served "$name" || continue
    found=$(k get crd "$name" --ignore-not-found -o "jsonpath={.kind} {$spec.inventoryRef.type}{$spec.template.properties.spec.properties.inventoryRef.type}")
    [[ ! $found || $found == *object ]] || crds=" $crds" crds=${crds/ $name / } other_crds+=${other_crds:+$'\n'}$name
  done
}

# shared CRD is true for a CRD that the other operator needs.
shared() { [[ $others && $1 == *.$group && " $shared_kinds " == *" ${1%%.*} "* ]]; }

# own_rows RESOURCE copies a table without the rows of the other operator's objects.
own_rows() {
  local own row namespace name
  own=$(owned_by us "$1")$'\n'
  while IFS= read -r row; do
    read -r namespace name _ <<<"$row"
    [[ $namespace != NAMESPACE && $own != *" ${namespace/<none>/-} $name"$'\n'* ]] || echo "$row"
  done
}

# table TITLE RESOURCE COLUMNS prints a section and adds it to $listed.
table() {
  local rows
  rows=$(all get "$2" -o "custom-columns=NAMESPACE:.metadata.namespace,NAME:.metadata.name,$3")
  ! shared "$2" || rows=$(own_rows "$2" <<<"$rows")
  [[ $rows == *$'\n'* ]] || return 0
  section "$1" "$rows"
  listed+=" $2"
}

list_clusters() {
  local external cluster='CLUSTER:.metadata.labels.cluster\.x-k8s\.io/cluster-name'
  listed=
  table "Leases to end" "clusterleases.$group" PHASE:.status.phase,INSTANCE:.status.instanceRef.name,HOLDER:.spec.holderRef.name,REQUESTED-BY:.spec.requestedBy
  table "Pools to delete" "clusterpools.$group" TYPE:.spec.type
  table "Clusters to destroy" "clusterinstances.$group" TYPE:.spec.type,PHASE:.status.phase,LEASE:.spec.claimRef.leaseName
  external=$(all get "clusterinstances.$group" -o go-template='{{range .items}}
    {{- if or .spec.provisioning.deprovisionPipeline (eq (print .spec.template.exposure.type) "External")}}
    {{- .metadata.namespace}}/{{.metadata.name}}: {{with .spec.provisioning.deprovisionPipeline}}destroyed by Pipeline {{.}}
    {{- else}}no deprovision Pipeline, so delete it yourself{{end}}{{"\n"}}{{end}}{{end}}')
  section "External clusters among them" "$external"
  table "Bundles to delete, with their volumes" "crcbundles.$group" PHASE:.status.phase
  table "Host inventories to delete" "hostinventories.$group" HOSTS:.status.totalHosts
  table "Hosts to remove, after a reset if they are in use" "hosts.$group" ADDRESS:.spec.address,PHASE:.status.phase,CONSUMER:.spec.consumerRef.name
  table "Cluster API clusters that block the removal" "sshclusters.$capi" "$cluster"
  table "Cluster API machines that block the removal" "sshmachines.$capi" "$cluster"
  table "Cluster API cluster templates to delete" "sshclustertemplates.$capi" CREATED:.metadata.creationTimestamp
  table "Cluster API machine templates to delete" "sshmachinetemplates.$capi" CREATED:.metadata.creationTimestamp
}

# objects ARGS... prints "apiVersion kind namespace name [labelled]" for objects without an owner.
objects() {
  k get "$@" -o go-template='{{range .items}}{{if not .metadata.ownerReferences}}
    {{- .apiVersion}} {{.kind}} {{or .metadata.namespace "-"}} {{.metadata.name}}{{with .metadata.labels}}
    {{- if eq "guestcluster" (print (index . "app.kubernetes.io/part-of")) (print (index . "app.kubernetes.io/managed-by"))}} labelled{{end}}
    {{- end}}{{"\n"}}{{end}}{{end}}'
}

# ours KIND NAMESPACE NAME LABELLED recognizes what the release, the quickstart and init create.
ours() {
  case $1/$3 in
  RoleBinding/guestcluster-namespace | RoleBinding/guestcluster-lease-namespace | RoleBinding/guestcluster-bind-*) ;;
  RoleBinding/guestcluster-pod-nodes | RoleBinding/guestcluster-node-scc) ;;
  RoleBinding/guestcluster-lessee | RoleBinding/guestcluster-lessee-kubeconfig) ;;
  ClusterRole/single-pod-kubernetes-steps | ClusterRole*/guestcluster-bind-single-pod-kubernetes-steps) ;;
  ClusterRoleBinding/guestcluster-hosted-routes) ;;
  ClusterRole*/*) [[ $4 && $3 == guestcluster-* ]] ;;
  Task/boot-kubernetes | Pipeline/single-pod-kubernetes | Lease/*) [ "$2" = $system ] ;;
  PipelineRun/first-run) [ "$2" = guestcluster-quickstart ] ;;
  PipelineRun/first-run-*) [[ $2 == guestcluster-pods || $2 == guestcluster-quickstart ]] ;;
  Task/* | Pipeline/*) [[ $4 && $shipped == *" $3 "* ]] ;;
  *) [ -n "$4" ] ;;
  esac
}

# automatic KIND NAME recognizes what Kubernetes and OpenShift add to every namespace.
automatic() {
  case $1/$2 in
  ServiceAccount/default | ServiceAccount/builder | ServiceAccount/deployer | ServiceAccount/pipeline) ;;
  ConfigMap/kube-root-ca.crt | ConfigMap/openshift-service-ca.crt | ConfigMap/config-*-cabundle) ;;
  RoleBinding/system:* | RoleBinding/pipelines-scc-rolebinding | RoleBinding/openshift-pipelines-edit) ;;
  *) return 1 ;;
  esac
}

# find_resources sets $resources to the namespaced resources that can hold a user's data.
find_resources() {
  local names name
  # An unavailable aggregated API fails the command after the others are printed.
  names=$(k api-resources --namespaced --verbs=list,delete -o name) || [ -n "$names" ]
  resources=
  for name in $names; do
    case $name in
    events | events.events.k8s.io | endpoints | *.$group | *.authorization.openshift.io | clusterserviceversions.*) ;;
    *) resources+=${resources:+,}$name ;;
    esac
  done
}

# plan_namespace NAME selects the whole namespace, or only our objects if it holds others.
plan_namespace() {
  local found version kind namespace name labelled own='' foreign=''
  found=$(k get namespace "$1" --ignore-not-found -o name)
  [ -n "$found" ] || return 0
  found=$(objects "$resources" -n "$1")
  while read -r version kind namespace name labelled; do
    if ours "$kind" "$namespace" "$name" "$labelled"; then
      own+="$version $kind $namespace $name"$'\n'
    elif [ -n "$name" ] && ! automatic "$kind" "$name"; then
      foreign+="$version $kind $namespace $name"$'\n'
    fi
  done <<<"$found"
  if [[ $others || ($foreign && ! $purge) ]]; then
    doomed+=$own kept+=$foreign
  else
    doomed+="v1 Namespace - $1"$'\n' purged+=$foreign
  fi
}

deletable_crds() {
  local name
  for name in $crds; do
    ! shared "$name" || continue
    case $name in
    *.$group | sshclusters.$capi | sshclustertemplates.$capi | sshmachines.$capi | sshmachinetemplates.$capi) echo "$name" ;;
    esac
  done
}

# crd_lines NAMES prints "apiVersion kind namespace name".
crd_lines() {
  local name
  for name in $1; do echo "apiextensions.k8s.io/v1 CustomResourceDefinition - $name"; done
}

# plan_handover selects what OLM or clusterctl deletes next. Any other installation keeps its protection.
plan_handover() {
  case $deployment in
  *ClusterServiceVersion* | *ClusterExtension*) protected=$(crd_lines "$(deletable_crds)") ;;
  *infrastructure-guestcluster*) protected=$(crd_lines "$(deletable_crds)" && echo "v1 Namespace - $system") ;;
  esac
  section "Objects that get the annotation $confirmation, so that OLM or clusterctl can delete them" "$(describe "$protected")"
}

plan_installation() {
  local found version kind namespace name labelled rbac=rbac.authorization.k8s.io
  local namespaces="$system guestcluster-bundles guestcluster-pods guestcluster-quickstart"
  local scattered=clusterrolebindings.$rbac,clusterroles.$rbac,rolebindings.$rbac,serviceaccounts
  find_resources
  for namespace in $namespaces; do plan_namespace "$namespace"; done
  ! served tasks.tekton.dev || scattered+=,tasks.tekton.dev
  found=$(objects "$scattered" --all-namespaces)
  while read -r version kind namespace name labelled; do
    [[ " $namespaces " != *" $namespace "* ]] || continue
    [[ ! $keep_opt_ins || ($namespace == - && $labelled) ]] || continue
    # init creates these for custom Pipelines.
    [[ ! $keep_opt_ins || $name != guestcluster-bind-* || $name =~ ^guestcluster-bind-provision-(crc|hcp)$ ]] || continue
    case $kind/$name in
    ClusterRole* | */guestcluster-* | ServiceAccount/pipeline | Task/acquire-cluster | Task/load-image | Task/release-cluster)
      ! ours "$kind" "$namespace" "$name" "$labelled" || doomed+="$version $kind $namespace $name"$'\n'
      ;;
    esac
  done <<<"$found"
  found=$(k api-resources --api-group=admissionregistration.k8s.io -o name) || true
  if [[ $found == *validatingadmissionpolicies* ]]; then
    for name in guestcluster-{claims,deletion,open-pools,namespace-hosts,namespace-instances,namespace-pools}; do
      found=$(objects validatingadmissionpolicybindings,validatingadmissionpolicies --field-selector=metadata.name=$name)
      [ -z "$found" ] || doomed+=${found// labelled/}$'\n'
    done
  fi
  own_crds=$(deletable_crds)
  protected=$(crd_lines "$own_crds")$'\n'
  for name in "Namespace - $system" "Namespace - guestcluster-bundles" "ConfigMap guestcluster-bundles trusted-ca"; do
    [[ $doomed != *"v1 $name"$'\n'* ]] || protected+="v1 $name"$'\n'
  done
  protected=${protected#$'\n'}
  # The other operator uses the same label.
  [ -n "$keep_opt_ins$others" ] || enabled=$(k get namespaces -l "$group/enabled" -o name)
  # Lines of "namespace [level]". A level that was changed after init is kept.
  [ -n "$keep_opt_ins" ] || pod_nodes=$(k get namespaces -l "$group/pod-nodes" -o go-template='{{range .items}}{{.metadata.name}}
    {{- if eq (print (index .metadata.labels "'$pod_security'")) "privileged"}}{{range $key, $level := .metadata.annotations}}
    {{- if eq $key "'$group'/previous-pod-security"}} {{or $level "none"}}{{end}}{{end}}{{end}}{{"\n"}}{{end}}')
  section "CRDs to delete" "$own_crds"
  section "Objects to delete" "$(describe "$doomed")"
  section "Namespaces that lose the label $group/enabled" "$enabled"
  section "Namespaces that lose the label $group/pod-nodes, with their restored Pod Security level" "$pod_nodes"
  section "Your objects that --purge deletes" "$(describe "$purged")"
  section "Your objects that stay, with their namespaces" "$(describe "$kept")"
}

describe() {
  local version kind namespace name
  while read -r version kind namespace name; do
    namespace=${namespace#-}
    [ -z "$name" ] || echo "$kind ${namespace:+$namespace/}$name"
  done <<<"$1"
}

# refuse_if_blocked sets $deployment to the controller's replicas and managers.
refuse_if_blocked() {
  [[ $listed != *sshclusters.* && $listed != *sshmachines.* ]] ||
    fail "Cluster API clusters exist, so nothing was removed; delete them first: kubectl delete clusters.cluster.x-k8s.io -n NAMESPACE NAME"
  deployment=$(k get $controller -n $system --ignore-not-found -o 'jsonpath={.spec.replicas} {.metadata.ownerReferences[*].kind} {.metadata.labels.olm\.operatorframework\.io/owner-kind} {.metadata.labels.cluster\.x-k8s\.io/provider} helm={.metadata.annotations.meta\.helm\.sh/release-name}')
  [[ ($deployment != *ClusterServiceVersion* && $deployment != *ClusterExtension*) || $clusters_only ]] ||
    fail "OLM manages the controller, so nothing was removed; run with --clusters-only, remove the operator, then run again"
  [[ $deployment != *helm=?* || $clusters_only$purge ]] ||
    fail "Helm manages the controller, so nothing was removed; run with --clusters-only, then 'helm uninstall', then run again"
  [[ $listed != *$group* || $deployment == [1-9]* ]] ||
    fail "the controller is not running, and only it can destroy the clusters; nothing was removed. Run 'kubectl apply -f release.yaml', then this script again"
}

confirm() {
  local answer=''
  [ -z "$yes" ] || return 0
  printf 'Destroy all of this in context %s? Type yes: ' "${context:-none}"
  read -r answer || echo
  [ "${answer%$'\r'}" = yes ] || fail "not confirmed, so nothing was removed; in a script, pass --yes"
}

# on_listed LINES VERB ARGS... acts on the objects in lines of "apiVersion kind namespace name".
on_listed() {
  local version kind namespace name
  [ -n "$1" ] || return 0
  while read -r version kind namespace name; do
    [ -z "$name" ] || printf '{"apiVersion":"%s","kind":"%s","metadata":{"namespace":"%s","name":"%s"}}\n' "$version" "$kind" "${namespace#-}" "$name"
  done <<<"$1" | k "${@:2}" -f -
}

delete_listed() { on_listed "$1" delete --ignore-not-found "${@:2}"; }

confirm_deletion() { on_listed "$protected" annotate --overwrite "$confirmation" >/dev/null; }

# delete_own RESOURCE ARGS... deletes all objects but those of the other operator.
delete_own() {
  local own
  shared "$1" || { all delete "$@" --all; return; }
  own=$(owned_by us "$1") && delete_listed "$own" "${@:2}"
}

destroy_clusters() {
  local kind
  # Pools first, without waiting: they would replace the clusters that the leases release.
  delete_own "clusterpools.$group" --wait=false
  for kind in $kinds; do
    served "$kind.$group" || continue
    say "deleting all $kind and waiting"
    delete_own "$kind.$group" --timeout="$timeout" ||
      fail "$kind remain, so the installation was kept; fix what 'kubectl describe $kind.$group -A' reports, check the controller's pod, and run this script again"
  done
}

# The garbage collector cannot delete an object once the CRD of its owner is gone.
await_dependents() {
  local left deadline=$((SECONDS + seconds))
  [ -n "$own_crds$listed" ] || return 0
  while true; do
    left=$(k get pods,secrets,configmaps,services,persistentvolumeclaims --all-namespaces -l app.kubernetes.io/managed-by=guestcluster \
      -o go-template='{{range $o := .items}}{{if not .metadata.deletionTimestamp}}{{range .metadata.ownerReferences}}
      {{- if eq .apiVersion "'$group'/v1alpha1"}} {{$o.kind}} {{$o.metadata.namespace}}/{{$o.metadata.name}}{{end}}{{end}}{{end}}{{end}}')
    [ -n "$left" ] || return 0
    [ $SECONDS -lt $deadline ] || fail "the garbage collector has not deleted$left; delete them and run this script again"
    sleep 2
  done
}

# A CustomRun belongs to the user's PipelineRun, and our finalizer would block its deletion forever.
remove_finalizers() {
  local found namespace name index finalizer=$group/custom-run
  found=$(all get customruns.tekton.dev -o go-template='{{range $o := .items}}{{range $i, $f := .metadata.finalizers}}
    {{- if eq $f "'$finalizer'"}}{{$o.metadata.namespace}} {{$o.metadata.name}} {{$i}}{{"\n"}}{{end}}{{end}}{{end}}')
  [ -n "$found" ] || return 0
  while read -r namespace name index; do
    k patch customruns.tekton.dev "$name" -n "$namespace" --type=json \
      -p '[{"op":"test","path":"/metadata/finalizers/'"$index"'","value":"'$finalizer'"},{"op":"remove","path":"/metadata/finalizers/'"$index"'"}]'
  done <<<"$found"
}

disable_pod_nodes() {
  local namespace level
  [ -n "$pod_nodes" ] || return 0
  while read -r namespace level; do
    case $level in
    '') ;;
    none) level=",\"$pod_security\":null" ;;
    *) level=",\"$pod_security\":\"$level\"" ;;
    esac
    k patch namespace "$namespace" --type=merge \
      -p '{"metadata":{"annotations":{"'$group'/previous-pod-security":null},"labels":{"'$group'/pod-nodes":null'"$level"'}}}'
  done <<<"$pod_nodes"
}

remove_installation() {
  say "removing the installation"
  # A terminating CRD can vanish meanwhile. After any other error, the policy refuses the deletion.
  confirm_deletion || true
  # The controller outlives the CRDs, to finalize leases that CI has created meanwhile.
  [ -z "$own_crds" ] || k delete crd $own_crds --ignore-not-found --timeout="$timeout"
  k delete $controller -n $system --cascade=foreground --ignore-not-found --timeout="$timeout"
  remove_finalizers
  [ -z "$enabled" ] || k label namespaces -l "$group/enabled" "$group/enabled-"
  disable_pod_nodes
  delete_listed "$doomed" --timeout="$timeout"
}

main() {
  own_crds='' other_crds='' protected='' enabled='' pod_nodes=''
  parse "$@"
  connect
  find_other_operator
  section "Objects of $other_operator that stay" "$(describe "$others")"
  [ -z "$others" ] || echo "So do the CRDs that it shares with Guestcluster, and all namespaces with their labels. See docs/install/other-projects.md."
  find_other_provider
  section "CRDs of another Cluster API provider that stay" "$other_crds"
  list_clusters
  refuse_if_blocked
  if [ -n "$clusters_only" ]; then plan_handover; else plan_installation; fi
  echo
  [ -n "$listed$own_crds$protected$doomed$enabled$pod_nodes" ] || { say "nothing to remove"; return; }
  [ -z "$dry_run" ] || { say "dry run, nothing was removed"; return; }
  confirm
  destroy_clusters
  await_dependents
  if [ -n "$clusters_only" ]; then confirm_deletion; else remove_installation; fi
  say "done${others:+; the objects and CRDs of $other_operator were kept}"
}

main "$@"
