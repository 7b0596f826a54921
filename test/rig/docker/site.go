package docker

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"

	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/images"
	"opdev.io/guestcluster/test/rig/pki"
)

// Registry has the address that it has in the rig, which Tekton's manifests name.
const Registry = confine.NodeIP + ":5000"

// siteNames are the public servers that the README's commands reach.
var siteNames = []string{"registry-1.docker.io", "gcr.io", "infra.tekton.dev"}

// PublishTekton serves a release of Tekton at upstream's address.
func (e Engine) PublishTekton(version string, release []byte) error {
	dir := e.Path("site", "tekton-releases", "pipeline", "previous", version)
	return errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "release.yaml"), release, 0o644))
}

func (e Engine) certifySite() error {
	ca, err := pki.NewCA(e.Path("pki"), "ca")
	if err != nil {
		return err
	}
	return ca.Ensure("site", pki.Subject{User: "rig-site", Names: siteNames})
}

// ServeSite serves the files and images of siteNames, and Registry. The images are those that the rig's registry now has in dir.
func (e Engine) ServeSite(ctx context.Context, dir string) error {
	registry, err := images.NewRegistry(dir)
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.Handle("GET /v2/", registry)
	mux.Handle("GET /", http.FileServer(http.Dir(e.Path("site"))))
	plain, err := net.Listen("tcp", Registry)
	if err != nil {
		return err
	}
	server := &http.Server{Addr: confine.NodeIP + ":443", Handler: mux}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	ended := make(chan error, 2)
	go func() { ended <- server.Serve(plain) }()
	go func() { ended <- server.ListenAndServeTLS(e.Path("pki", "site.crt"), e.Path("pki", "site.key")) }()
	return <-ended
}
