package docker

import (
	"os"

	"opdev.io/guestcluster/test/rig/confine"
)

// Engine is a Docker daemon with its own namespaces, state and cgroup.
type Engine struct{ confine.State }

// Beside returns the engine of a rig, whether it runs or not.
func Beside(rig confine.State) Engine { return Engine{rig + "-docker"} }

// Host is the engine's socket, which works from every network namespace.
func (e Engine) Host() string { return "unix://" + e.Path("docker.sock") }

// Client is the engine's docker command. Its folder has no other program.
func (e Engine) Client() string { return e.Path("client", "docker") }

// Variables are the environment of a command in the engine's network.
func (e Engine) Variables() []string {
	return []string{
		"PATH=" + e.Path("bin") + ":" + os.Getenv("PATH") + ":/usr/sbin:/sbin",
		"DOCKER_HOST=" + e.Host(), "DOCKER_CONFIG=" + e.Path("config"), "KUBECONFIG=" + e.Path("kubeconfig"),
		"SSL_CERT_FILE=" + e.Path("pki", "ca.crt"),
		// The module proxy is out of reach; modules come from the cache.
		"GOPROXY=off", "GOTOOLCHAIN=local",
	}
}
