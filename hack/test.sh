#!/usr/bin/env bash
# Runs the stages of a test tier: hack/test.sh [default|release|all].
# STAGES="a b" runs only those stages. The last line counts the tests.
# SHOW=tests prints the arguments of each stage's go test instead.
# shellcheck disable=SC2034 # only and except read the lists by name
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source hack/test-env.sh

tier=${1:-default}
case $tier in
default) stages=(unit promql apiserver faults upgrade) ;;
release) stages=(
  verify unit promql apiserver faults release
  guests network conformance hosts e2e plain capi remote install kind olm upgrade
) ;;
all) stages=(unit promql release compat rig apiserver faults race guests network hosts vm cgroupv2 conformance capi capispecs e2e versions logins clients remote plain install kind drain operator olm upgrade) ;;
*) echo "test: unknown tier '$tier': use default, release or all" >&2; exit 2 ;;
esac
target=test-$tier
[ "$tier" != default ] || target='test'

# Each limit is about three times the time of the stage on two slow cores, and allows for the programs that its tests
# compile in their first run. In make test-all, some stages have more tests.
declare -A minutes=(
  [unit]=40 [promql]=5 [apiserver]=45 [faults]=25 [release]=10 [compat]=40 [upgrade]=75
  [guests]=40 [network]=5 [conformance]=10 [hosts]=15 [e2e]=55 [plain]=10 [capi]=35 [remote]=15
  [install]=70 [kind]=55 [olm]=50
  [rig]=20 [race]=135 [vm]=60 [cgroupv2]=150 [capispecs]=120 [versions]=40 [logins]=25 [clients]=30
  [drain]=45 [operator]=70
)
if [ "$tier" = all ]; then
  minutes+=([apiserver]=90 [faults]=90 [hosts]=180 [e2e]=300 [plain]=30 [capi]=150 [remote]=50 [install]=120)
fi

# make test sets PREFER_READY, unless its stages use the rig's Kubernetes.
if [ -n "${PREFER_READY:-}" ] && [ -n "${KUBEBUILDER_ASSETS:-}" ]; then
  echo "test: the API server comes from $KUBEBUILDER_ASSETS, as KUBEBUILDER_ASSETS says"
elif [ -n "${PREFER_READY:-}" ]; then
  source hack/choose-kubernetes.sh
  choose_kubernetes test
fi
unset PREFER_READY

# make test-e2e runs only these tests of the stages e2e, hosts and plain: full names, as go test -v prints them.
e2e_tests=(
  'TestCRC/a_pipeline_tests_on_a_leased_guest,_and_nothing_is_left'
  TestHostedClusters/a_leased_hosted_cluster_tells_what_ails_it
  TestHostLease
  TestPodLease
  TestUnstartedRunIsReplaced
  TestLeases/a_pipeline_tests_on_a_leased_cluster
  TestLeases/every_way_a_run_ends_frees_the_lease/Cancelled
  TestEveryImageIsPinnedByDigest
  TestControllerRunsRestricted
  TestOtherTasksRunInTheCINamespace
  TestMetricsAreServed
)
hosts_tests=(
  TestClaimIsExclusiveAndFollowsTheBaseline
  TestResetFencesEarlierCommands
  TestCommandThatAResetEndsIsFenced
  TestResetRestoresTheHost
  TestResetDeletesNothingThroughMountsOrLinks
)
plain_tests=(TestPlainKubernetes/custom)
# make test and make test-release leave out these top-level tests of test/broker.
slow_broker=(TestEveryDeniedWriteByType)
slow_cli=(TestKilledRunLosesItsLease TestStatusWith5000Leases)
slow_faults=('TestRealController*')
[ "$tier" != all ] || e2e_tests=() hosts_tests=() plain_tests=() slow_broker=() slow_cli=() slow_faults=()
# make test-release runs each shipped artifact and each type once, and the guards against losing data.
capi_tests=() remote_tests=() install_tests=()
if [ "$tier" = release ]; then
  hosts_tests+=(
    TestResetLosesNothingOfTheOwner
    TestForeignHostsStayUntouched
    TestCheckHostKeys
    TestWrongPasswordLocksNoAccount
  )
  e2e_tests+=(TestHostPivotAndPowerCut)
  capi_tests=(
    TestClusterAPI/create_a_cluster_with_Cluster_API_installed_after_the_controller_started
    TestClusterAPI/delete_the_cluster
    TestClusterAPI/clusterctl_generate_provider_keeps_the_components
  )
  remote_tests=(TestRemote/the_example)
  install_tests=(
    TestInstall/cluster-bootstrap
    TestInstall/krew
    TestInstall/clusterctl
    TestInstall/Tekton_bundle
    TestInstall/pods_from_a_release
    TestInstall/release
    TestInstall/helm
    TestUninstallGuards
    TestDeletingTheManifestsLosesNothing
  )
