# The test rig: a real Kubernetes with Tekton on this machine (test/rig/README.md).
RIG_CACHE ?= $(HOME)/.cache/guestcluster-rig
RIG := $(RIG_CACHE)/rig
KUBEVIRT ?=
TEKTON ?=
OPENSHIFT ?=
# hack/demo.sh names its topology here.
RIG_DEMO :=
# A target that needs a certain Kubernetes sets this to --replace.
RIG_REPLACE :=
export RIG_CACHE

.PHONY: rig rig-up rig-hosts rig-down rig-shell rig-status

rig: ## compile the rig's own program
	@hack/preflight.sh
	@CGO_ENABLED=0 hack/compile.sh go build -o $(RIG) ./test/rig/cmd/rig

rig-up: rig ## start the rig, building what is missing; KUBEVIRT=real runs real virtual machines, TEKTON=v1.3.1 another Tekton, OPENSHIFT=no plain Kubernetes
	@hack/raise-limits.sh
	@$(RIG) up $(RIG_REPLACE) --kubevirt=$(KUBEVIRT) --tekton=$(TEKTON) --openshift=$(OPENSHIFT) --demo=$(RIG_DEMO)

rig-hosts: rig-up ## prepare the rig for test hosts; HOSTS="10 11" also boots these
	@$(RIG) hosts prepare
	@$(if $(HOSTS),$(RIG) hosts up $(HOSTS))

.PHONY: rig-pods
rig-pods: rig-up ## prepare the rig for pools of type pod: build and serve the node image
	@$(RIG) pods prepare

.PHONY: rig-remote
rig-remote: rig-pods kubectl-guestcluster
	@$(RIG) tekton /dev/null

.PHONY: rig-operator
rig-operator: rig-pods kubectl-guestcluster
	@$(RIG) olm publish

.PHONY: rig-capi-prepare rig-capi rig-capi-down
rig-capi-prepare: rig-hosts
	@$(RIG) capi prepare

rig-capi: rig-hosts ## build Cluster API and clusterctl, and install them on the rig
	@$(RIG) capi up

rig-capi-down: rig ## remove Cluster API from the rig
	@$(RIG) capi down

.PHONY: rig-olm-prepare
rig-olm-prepare: rig-up
	@$(RIG) olm prepare

rig-down: rig ## stop the rig and remove its state
	@$(RIG) down

rig-shell: rig ## a shell inside the rig
	@$(RIG) exec -- bash --norc

rig-status: rig ## show what runs in the rig
	@$(RIG) status
