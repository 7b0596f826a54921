# Guestcluster: `make demo` and `make test` set everything up by themselves.
SHELL := /bin/bash
.DEFAULT_GOAL := help

# One set of flags for product, ko, rig and tests: they share one build cache. They omit debug information.
export GOFLAGS := -buildvcs=false -trimpath -gcflags=all=-dwarf=false -ldflags=-s
export CGO_ENABLED := 0

include test/rig/rig.mk

# What installs: the current cluster by default, the rig with ON="$(RIG) exec --".
ON ?=
KO ?= ko
# What make demo shows: pod (its default), crc, hcp, host, host-ha, capi, custom, remote or operator. make conformance takes host (its default) or pod.
TOPOLOGY ?=
# With TOPOLOGY=crc: openshift, or okd, which needs no pull secret.
PRESET ?=
MANIFESTS := -f config/ -f tasks/ -f pipelines/
# A benchmark that prints a table of its own needs none of go test's lines.
FIGURES := grep --line-buffered -vE '^(goos:|goarch:|pkg:|cpu:|PASS|ok |Benchmark)|ns/op'
# The tags of the tests that need other programs, and of those that also need root or the rig.
INTEGRATION := -tags integration
E2E := -tags integration,e2e
ALL_TAGS := -tags integration,e2e,kubevirt
TOOL := go tool -modfile=hack/tools.mod

.PHONY: help build generate fmt lint test unit faults soak fuzz e2e verify bench bench-bind bench-bundle test-qcow2 test-slow-volume demo deploy undeploy rig-deploy test-kubevirt tekton-bundle

##@ Try and build

help: ## show this list
	@awk -F ':.*## ' '/^##@ / { print gap "#" substr($$0, 4); gap = "\n" } \
		/^[a-z0-9-]+:.*## / { printf "%-21s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

demo: ## run a pipeline on a leased cluster; TOPOLOGY=pod (the default), crc, hcp, host, host-ha, capi, custom, remote or operator
	@hack/demo.sh "$(TOPOLOGY)" $(PRESET)

build: ## compile all packages
	go build ./...

.PHONY: kubectl-guestcluster bench-cli
kubectl-guestcluster: ## build the kubectl plugin and its completion links into bin/
	go build -ldflags "-s -w -X opdev.io/guestcluster/internal/version.version=$$(git describe --tags --always --dirty 2>/dev/null)" -o bin/ ./cmd/kubectl-guestcluster
	ln -sf kubectl-guestcluster bin/kubectl_complete-guestcluster
	ln -sf kubectl-guestcluster bin/oc_complete-guestcluster

.PHONY: cluster-bootstrap bench-bootstrap
cluster-bootstrap: ## build bin/cluster-bootstrap, for an OpenShift bootstrap node
	GOOS=linux go build -ldflags "-s -w -X opdev.io/guestcluster/internal/version.version=$$(git describe --tags --always --dirty 2>/dev/null)" -o bin/ ./cmd/cluster-bootstrap

.PHONY: cross-build
cross-build: ## compile the released programs for each platform of a release, and run go vet for macOS; the first run takes minutes for each platform
	for arch in amd64 arm64; do GOOS=linux GOARCH=$$arch go build -o /dev/null ./cmd/... ./examples/... || exit; done
	for platform in darwin/amd64 darwin/arm64 windows/amd64; do \
		GOOS=$${platform%/*} GOARCH=$${platform#*/} go build -o /dev/null ./cmd/kubectl-guestcluster || exit; done
	GOOS=darwin GOARCH=arm64 go vet ./...

##@ Install

# The platforms of the cluster's Linux nodes. If the flag is empty, ko uses KO_DEFAULTPLATFORMS or else .ko.yaml.
NODE_PLATFORMS = --platform="$$([ -n "$$KO_DEFAULTPLATFORMS" ] || $(ON) kubectl get nodes \
	-o jsonpath='{range .items[*].status.nodeInfo}{.operatingSystem}/{.architecture}{"\n"}{end}' | \
	grep '^linux/.' | sort -u | paste -sd, -)"

deploy: ## install on the current cluster, with images for its nodes' architectures
	@$(ON) bash -c 'command -v $(KO)' >/dev/null || { echo "deploy: ko is missing: go install github.com/google/ko@v0.19.1; for the rig use make rig-deploy"; exit 2; }
	$(ON) hack/check-crds.sh
	$(ON) $(KO) apply $(MANIFESTS) $(NODE_PLATFORMS)
	$(ON) hack/apply-policy.sh