fi
# Stage olm has these tests of test/install, whose helpers it needs.
olm_tests=(TestOLM)
# Stage operator has these tests of test/demo, which compile operator-sdk.
operator_tests=(TestOperatorDemo)
# These tests of stage unit need a user namespace, which Ubuntu and Docker deny by default.
user_namespace_tests=(
  TestAnyUserCanEnterACell TestResetAgainstARandomOwner TestVolumesWithoutRoom TestARefusalInAPodNamesAMissingKubeconfig
)

# Only a developer's make test adapts to the machine. CI and the larger tiers fail instead.
may_leave_out() { [ "$tier" = default ] && [ -z "${CI:-}" ]; }

# Stages that need no rig.

stage_verify() { hack/verify.sh; }

prepare_unit() { hack/need.sh curl jq openssl qemu-img:qemu-utils ssh:openssh-client ignition-validate:ignition; }
stage_unit() {
  local flags=(-p $(($(nproc) + 1)) -tags integration)
  [ "$tier" = default ] || flags+=(-count=1) # Go's cache does not know what the programs of a test have read
  local -x RAPID_SEED=1 # without a seed, the property tests that use rapid draw other cases in each run
  local without=()
  if may_leave_out && ! unshare --map-root-user --mount --net --pid --fork --mount-proc true 2>/dev/null; then
    without=("${user_namespace_tests[@]}")
    echo "test: this system allows no user namespaces, so these tests are left out: ${without[*]}" >&2
  fi
  except without "${flags[@]}" ./pkg/... ./internal/... ./cmd/... ./tasks/... ./examples/... ./hack/... ./test/deps/... ./test/internal/... ./test/bench/queue ./test/wear ./test/compat ./test/hostconformance ./test/inlining ./test/stages
}

# No tier has this stage, because its result is random. Stage unit runs the seeds.
stage_fuzz() { TIME=5s hack/fuzz.sh; }

stage_promql() { (cd test/promql && go_test -count=1 -vet= ./...); } # a module of its own, which make verify does not vet

stage_release() { (cd hack/release && go_test -count=1 -tags integration ./...); } # a module of its own

stage_compat() { go_test -count=1 -tags integration ./test/compat/static; }

prepare_apiserver() { hack/need.sh jq; }
# apiserver and faults have the same tags and flags, so they share compiled packages.
stage_apiserver() {
  local others=('TestFault*' 'TestRealController*' "${slow_broker[@]}" "${slow_cli[@]}")
  except others -count=1 -p 3 -parallel 12 -tags integration ./test/broker/... ./test/cli/... ./test/cel ./test/bootstrap ./test/diagnostics
}

stage_faults() {
  local slow=("${slow_broker[@]}" "${slow_faults[@]}") packages=(./test/broker)
  [ "$tier" != all ] || packages+=(./test/faults/memory ./test/bench/bind)
  except slow -run '^TestFault|^TestRealController|^TestMemoryWith|^TestReconcilesPerBind' -count=1 -p 3 -parallel 12 -tags integration "${packages[@]}"
}

# The compilation comes first, so that the stage's two processes share it.
prepare_race() { hack/need.sh gcc /usr/include/stdlib.h:libc6-dev && CGO_ENABLED=1 go build -race ./pkg/reconciler/... ./test/internal/broker ./test/internal/memoryapi; }
stage_race() {
  # On several threads, the timers of a synctest bubble share the detector's state and crash it: https://go.dev/issue/78156
  local flags=(-race -cpu 1 -count=1 -parallel 4) code=0
  local elsewhere=('TestFaultAt*' TestMemory) # the detector's own memory would count against that test's limit
  elsewhere+=(TestFaultsInRandomTraces/mixed) # they are too slow under the detector
  local -x CGO_ENABLED=1 GOGC=100 PATIENCE=10m
  half=.faults go_test "${flags[@]}" -run '^TestFaultAt' ./test/broker &
  local faults=$! # except starts further processes
  except elsewhere "${flags[@]}" ./test/broker ./pkg/reconciler/... ./pkg/steps/... ./internal/... || code=1
  wait "$faults" || code=1
  [ ! -f "$results/race.faults.json" ] || cat "$results/race.faults.json" >>"$results/race.json"
  return "$code"
}

# In the default tier, upgrade needs no rig.
prepare_upgrade() { [ "$tier" = default ] || make -s -o rig-up rig-pods; }
stage_upgrade() {
  if [ "$tier" = default ]; then
    go_test -count=1 -parallel 7 -tags integration ./test/compat/stored
  else
    go_test -count=1 -p 1 -parallel 7 -tags integration,e2e ./test/compat/stored ./pkg/steps/internal/hosttests/recorded ./test/compat/upgrade
  fi
}

# Stages for which the Makefile starts the rig: RIG_STAGES.

