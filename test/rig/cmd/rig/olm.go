//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/images"
)

const (
	olmNamespace = "operator-lifecycle-manager"
	olmImage     = registryAddress + "/operator-framework/olm:latest"
	opmImage     = registryAddress + "/operator-framework/opm:" + builds.OPMVersion
	// latestOPMImage is the default of operator-sdk and of OLM's chart.
	latestOPMImage = registryAddress + "/operator-framework/opm:latest"
)

// olmTemplates are the chart without the package server and the catalog of OperatorHub.io.
var olmTemplates = []string{
	"00-namespace", "02-olm-operator.serviceaccount", "07-olm-operator.deployment", "08-catalog-operator.deployment", "09-aggregated.clusterrole",
}

// olmOpenShiftKinds are watched by OLM wherever config.openshift.io is served.
var olmOpenShiftKinds = []string{"0000_03_config-operator_01_proxies.crd.yaml", "0000_10_config-operator_01_apiservers-Default.crd.yaml"}

func (r *rig) olm(ctx context.Context, args []string) error {
	action, ok := map[string]func(context.Context) error{
		"prepare": r.prepareOLM, "publish": r.publishOperatorExample, "up": r.installOLM, "down": r.removeOLM,
	}[strings.Join(args, " ")]
	if !ok {
		return errors.New("usage: rig olm prepare | publish | up | down")
	}
	if _, running := r.state.Pid(); !running {
		return confine.ErrDown
	}
	return action(ctx)
}

// prepareOLM pushes images with the paths and the user of upstream's Dockerfiles.
func (r *rig) prepareOLM(ctx context.Context) error {
	opm := map[string]builds.Program{"/bin/opm": builds.OPM, "/bin/grpc_health_probe": builds.HealthProbe}
	for reference, programs := range map[string]map[string]builds.Program{
		olmImage: {
			"/bin/olm": builds.OLM, "/bin/catalog": builds.CatalogOperator, "/bin/cpb": builds.CopyBundle,
			"/bin/package-server": builds.PackageServer,
		},
		opmImage: opm, latestOPMImage: opm,
	} {
		spec := images.Spec{BusyBox: true, Config: v1.Config{User: "1001"}, Files: map[string]string{}}
		for path, program := range programs {
			dir, err := r.builder.Ensure(ctx, program)
			if err != nil {
				return err
			}
			spec.Files[path] = filepath.Join(dir, program.Name)
		}
		image, err := spec.Build()
		if err != nil {
			return err
		}
		if err := r.images.Push(ctx, image, reference); err != nil {
			return err
		}
	}
	return nil
}

// olmManifests returns OLM's CRDs and its other objects, rendered from upstream's chart.
func (r *rig) olmManifests(ctx context.Context) (kinds, objects []byte, err error) {
	module, moduleErr := r.builder.ModuleFiles(ctx, builds.OLM, builds.OLMModule)
	openshift, openshiftErr := builds.ModuleDir(ctx, r.builder.Root, openshiftAPI)
	if err := errors.Join(moduleErr, openshiftErr); err != nil {
		return nil, nil, err
	}
	chart := filepath.Join(module, "deploy", "chart")
	files, _ := filepath.Glob(filepath.Join(chart, "crds", "*.yaml"))
	if !r.plain() {
		for _, name := range olmOpenShiftKinds {
			files = append(files, filepath.Join(openshift, "config/v1/zz_generated.crd-manifests", name))
		}
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, nil, fmt.Errorf("read a CRD for OLM: %w", err)
		}
		kinds = append(append(kinds, text...), separator...)
	}
	// On OpenShift, SCC admission chooses the user of a catalog's pod.
	args := []string{"template", chart, "--set", fmt.Sprintf(
		"olm.image.ref=%[1]s,catalog.image.ref=%[1]s,catalog.opmImageArgs=--opmImage=%s,catalog.setWorkloadUserID=%t", olmImage, opmImage, r.plain())}
	for _, name := range olmTemplates {
		args = append(args, "--show-only=templates/0000_50_olm_"+name+".yaml")
	}
	objects, err = r.helm(ctx, args...)
	return kinds, objects, err
}

// helm runs Helm and returns its standard output.
func (r *rig) helm(ctx context.Context, args ...string) ([]byte, error) {
	dir, err := r.builder.Ensure(ctx, builds.Helm)
	if err != nil {
		return nil, err
	}
	var failure bytes.Buffer
	render := exec.CommandContext(ctx, filepath.Join(dir, builds.Helm.Name), args...)
	render.Stderr = &failure
	out, err := render.Output()
	if err != nil {
		return nil, fmt.Errorf("render OLM's chart: %w: %s", err, &failure)
	}
	return out, nil
}

// step is one kubectl command and its input.
type step struct {
	input []byte
	args  string
}

func (r *rig) kubectlSteps(ctx context.Context, steps ...step) error {
	for _, s := range steps {
		if _, err := r.kubectl(ctx, s.input, strings.Fields(s.args)...); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) installOLM(ctx context.Context) error {
	kinds, objects, err := r.olmManifests(ctx)
	if err := errors.Join(err, r.prepareOLM(ctx)); err != nil {
		return err
	}
	r.log("install OLM")
	return r.kubectlSteps(ctx,
		step{kinds, "apply --server-side -f -"}, step{kinds, "wait --for=condition=Established --timeout=2m -f -"},
		step{objects, "apply --server-side -f -"}, step{nil, "wait --for=condition=Available --timeout=5m deployments --all -n " + olmNamespace})
}

// removeOLM also removes the operators, first, because only OLM removes their finalizers. Their CRDs stay.
func (r *rig) removeOLM(ctx context.Context) error {
	kinds, objects, err := r.olmManifests(ctx)
	if err != nil {
		return err
	}
	const remove = "delete --ignore-not-found --timeout=5m "
	found, err := r.kubectl(ctx, nil, "get", "--ignore-not-found", "crd/subscriptions.operators.coreos.com")
	if len(found) > 0 {
		err = r.kubectlSteps(ctx, step{nil, remove + "--all-namespaces --all subscriptions.operators.coreos.com,clusterserviceversions"})
	}
	if err != nil {
		return err
	}
	r.log("remove OLM")
	return r.kubectlSteps(ctx, step{objects, remove + "-f -"}, step{kinds, remove + "-f -"},
		step{nil, remove + "clusterroles,clusterrolebindings --selector=olm.managed=true"})
}