.PHONY: deploy-openshift
deploy-openshift: ## install on the current OpenShift cluster, through its own registry; NAMESPACES="a b" creates those, QUICKSTART=1 or unprivileged adds a pool
	@NAMESPACES="$(NAMESPACES)" QUICKSTART="$(QUICKSTART)" hack/deploy-openshift.sh

.PHONY: quickstart-pods
quickstart-pods: ## create the quickstart's namespace and pool on the current cluster, after make deploy
	$(ON) $(KO) apply -f examples/quickstart-pods/ $(NODE_PLATFORMS)

.PHONY: quickstart-unprivileged
quickstart-unprivileged: ## the same for the quickstart without privileges
	$(ON) $(KO) apply -f examples/quickstart/ $(NODE_PLATFORMS)

undeploy: ## delete ALL pools and clusters, including leased ones, and uninstall from the current cluster
	ON="$(ON)" hack/undeploy.sh

tekton-bundle: ## push the Tasks for CI as a Tekton bundle to BUNDLE=registry/repo:tag
	@test -n "$(BUNDLE)" || { echo "usage: make tekton-bundle BUNDLE=registry/repo:tag"; exit 2; }
	$(ON) bash -o pipefail -c '$(KO) resolve -f tasks/lessee | go run ./hack/tekton-bundle $(BUNDLE_FLAGS) $(BUNDLE)'

.PHONY: clusterctl-layout
clusterctl-layout: ## write a clusterctl provider repository for VERSION=v0.1.0 to OUT=bin; RESOLVED=FILE replaces ko resolve
	@test -n "$(VERSION)" || { echo "usage: make clusterctl-layout VERSION=v0.1.0 [OUT=DIRECTORY] [RESOLVED=FILE]"; exit 2; }
	@manifests=$$($(if $(RESOLVED),cat "$(RESOLVED)",$(ON) $(KO) resolve $(MANIFESTS))) && \
		go run ./hack/clusterctl-layout -version "$(VERSION)" -out "$(or $(OUT),bin)" <<<"$$manifests"

##@ Check the sources

generate: ## regenerate clients, deep copies, CRDs and docs/reference
	hack/update-codegen.sh

fmt: ## format the sources
	gofmt -w $$(git ls-files '*.go')

lint: ## run gofmt, go vet and staticcheck
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { gofmt -l $$(git ls-files '*.go'); echo "lint: run make fmt"; exit 1; }
	go vet $(ALL_TAGS) ./...
	$(TOOL) staticcheck $(ALL_TAGS) $$(go list $(ALL_TAGS) ./... | grep -v /pkg/client/)
	staticcheck=$$($(TOOL) -n staticcheck) && for module in hack/release test/capispecs/suite; do \
		(cd $$module && go vet $(ALL_TAGS) ./... && "$$staticcheck" $(ALL_TAGS) ./...) || exit; done

verify: ## check generated files, lint, shell scripts, workflows and API compatibility
	hack/verify.sh

.PHONY: vulncheck
vulncheck: ## report known vulnerabilities that the shipped programs can reach; VULNDB=URL names a mirror of the database
	VULNDB="$(VULNDB)" hack/vulncheck.sh

##@ Test, by tier

# STAGES="unit faults" runs only those stages of a tier. These need the rig, as does upgrade in test-release and test-all.
# Line breaks become spaces. A value of only spaces is kept, so that it is refused and does not select every stage.
override STAGES := $(or $(strip $(STAGES)),$(STAGES))
export STAGES
RIG_STAGES := rig guests network hosts vm conformance capi capispecs e2e versions logins clients remote plain install kind drain operator olm
E2E_STAGES := $(or $(STAGES),hosts e2e plain)
# With SHOW no test runs, so the rig is left alone.
START_RIG := $(if $(SHOW),,.check-stages rig-hosts)
# rig_for is the target that starts the rig, if a stage of its argument needs it.
rig_for = $(if $(filter $(RIG_STAGES),$(1)),$(START_RIG))
ALL_RIG := $(if $(filter $(RIG_STAGES) upgrade,$(or $(STAGES),upgrade)),$(START_RIG))

