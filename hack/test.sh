#!/usr/bin/env bash
# Runs the stages of a test tier: hack/test.sh [default|all].
# STAGES="a b" runs only those stages. Otherwise tier all skips those that have passed on
# this tree, unless AFRESH=1. The last line counts the tests.
# shellcheck disable=SC2034 # only and except read the lists by name
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source hack/test-env.sh

tier=${1:-default}
case $tier in
default) stages=(unit promql apiserver faults hosts e2e plain upgrade) ;;
all) stages=(unit fuzz promql release compat rig apiserver faults race guests network hosts vm conformance capi e2e plain install upgrade) ;;
*) echo "test: unknown tier '$tier': use default or all" >&2; exit 2 ;;
esac

# In the default tier, a stage that mostly waits runs beside an earlier one that shares nothing with it.
beside_unit=hosts beside_plain=upgrade

# The default tier runs only these end-to-end tests: full names, as go test -v prints them.
default_e2e=(
  'TestCRC/a_pipeline_tests_on_a_leased_guest,_and_nothing_is_left'
  TestHostedClusters/a_leased_hosted_cluster_tells_what_ails_it
  TestHostLease
  TestPodLease
  TestLeases/a_pipeline_tests_on_a_leased_cluster
  TestLeases/every_way_a_run_ends_frees_the_lease/Cancelled
  TestEveryImageIsPinnedByDigest
  TestControllerRunsRestricted
  TestOtherTasksRunInTheCINamespace
  TestMetricsAreServed
)
default_hosts=(
  TestClaimIsExclusiveAndFollowsTheBaseline
  TestResetFencesEarlierCommands
  TestResetRestoresTheHost
  TestResetDeletesNothingThroughMountsOrLinks
)
default_plain=(TestPlainKubernetes/custom)
default_upgrade=(TestStoredObjects)
# The default tier leaves out these top-level tests.
slow_apiserver=(
  TestBudgetSurvivesFaults
  TestNewCredentials
  TestHostPivotWithoutProbes
  TestBundleCrashBetweenAnyTwoWrites
  TestCRCCrashBetweenAnyTwoWrites
  TestEveryDeniedWriteByType
  TestHCPCrashBetweenAnyTwoWrites
  TestExposureCrashBetweenAnyTwoWrites
  TestCustomRunCrashes
  TestKilledRunLosesItsLease
  TestStatusWith5000Leases
)
slow_faults=(TestRealController TestMemoryWith1000LargeLeases TestReconcilesPerBind)
[ "$tier" = default ] || default_e2e=() default_hosts=() default_plain=() default_upgrade=() slow_apiserver=() slow_faults=()

stage_unit() {
  hack/need.sh qemu-img:qemu-utils ssh:openssh-client ignition-validate:ignition &&
    go_test -p $(($(nproc) + 1)) ./pkg/... ./internal/... ./cmd/... ./tasks/... ./examples/... ./hack/... ./test/deps/... ./test/internal/... ./test/compat ./test/demo ./test/hostconformance
}
stage_fuzz() { TIME=5s hack/fuzz.sh; }
stage_promql() { (cd test/promql && go_test -vet= ./...); } # a module of its own, which make verify does not vet
stage_release() { (cd hack/release && go_test -count=1 ./...); } # a module of its own
stage_compat() { go_test -count=1 ./test/compat/static; }
stage_rig() { hack/need.sh qemu-img:qemu-utils && go_test ./test/rig/... ./test/stages; }
# The other packages should end while test/broker runs its serial tests, which leave the CPUs idle.
stage_apiserver() { except slow_apiserver -count=1 -p 3 -parallel 12 ./test/broker/... ./test/cel/... ./test/cli/... ./test/bootstrap ./test/diagnostics; }
stage_faults() { except slow_faults -count=1 -parallel 8 ./test/faults/... ./test/bind; }
stage_race() {
  local not_race=("${slow_apiserver[@]}" TestMemory) # the detector's own memory would count against its limit
  hack/need.sh gcc ssh:openssh-client ignition-validate:ignition /usr/include/stdlib.h:libc6-dev &&
    CGO_ENABLED=1 GOGC=100 PATIENCE=10m except not_race -race -count=1 -parallel 4 -timeout 3h ./pkg/reconciler/... ./internal/... ./test/broker/...
}
stage_network() { hack/need.sh ip:iproute2 iptables nft:nftables && go_test -count=1 -tags e2e ./test/podnetwork ./internal/host/podnode; }
stage_guests() { go_test -count=1 ./test/crc/...; }
stage_hosts() {
  local packages=(./test/rig/hosts ./test/internal/inspect ./test/hosts ./test/bootstrap)
  if [ "$tier" = all ]; then hack/need.sh ipset sysctl:procps && make -s -o rig-up rig-pods || return; else packages=(./test/hosts); fi
  only default_hosts -count=1 -p 1 -tags e2e "${packages[@]}"
}
stage_vm() { hack/need.sh qemu-system-x86_64:qemu-system-x86 mkfs.ext4:e2fsprogs && hack/rig-deploy.sh && go_test -count=1 -tags e2e ./test/vm; }
stage_conformance() { hack/rig-deploy.sh && go_test -count=1 -parallel 6 -tags e2e ./test/conformance; }
stage_capi() { hack/rig-deploy.sh && go_test -count=1 -tags e2e ./test/capi; }
stage_e2e() {
  local overlap=true
  [ "$tier" = default ] || overlap=false
  make -s -o rig-up rig-pods && hack/rig-deploy.sh && only default_e2e -count=1 -parallel 6 -tags e2e ./test/e2e -overlap=$overlap
}
stage_plain() { hack/rig-deploy.sh && only default_plain -count=1 -parallel 3 -tags e2e ./test/plain; }
stage_install() { hack/need.sh git && go_test -count=1 -tags e2e ./test/install; }
stage_upgrade() {
  local packages=(./test/compat/stored ./test/compat/hostfiles ./test/compat/upgrade)
  if [ "$tier" = all ]; then make -s -o rig-up rig-pods || return; else packages=(./test/compat/stored); fi
  only default_upgrade -count=1 -p 1 -parallel 7 -tags e2e "${packages[@]}"
}

# What a stage depends on besides the files that are not Markdown.
reads_unit() { pages '.*'; }
reads_apiserver() { pages docs/security; }
reads_e2e() { pages docs/leases; }
reads_install() { pages 'docs/(quickstart.*|install|uninstall)' && code_of HEAD; } # it also installs a clone

last_lines() { count_tests "$results/finished"; }

source hack/stages.sh
run_stages "${stages[@]}"
