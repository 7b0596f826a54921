//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/images"
)

const (
	operatorSDKImage    = registryAddress + "/operator-framework/operator-sdk:" + builds.OperatorSDKVersion
	operatorBundleImage = registryAddress + "/example/greeter-bundle:v0.1.0"
	// defaultInitImage unpacks the catalog that operator-sdk run bundle generates.
	defaultInitImage = registryAddress + "/ubi9/ubi:9.4"
	// olmRelease is the folder of OLM's manifests, in the rig's state and on the mirror.
	olmRelease = "olm-release"
)

// withOperatorExample adds to the mirror what the steps of examples/operator download.
// operator-sdk pulls its index image from quay.io with TLS, whatever its flags say.
func withOperatorExample(state confine.State, mirror http.Handler) http.Handler {
	registry := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: registryAddress})
	mux := http.NewServeMux()
	mux.Handle("GET /v2/operator-framework/", registry)
	mux.Handle("GET /v2/example/", registry)
	mux.Handle("GET /"+olmRelease+"/", http.StripPrefix("/"+olmRelease, http.FileServer(http.Dir(state.Path(olmRelease)))))
	mux.Handle("/", mirror)
	return mux
}

// publishOperatorExample builds and serves the manifests and images that examples/operator names.
func (r *rig) publishOperatorExample(ctx context.Context) error {
	err := errors.Join(r.prepareOLM(ctx), r.writeOLMRelease(ctx), r.pushOperatorSDK(ctx))
	if err != nil {
		return err
	}
	base, err := images.Spec{BusyBox: true}.Build()
	if err != nil {
		return err
	}
	bundle := filepath.Join(r.builder.Root, "examples", "operator", "bundle")
	return errors.Join(
		r.images.Push(ctx, base, defaultInitImage),
		r.images.BuildDockerfile(ctx, filepath.Join(bundle, "Dockerfile"), bundle, operatorBundleImage))
}

// writeOLMRelease renders the two files of a release from upstream's chart and values, with the rig's image.
func (r *rig) writeOLMRelease(ctx context.Context) error {
	module, err := r.builder.ModuleFiles(ctx, builds.OLM, builds.OLMModule)
	if err != nil {
		return err
	}
	chart, values := filepath.Join(module, "deploy/chart"), filepath.Join(module, "deploy/upstream/values.yaml")
	image := fmt.Sprintf("olm.image.ref=%[1]s,catalog.image.ref=%[1]s,package.image.ref=%[1]s", olmImage)
	kinds, kindsErr := r.helm(ctx, "show", "crds", chart)
	objects, objectsErr := r.helm(ctx, "template", chart, "--values", values, "--set", image)
	err = errors.Join(kindsErr, objectsErr, os.MkdirAll(r.state.Path(olmRelease), 0o755))
	if err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(r.state.Path(olmRelease, "crds.yaml"), kinds, 0o644),
		os.WriteFile(r.state.Path(olmRelease, "olm.yaml"), objects, 0o644))
}

// pushOperatorSDK pushes an image with the path and the user of upstream's. It trusts only the rig's CA.
func (r *rig) pushOperatorSDK(ctx context.Context) error {
	dir, err := r.builder.Ensure(ctx, builds.OperatorSDK)
	if err != nil {
		return err
	}
	const program = "/usr/local/bin/operator-sdk"
	image, err := images.Spec{Config: v1.Config{Entrypoint: []string{program}}, Files: map[string]string{
		program:                              filepath.Join(dir, builds.OperatorSDK.Name),
		"/etc/ssl/certs/ca-certificates.crt": r.state.Path("pki", "ca.crt"),
	}}.Build()
	if err != nil {
		return err
	}
	return r.images.Push(ctx, image, operatorSDKImage)
}
