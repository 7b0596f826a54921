//go:build e2e

package clients

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rigtest"
)

// client is a program of testdata. It prints the event of its watch, for a ConfigMap that is named after it.
type client struct {
	name    string
	command []string
}

// suite has the rig and the clients.
type suite struct {
	*rigtest.Rig
	python, java, node client
}

func newSuite(t *testing.T) suite {
	rig, err := rigtest.Connect()
	noError(t, err)
	folder, err := compat.Output(rig.Root, "hack/conda-clients.sh")
	noError(t, err)
	folder = strings.TrimSpace(folder)
	newClient := func(name, source string, flags ...string) client {
		start := []string{"timeout", "3m", "env", "NODE_PATH=" + folder + "/node_modules", folder + "/env/bin/" + name}
		return client{name, slices.Concat(start, flags, []string{filepath.Join(rig.Root, "test/clients/testdata", source)})}
	}
	return suite{
		Rig:    rig,
		python: newClient("python", "list_and_watch.py"),
		java:   newClient("java", "ListAndWatch.java", "--class-path", folder+"/jars/*"),
		node:   newClient("node", "list-and-watch.mjs"),
	}
}

func TestClientsListAndWatch(t *testing.T) {
	s := newSuite(t)
	for name, start := range pools {
		t.Run(name, func(t *testing.T) {
			pool := start(t, s.Rig)
			cluster, err := pool.Acquire(t.Context(), "clients")
			noError(t, err)
			t.Log("the server is", cluster.Lease.Status.APIEndpoint)
			s.listAndWatch(t, s.inRig(t, cluster.Kubeconfig))
			if pool.Pool.Spec.Type == v1alpha1.TypePod {
				t.Run("forward", func(t *testing.T) { s.listAndWatch(t, s.underRun(cluster.Lease)) })
			}
		})
	}
}

func TestClientsShowWhyALeaseHasEnded(t *testing.T) {
	s := newSuite(t)
	ended := s.inRig(t, kubeconfig.Ended("lease ci/job has ended: Expired"))
	for _, c := range []client{s.python, s.java, s.node} {
		out, err := run(t, ended, c)
		if err == nil || !strings.Contains(strings.ToLower(out), "lease-ci-job-has-ended-expired") {
			t.Errorf("%s: %v\n%s", c.name, err, out)
		}
	}
}

// inRig returns the start of a command line that uses a kubeconfig where names resolve as in a pod.
func (s suite) inRig(t *testing.T, config []byte) []string {
	file := filepath.Join(t.TempDir(), "kubeconfig")
	noError(t, os.WriteFile(file, config, 0o600))
	// A pod has this search domain, which completes the name of a Service.
	return []string{s.Program(), "exec", "--", "env", "LOCALDOMAIN=cluster.local", "KUBECONFIG=" + file}
}

// underRun returns the start of a command line that uses a lease outside the rig, so that run forwards a port.
// The command fails if its kubeconfig has another server.
func (s suite) underRun(lease *v1alpha1.ClusterLease) []string {
	return []string{
		filepath.Join(s.Root, "bin/kubectl-guestcluster"), "run", "--kubeconfig", confine.DefaultState().Path("kubeconfig"),
		"--namespace", lease.Namespace, "--lease", lease.Name, "--",
		"sh", "-c", `grep 'https://127.0.0.1:' "$KUBECONFIG" && exec "$@"`, "sh",
	}
}

func (s suite) listAndWatch(t *testing.T, start []string) {
	for _, c := range []client{s.python, s.java, s.node} {
		t.Run(c.name, func(t *testing.T) {
			out, err := run(t, start, c)
			event := regexp.MustCompile(`(?m)^ADDED ` + c.name + `-\w+$`)
			if err != nil || !event.MatchString(out) {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

func run(t *testing.T, start []string, c client) (string, error) {
	command := slices.Concat(start, c.command)
	out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
	return string(out), err
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