prepare_rig() { hack/need.sh qemu-img:qemu-utils zstd xz:xz-utils; }
stage_rig() {
  local packages
  mapfile -t packages < <(declared_tests | cut -d' ' -f1 | grep ^test/rig/ | grep -vx test/rig/hosts | sort -u) # stage hosts has that one
  except operator_tests -count=1 -tags integration,e2e "${packages[@]/#/./}" ./test/demo
}

prepare_network() { hack/need.sh ip:iproute2 iptables nft:nftables; }
stage_network() { go_test -count=1 -tags integration,e2e ./test/podnetwork ./internal/host/podnode; }

stage_guests() { go_test -count=1 -tags integration,e2e ./test/crc/...; }

prepare_hosts() { [ "$tier" = default ] || { hack/need.sh ipset sysctl:procps && make -s -o rig-up rig-pods && hack/rig-deploy.sh; }; }
stage_hosts() {
  local packages=(./test/rig/hosts ./test/internal/inspect ./pkg/steps/internal/hosttests ./pkg/steps/internal/podtests ./test/bootstrap)
  [ "$tier" = all ] || packages=(./pkg/steps/internal/hosttests)
  only hosts_tests -count=1 -p 1 -tags integration,e2e "${packages[@]}"
}

prepare_vm() { hack/need.sh qemu-system-x86_64:qemu-system-x86 mkfs.ext4:e2fsprogs && hack/rig-deploy.sh; }
stage_vm() { go_test -count=1 -tags integration,e2e ./test/vm; }

# The stage starts a second rig, from which it fills the disk of its kernel.
prepare_cgroupv2() { hack/need.sh mkfs.ext4:e2fsprogs && hack/raise-limits.sh vm.max_map_count=1048576 && make -s rig; }
stage_cgroupv2() { go_test -count=1 -tags integration,e2e ./test/cgroupv2; }

prepare_conformance() { hack/rig-deploy.sh; }
stage_conformance() { go_test -count=1 -parallel 6 -tags integration,e2e ./test/conformance; }

prepare_capi() { hack/need.sh jq && hack/rig-deploy.sh; }
stage_capi() { only capi_tests -count=1 -tags integration,e2e ./test/capi; }

# The specs are a module of their own, which the test compiles.
prepare_capispecs() { hack/rig-deploy.sh; }
stage_capispecs() { go_test -count=1 -tags integration,e2e ./test/capispecs; }

prepare_e2e() { { [ "$tier" = default ] || hack/need.sh ipset; } && make -s -o rig-up rig-pods && hack/rig-deploy.sh; }
stage_e2e() {
  local overlap=true
  [ "$tier" != all ] || overlap=false
  only e2e_tests -count=1 -parallel 6 -tags integration,e2e ./test/e2e -overlap=$overlap
}

prepare_versions() { hack/rig-deploy.sh; }
stage_versions() { go_test -count=1 -tags integration,e2e ./test/versions; }

prepare_logins() { make -s -o rig-up rig-hosts rig-pods && hack/rig-deploy.sh; }
stage_logins() { go_test -count=1 -tags integration,e2e ./test/logins; }

prepare_clients() { make -s -o rig-up rig-pods kubectl-guestcluster && hack/rig-deploy.sh; }
stage_clients() { go_test -count=1 -tags integration,e2e ./test/clients; }

prepare_remote() { hack/need.sh curl && make -s -o rig-up rig-remote && hack/rig-deploy.sh; }
stage_remote() { only remote_tests -count=1 -tags integration,e2e ./test/remote; }

prepare_plain() { hack/rig-deploy.sh; }
stage_plain() { only plain_tests -count=1 -parallel 3 -tags integration,e2e ./test/plain; }

prepare_install() { hack/need.sh git; }
stage_install() {
  only install_tests -skip "$(pattern "${olm_tests[@]}")" -count=1 -tags integration,e2e ./test/install
}

prepare_kind() { hack/need.sh curl && make -s -o rig-up rig-pods kubectl-guestcluster && hack/rig-deploy.sh; }
stage_kind() { go_test -count=1 -tags integration,e2e ./test/kind; }

prepare_drain() { go list -export ./cmd/controller ./cmd/steps >/dev/null; } # ko runs in the rig, which cannot download modules
stage_drain() { go_test -count=1 -tags integration,e2e ./test/drain; }

prepare_operator() { make -s -o rig-up rig-operator && hack/rig-deploy.sh; }
stage_operator() { only operator_tests -count=1 -tags integration,e2e ./test/demo; }

prepare_olm() { make -s -o rig-up rig-olm-prepare; }
stage_olm() { only olm_tests -count=1 -tags integration,e2e ./test/install; }

last_lines() { count_tests "$results/finished"; }

source hack/stages.sh
run_stages "${stages[@]}"