# Starting the rig takes minutes and may replace a running one, so an unknown stage is refused first.
.PHONY: .check-stages
.check-stages:
	@SHOW=tests hack/test.sh all >/dev/null

unit: ## run the tests that need no cluster
	@hack/unit.sh

.PHONY: test-e2e test-release test-all test-compat
test test-e2e test-release test-all test-compat e2e: KUBEVIRT := played
test test-e2e test-release test-all test-compat e2e: TEKTON := go.mod
test test-e2e test-release test-all test-compat e2e: OPENSHIFT := yes
# These compile the pinned Kubernetes, and replace a rig that make demo has started with another.
ifneq ($(filter test-release test-all test-compat test-install conformance,$(MAKECMDGOALS)),)
override KUBERNETES_PROGRAMS := compile
export KUBERNETES_PROGRAMS
RIG_REPLACE := --replace
endif
test: $(call rig_for,$(STAGES)) ## run the default tier of tests, which needs no rig; STAGES="a b" selects stages
	STAGES="$(STAGES)" $(if $^,,PREFER_READY=1 )hack/test.sh

test-e2e: $(call rig_for,$(E2E_STAGES)) ## start the rig and run a lease of each type and the main tests of hosts; needs root
	STAGES="$(E2E_STAGES)" hack/test.sh

test-release: $(ALL_RIG) ## decide a release: run each artifact and type once, and the upgrade; stops at the first failure; deletes all pools on the rig
	STAGES="$(STAGES)" hack/test.sh release

test-all: $(ALL_RIG) ## run all tests of every stage, also with the race detector; takes hours; deletes all pools on the rig
	STAGES="$(STAGES)" hack/test.sh all

##@ Test one area

test-compat: $(ALL_RIG) ## compare the APIs with the newest release, then upgrade from it on the rig; STAGES=compat needs no rig
	STAGES="$(or $(STAGES),compat upgrade)" hack/test.sh all

.PHONY: test-install
test-install: rig-up ## install from a release and from a clone, run both quickstarts, uninstall; deletes all pools on the rig
	STAGES=install hack/test.sh all
	@echo "install: passed"

e2e: rig-hosts rig-pods rig-deploy ## run the end-to-end tests on the rig
	$(TOOL) gotestsum --format-hide-empty-pkg -- -count=1 -p 1 -parallel 6 $(E2E) -timeout 90m ./test/conformance ./test/e2e/...

faults: ## inject a fault at every API write and watch event, then test the mutations; STAGES="a b" selects stages
	hack/faults.sh

soak: ## run random fault traces for SOAK, 10m by default; SEED=N is the first seed
	GOGC=400 SOAK=$(or $(SOAK),10m) go test -C test/broker -parallel 5 -timeout 24h -run TestFaultsInRandomTraces

fuzz: ## run each fuzz target for TIME, 10m by default
	TIME=$(or $(TIME),10m) hack/fuzz.sh

.PHONY: conformance
conformance: rig-hosts $(if $(filter pod,$(TOPOLOGY)),rig-pods) rig-deploy ## run Kubernetes conformance tests on a leased cluster; TOPOLOGY=host (the default) or pod, FOCUS=REGEXP selects tests
	@hack/need.sh curl dig:bind9-dnsutils nc.openbsd:netcat-openbsd
	@go run ./test/hostconformance -topology "$(or $(TOPOLOGY),host)" -focus "$$FOCUS"

.PHONY: soak-hosts
soak-hosts: rig-hosts rig-deploy ## lease the same two hosts LEASES=50 times and inspect them; LEASES=3 is a quick run, SEED=N repeats one
	@hack/need.sh ipset sysctl:procps
	@go run ./test/bench/hostsoak -leases $(or $(LEASES),50) $(if $(SEED),-seed $(SEED))

test-slow-volume: ## convert an 8 GiB disk onto a throttled device within fetch-bundle's memory limit; needs root
	@hack/need.sh zstd qemu-img:qemu-utils mkfs.ext4:e2fsprogs
	go test $(INTEGRATION) -run '^$$' -bench SlowVolume -benchtime 1x -timeout 60m ./pkg/steps/fetchbundle

