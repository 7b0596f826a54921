package broker

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"testing"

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

// Main runs the tests of a package on a server that has everything but the
// controllers, and ends the process.
func Main(m *testing.M, shared **server.Server) {
	// The lists that start an informer must be lists: a Blindfold tells the past in
	// them. client-go reads this once, with its first client.
	if err := os.Setenv("KUBE_FEATURE_WatchListClient", "false"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), 8)) // an idle P ends the spin that runControllers describes
	server.Main(Counting{M: m}, server.Options{Tekton: true, ControllerManager: true, Token: true, Prepare: Install}, shared)
}

// Install prepares a server for the tests of a package.
func Install(ctx context.Context, s *server.Server) error {
	if err := os.Setenv("SYSTEM_NAMESPACE", guestcluster.SystemNamespace); err != nil {
		return err
	}
	kinds, err := crds.Manifests(crds.HostedClusters...)
	if err != nil {
		return err
	}
	texts := slices.Clone(manifests)
	for _, kind := range kinds {
		texts = append(texts, string(kind))
	}
	for _, text := range texts {
		object, err := server.Parse(text)
		if err != nil {
			return err
		}
		if err := s.Apply(ctx, object); err != nil {
			return err
		}
	}
	return nil
}
