package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rig/images"
)

const (
	// pushRegistry is the registry behind hosts.DownloadServer.
	pushRegistry   = confine.NodeIP + ":5000"
	testRepository = "/e2e-test-images"
	registries     = "promoterE2eRegistry: " + hosts.DownloadServer + testRepository + "\ngcRegistry: " + hosts.ImageRepository + "\n"
)

func (s *suite) environment() []string {
	return append(os.Environ(), "KUBE_TEST_REPO_LIST="+s.path("registries.yaml"))
}

// pushImages pushes the test images under every tag that e2e.test lists for them.
func (s *suite) pushImages(ctx context.Context) error {
	if err := os.WriteFile(s.path("registries.yaml"), []byte(registries), 0o644); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, s.binaries[builds.E2ETest.Name], "--list-images")
	cmd.Env = s.environment()
	list, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("list the images of e2e.test: %w", err)
	}
	specs, client := s.imageSpecs(), images.Client{Dial: s.lab.Dial}
	for _, reference := range strings.Fields(string(list)) {
		tagged := strings.TrimPrefix(reference, hosts.DownloadServer+testRepository+"/")
		name, _, _ := strings.Cut(tagged, ":")
		spec, ok := specs[name]
		if !ok {
			continue
		}
		// Tests that update a container's image expect another image ID.
		spec.Config.Labels = map[string]string{"reference": tagged}
		image, err := spec.Build()
		if err != nil {
			return fmt.Errorf("build image %s: %w", name, err)
		}
		if err := client.Push(ctx, image, pushRegistry+testRepository+"/"+tagged); err != nil {
			return err
		}
	}
	return nil
}

// imageSpecs follow the Dockerfiles in Kubernetes' test/images, with Debian's tools.
func (s *suite) imageSpecs() map[string]images.Spec {
	porter := filepath.Join(s.source, "test", "images", "agnhost", "porter")
	shell := v1.Config{Cmd: []string{"sh"}}
	return map[string]images.Spec{
		"agnhost": {
			Config:  v1.Config{Entrypoint: []string{"/agnhost"}, Cmd: []string{"pause"}},
			BusyBox: true,
			Tools:   []string{"/bin/bash", "/bin/nc.openbsd", "/usr/bin/curl", "/usr/bin/dig", "/usr/bin/nslookup", "/usr/bin/getent"},
			Files: map[string]string{
				"/agnhost":       s.binaries[builds.Agnhost.Name],
				"/localhost.crt": filepath.Join(porter, "localhost.crt"),
				"/localhost.key": filepath.Join(porter, "localhost.key"),
			},
			Links: map[string]string{"/agnhost-2": "agnhost", "/bin/nc": "nc.openbsd"},
		},
		// Debian's BusyBox shell drops variables with names such as data-1, which four tests expect of sh.
		// Another test expects BusyBox's error message from /bin/sh.
		"busybox":           {Config: shell, BusyBox: true, Tools: []string{"/bin/bash"}, Links: map[string]string{"/usr/bin/sh": "/bin/bash"}},
		"glibc-dns-testing": {Config: shell, BusyBox: true, Tools: []string{"/usr/bin/dig", "/usr/bin/getent"}},
	}
}