test-qcow2: ## compare disk conversion with qemu-img for all image variants
	@hack/need.sh qemu-img:qemu-utils
	QCOW2=all go test -count=1 $(INTEGRATION) -timeout 60m -run Qemu ./pkg/steps/bundle/qcow2

test-kubevirt: KUBEVIRT := real
test-kubevirt: rig-deploy ## test VMs and a lease on real KubeVirt; run make rig-down before and after
	go test -count=1 $(ALL_TAGS) -timeout 40m ./test/conformance
	go test -count=1 $(E2E) -timeout 40m -run '^TestCRC$$/^a_leased_guest' ./test/e2e

.PHONY: test-tekton
test-tekton: KUBEVIRT := played
test-tekton: TEKTON := v1.3.1
test-tekton: rig-hosts rig-deploy ## test leases on the oldest supported Tekton, or TEKTON=VERSION, go.mod or latest; run make rig-down before and after
	$(TOOL) gotestsum --format testname -- -count=1 -parallel 6 $(E2E) -timeout 60m \
		-run '^TestCRC$$/^a_pipeline|^TestLeases$$|^TestKilledPods$$|^TestReleaseNeedsNoTekton$$|^TestUnstartedRunIsReplaced$$' ./test/e2e

.PHONY: test-readme readme-tools in-debian ci-runner ci-low-inotify ci-trial-tag ci-weekly-result
test-readme: ## run the README's installation and an image on this machine's Docker and kind; NODE_IMAGE and GUEST_IMAGE replace its node image
	@PATH="$$PWD/bin/tools:$$PATH" hack/ci/test-readme.sh

readme-tools: ## compile kind and ko for make test-readme
	go build -C test/rig/third_party/kind -o "$$PWD/bin/tools/" sigs.k8s.io/kind
	go build -C test/rig/third_party/ko -o "$$PWD/bin/tools/" github.com/google/ko

##@ Benchmark

BENCH_FLAGS = $(if $(ROUNDS),-rounds $(ROUNDS)) $(if $(filter no,$(BASELINE)),-baseline=false) $(if $(EVENTS),-events)

bench: ## benchmark pkg/plan and pkg/runs
	go test -run '^$$' -bench . -benchmem ./pkg/plan/... ./pkg/runs/...

bench-bind: ## benchmark binding against releases, plain writes and other brokers; CASE=burst or selector selects a case, ROUNDS=1 is a quick run
	@set -o pipefail; CASE="$(CASE)" SIZES="$(SIZES)" ROUNDS="$(ROUNDS)" AGAINST="$(AGAINST)" PROFILES="$(abspath $(PROFILES))" \
		go test $(INTEGRATION) -run '^$$' -bench 'Bind/$(CASE)' -benchtime 1x -timeout 6h ./test/bench/bind | $(FIGURES)

.PHONY: bench-growth
bench-growth: ## compare the controller's costs at a usual size and at ten times that; CASE=hosts, runs, crowd or queue selects a case, ROUNDS=1 is a quick run
	@set -o pipefail; SIZE="$(SIZE)" ROUNDS="$(ROUNDS)" PROFILES="$(abspath $(PROFILES))" \
		go test $(INTEGRATION) -run '^$$' -bench 'Growth/$(CASE)' -benchtime 1x -timeout 3h ./test/bench/growth | $(FIGURES)

.PHONY: bench-queue
bench-queue: ## play 20 working days under a budget on virtual time, and measure waits and waste; DAYS=2 plays fewer, SEED=N only that day
	@set -o pipefail; GOGC=400 go test -C test/bench/queue -vet=off -run '^TestDays$$' -timeout 0 \
		-bench-queue -days "$(or $(DAYS),0)" -seed "$(or $(SEED),0)" | $(FIGURES)

bench-cli: ## benchmark kubectl guestcluster run against a plain lease and kubectl
	@set -o pipefail; go test $(INTEGRATION) -run '^$$' -bench Run -benchtime $(or $(ROUNDS),15)x ./test/cli | $(FIGURES)

.PHONY: bench-host
bench-host: rig-hosts rig-deploy ## benchmark host provisioning, reset and turnover against ssh and kubeadm; ROUNDS=1 is a quick run
	@hack/need.sh ssh:openssh-client
	@go test -run '^$$' -bench AllocateHosts ./pkg/plan
	@go run ./test/bench/hostbench $(BENCH_FLAGS)

