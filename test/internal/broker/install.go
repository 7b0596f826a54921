package broker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/standins/crds"
)

// Pipeline is a valid provisioning Pipeline in the controller's namespace.
const Pipeline = "make-it"

// manifests are what the product's installation and OpenShift would give.
var manifests = []string{`
apiVersion: v1
kind: Namespace
metadata: {name: ` + guestcluster.SystemNamespace + `}`, `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: routes.route.openshift.io}
spec:
  group: route.openshift.io
  scope: Namespaced
  names: {kind: Route, plural: routes, singular: route, listKind: RouteList}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}`, `
apiVersion: tekton.dev/v1
kind: Pipeline
metadata: {name: ` + Pipeline + `, namespace: ` + guestcluster.SystemNamespace + `}
spec:
  params:
  - {name: instance, type: string}
  - {name: namespace, type: string}
  - {name: api-host, type: string}
  - {name: kubeconfig-secret, type: string}
  - {name: flavour, type: string, default: plain}
  results:
  - {name: api-endpoint, value: $(tasks.boot.results.api-endpoint)}
  - {name: ocp-version, value: $(tasks.boot.results.ocp-version)}
  tasks:
  - name: boot
    taskSpec:
      results: [{name: api-endpoint, type: string}, {name: ocp-version, type: string}]
      steps: [{name: boot, image: example.org/boot, command: [boot]}]`,
	HookPipeline(guestcluster.SystemNamespace, DeprovisionPipeline),
	crcPipeline, hcpPipeline,
	hostPipeline("provision-host", "instance", "api-host", "kubeconfig-secret", "identity-secret"),
	hostPipeline("provision-pod", "instance", "api-host", "kubeconfig-secret", "identity-secret"),
	hostPipeline("check-hosts", "job"), hostPipeline("reset-host", "job"), hostPipeline("bootstrap-machine", "job"),
}

// Configure prepares the process for controllers. Call it in TestMain.
func Configure() {
	// The lists that start an informer must be lists: a Blindfold tells the past in
	// them. client-go reads this once, with its first client.
	if err := errors.Join(os.Setenv("KUBE_FEATURE_WatchListClient", "false"), os.Setenv("SYSTEM_NAMESPACE", guestcluster.SystemNamespace)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), 8)) // an idle P ends the spin that runControllers describes
	// The default handlers sleep until a time that one of all bubbles has stored.
	utilruntime.ErrorHandlers = nil
}

// Main runs the tests of a package on a server that has everything but the
// controllers, and ends the process.
func Main(m *testing.M, shared **server.Server) {
	Configure()
	server.Main(m, server.Options{Tekton: true, ControllerManager: true, Token: true, Prepare: Install}, shared)
}

// Install prepares a server for the tests of a package.
func Install(ctx context.Context, s *server.Server) error { return install(ctx, s, false) }

// InstallAll adds the kinds of KubeVirt and CDI, and the namespace and Pipeline of bundles.
func InstallAll(ctx context.Context, s *server.Server) error { return install(ctx, s, true) }

func install(ctx context.Context, s *server.Server, withMachines bool) error {
	all, err := objects(withMachines)
	if err != nil {
		return err
	}
	for _, object := range all {
		if err := s.Apply(ctx, object); err != nil {
			return err
		}
	}
	return os.Setenv("SYSTEM_NAMESPACE", guestcluster.SystemNamespace)
}

func objects(withMachines bool) (all []*unstructured.Unstructured, _ error) {
	texts, plurals := slices.Clone(manifests), crds.HostedClusters
	if withMachines {
		texts, plurals = append(texts, "{apiVersion: v1, kind: Namespace, metadata: {name: "+guestcluster.BundleNamespace+"}}", preparePipeline), nil
	}
	kinds, err := crds.Manifests(plurals...)
	if err != nil {
		return nil, err
	}
	for _, kind := range kinds {
		texts = append(texts, string(kind))
	}
	for _, text := range texts {
		object, err := server.Parse(text)
		if err != nil {
			return nil, err
		}
		all = append(all, object)
	}
	return all, nil
}

const preparePipeline = `
apiVersion: tekton.dev/v1
kind: Pipeline
metadata: {name: prepare-bundle, namespace: guestcluster-bundles}
spec:
  params:
  - {name: version, type: string}
  - {name: arch, type: string, default: amd64}
  - {name: sha256, type: string, default: ""}
  - {name: storage-class, type: string, default: ""}
  - {name: allow-expired-bundle, type: string, default: "false"}
  - {name: bundle-uid, type: string, default: ""}
  results:
  - {name: golden-volume, value: $(tasks.fetch.results.golden-volume)}
  - {name: golden-volume-uid, value: $(tasks.fetch.results.golden-volume-uid)}
  - {name: ssh-key-secret, value: $(tasks.fetch.results.ssh-key-secret)}
  - {name: ocp-version, value: $(tasks.fetch.results.ocp-version)}
  - {name: sha256, value: $(tasks.fetch.results.sha256)}
  - {name: build-time, value: $(tasks.fetch.results.build-time)}
  tasks:
  - name: fetch
    taskSpec:
      results:
      - {name: golden-volume, type: string}
      - {name: golden-volume-uid, type: string}
      - {name: ssh-key-secret, type: string}
      - {name: ocp-version, type: string}
      - {name: sha256, type: string}
      - {name: build-time, type: string}
      steps: [{name: fetch, image: example.org/fetch, command: [fetch]}]`
