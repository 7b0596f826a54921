//go:build e2e

package install

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"opdev.io/guestcluster/test/rig/nodeimage"
	"opdev.io/guestcluster/test/rigtest"
)

const readyNode = `\ncontrol-plane +Ready`

// without leaves out the lines of a script that need the internet or Docker. Each pattern must match.
func (u user) without(script string, patterns ...string) string {
	u.t.Helper()
	lines := strings.Split(script, "\n")
	for _, pattern := range patterns {
		i := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, pattern) })
		if i < 0 {
			u.t.Fatalf("no line has %q:\n%s", pattern, script)
		}
		lines = slices.Delete(lines, i, i+1)
	}
	return strings.Join(lines, "\n")
}

// yourImage saves the archive in place of Docker, and returns the commands that run it.
func (u user) yourImage() string {
	must(u.t, rigtest.SaveApp(filepath.Join(u.dir, "app.tar"), "app:dev", false))
	return strings.Replace(u.without(u.doc("start/quickstart", "Run your image")[0], "docker build"), "docker-daemon:app:dev", "app.tar", 1)
}

// runPodsPipeline takes the image from the rig's registry, and returns the run's name.
func (u user) runPodsPipeline() string {
	file := filepath.Join(u.dir, "first-pods-run.yaml")
	text, err := os.ReadFile(file)
	must(u.t, err)
	local := nodeimage.Workload + "\"}\n          - {name: plain-http, value: \"true\"}"
	must(u.t, os.WriteFile(file, []byte(strings.Replace(string(text), `docker.io/library/busybox:1.37"}`, local, 1)), 0o644))
	out := u.run(u.doc("start/quickstart", "Run a pipeline")[0]+"echo $run", "Hello from a leased cluster")
	return out[strings.LastIndex(out, "first-run-"):]
}

func (u user) podsFromRelease() {
	assertRestored := remember(u.t, u.rig)
	u.run(u.doc("start/quickstart", "Install on another cluster")[0])
	u.run(u.doc("install/manifests", "Install the plugin")[0])
	u.run(u.doc("start/quickstart", "Run a command")[0], readyNode)
	u.run(u.yourImage(), "Loaded docker.io/library/app:dev on 1 node", rigtest.AppGreeting)
	u.run("kubectl apply -n guestcluster-pods -f lessee-tasks.yaml", "acquire-cluster")
	if first := u.runPodsPipeline(); first == u.runPodsPipeline() {
		u.t.Errorf("the repeat gave the run %s again", first)
	}
	u.run(u.doc("start/quickstart", "Clean up")[0])
	u.expect(0, "yes\n", u.doc("install/uninstall", "Remove everything")[0], "Namespace guestcluster-pods")
	assertRestored()
}

func (u user) podsOnOpenShift() {
	assertRestored := remember(u.t, u.rig)
	u.run(u.doc("start/quickstart", "Install on another cluster")[0])
	u.runPodsPipeline()
	u.expect(0, "yes\n", u.doc("install/uninstall", "Remove everything")[0])
	assertRestored()
}