.PHONY: bench-pod
bench-pod: rig-pods rig-deploy kubectl-guestcluster ## benchmark pools of type pod against real kind; WORKERS=0 uses one node, ROUNDS=1 is a quick run
	@go run ./test/bench/podbench $(BENCH_FLAGS) $(if $(WORKERS),-workers $(WORKERS))

.PHONY: bench-capi
bench-capi: rig-capi-prepare rig-deploy ## benchmark the bootstrap of Cluster API Machines against plain ssh; ROUNDS=1 is a quick run
	@hack/need.sh ssh:openssh-client
	@go run ./test/bench/hostbench -capi $(BENCH_FLAGS)

.PHONY: bench-remote
bench-remote: rig-remote rig-deploy ## benchmark acquire-cluster from another cluster against a local one; ROUNDS=1 is a quick run
	@set -o pipefail; ROUNDS="$(ROUNDS)" go test $(E2E) -run '^$$' -bench Acquire -benchtime 1x -timeout 60m ./test/remote | $(FIGURES)

bench-bundle: ## benchmark bundle preparation against curl, sha256sum, tar and qemu-img
	@hack/need.sh curl zstd qemu-img:qemu-utils
	@set -o pipefail; SIZES="$(SIZES)" go test $(INTEGRATION) -run '^$$' -bench Bundle -benchtime 1x -timeout 60m ./pkg/steps/fetchbundle | $(FIGURES)

.PHONY: bench-fixup
bench-fixup: ## benchmark the crc fix-up against a serial one; CASE=plain or egress selects a case
	@set -o pipefail; go test $(E2E) -run '^$$' -bench 'FixUp/$(CASE)' -benchtime 1x -timeout 60m ./pkg/steps/fixupguest | $(FIGURES)

bench-bootstrap: ## benchmark cluster-bootstrap against kubectl create, with 500 manifests
	@set -o pipefail; go test $(INTEGRATION) -run '^$$' -bench Manifests -benchtime 1x -timeout 60m ./test/bootstrap | $(FIGURES)

.PHONY: bench-demo
bench-demo: ## time the first make demo of COMMIT=HEAD in a new clone with empty caches; KEEP=DIRECTORY keeps them
	@hack/bench-demo.sh

##@ Release

.PHONY: release
release: ## push the images and write dist/ for VERSION=v0.1.0; KO_DOCKER_REPO or REPOSITORY_URL names the registry, by default the rig's
	@hack/release.sh

.PHONY: publish-packages test-published
publish-packages: ## push the chart and the OLM images of dist/ beside its images, before make publish; needs helm and podman
	@hack/publish.sh packages bin/attestation-subjects.txt

.PHONY: publish
publish: ## create the GitHub release VERSION of REPOSITORY_URL from dist/, after make release; needs gh
	@hack/publish.sh

test-published: ## install the GitHub release VERSION of REPOSITORY_URL on kind and lease a cluster; needs Linux on amd64, gh and skopeo
	@PATH="$$PWD/bin/tools:$$PATH" hack/release-test.sh

##@ Run in CI

in-debian: ## run TARGETS="verify test" on a copy of the checkout in a privileged Debian container; needs Docker
	@hack/ci/in-debian.sh $(TARGETS)

ci-runner: ## free disk space and prepare the kernel of a GitHub-hosted runner
	@hack/ci/prepare-runner.sh

ci-low-inotify: ## lower a GitHub-hosted runner's limit of inotify instances to the kernel's default
	@[ "$$RUNNER_ENVIRONMENT" = github-hosted ] || { echo "ci-low-inotify: this runs only on a GitHub-hosted runner" >&2; exit 2; }
	sudo sysctl -w fs.inotify.max_user_instances=128

ci-weekly-result: ## fail if the last run of the workflow test-all on main has failed; needs gh
	@hack/ci/weekly-result.sh

ci-trial-tag: ## tag the checkout of a GitHub-hosted runner as VERSION, for the trial of a release
	@[ "$$RUNNER_ENVIRONMENT" = github-hosted ] || { echo "ci-trial-tag: this runs only on a GitHub-hosted runner" >&2; exit 2; }
	git tag "$(VERSION)"

##@ Use the rig, the local test cluster

rig-deploy: rig-up ## install on the rig
	@hack/rig-deploy.sh
