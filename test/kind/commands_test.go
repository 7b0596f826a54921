//go:build e2e && linux

package kind

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/docker"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

const transcriptFile = "testdata/commands.txt"

var record = flag.Bool("record", false, "write what real kind prints to "+transcriptFile)

// commands returns the arguments that run the script in an empty directory.
func commands(t *testing.T) []string {
	script, err := filepath.Abs("testdata/commands.sh")
	must(t, err)
	return []string{"env", "--chdir=" + t.TempDir(), "bash", script, docker.NodeImage}
}

// assertTranscript keeps the two sides equal to each other. The file also shows that the commands did their work.
func assertTranscript(t *testing.T, got, log string) {
	t.Helper()
	want, err := os.ReadFile(transcriptFile)
	must(t, err)
	got = strings.ReplaceAll(got, hosts.KubernetesVersion, builds.KubeVersion) // The file has the compiled version.
	if diff := cmp.Diff(strings.Split(string(want), "\n"), strings.Split(got, "\n")); diff != "" {
		t.Errorf("the transcript differs from %s (-want +got):\n%s\nstderr:\n%s", transcriptFile, diff, log)
	}
}

func runCommandsOnKind(t *testing.T, rig *rigtest.Rig) {
	terminal := place(rig.Docker().Command)
	t.Cleanup(func() { terminal.run(t, "kind", "delete", "clusters", "--all") })
	transcript, log := terminal.run(t, commands(t)...)
	if *record {
		must(t, os.WriteFile(transcriptFile, []byte(transcript), 0o644))
	}
	assertTranscript(t, transcript, log)
}

// runOnNewPool creates a pool for the test, and returns the start of a command that leases from it with run --kind.
func runOnNewPool(t *testing.T, rig *rigtest.Rig, namespace string, workers int32) []string {
	pool, err := rig.PodPool(namespace, workers)
	must(t, err)
	spec := &pool.Pool.Spec
	spec.MaxSize, spec.AllowedNamespaces = 2, nil
	t.Cleanup(func() { must(t, pool.Stop(t.Context())) })
	must(t, pool.CreateNamespace(t.Context()))
	must(t, pool.CreatePool(t.Context()))
	plugin := filepath.Join(rig.Root, "bin", "kubectl-guestcluster")
	return []string{plugin, "run", "--namespace", pool.Namespace, "--pool", pool.Pool.Name, "--kind", "--"}
}

// runCommandsOnLeases uses a pool without the labels, the taint and the port of the script's configuration.
func runCommandsOnLeases(t *testing.T, rig *rigtest.Rig) {
	run := runOnNewPool(t, rig, "kind-commands", 1)
	transcript, log := place(rig.Docker().CommandInRig).run(t, append(run, commands(t)...)...)
	assertTranscript(t, transcript, log)
}
