//go:build e2e && linux

package kind

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/rig/nodeimage"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	readmeNode = "guestcluster-control-plane"
	// newcomer has a new home, no settings for Go's compiler, and the machine's Go caches.
	newcomer = `export GOCACHE=$(go env GOCACHE) GOMODCACHE=$(go env GOMODCACHE) HOME=%q; unset GOFLAGS CGO_ENABLED KUBECONFIG
`
	// withNodeImage gives kind's node the pool's image, which no registry can serve under upstream's digest.
	withNodeImage = `kind() { command kind "$@" && docker exec ` + readmeNode + ` sh -c %q >/dev/null; }
`
	// showState is for a script that fails.
	showState = `trap '[ $? = 0 ] || kubectl get pods,clusterinstances,events --all-namespaces >&2' EXIT
`
)

// find returns what the pattern's group matches first in a page of the checkout.
func find(t *testing.T, rig *rigtest.Rig, page, pattern string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(rig.Root, page))
	must(t, err)
	match := regexp.MustCompile(pattern).FindSubmatch(text)
	if match == nil {
		t.Fatalf("%s has nothing that matches %s", page, pattern)
	}
	return string(match[1])
}

// followReadme pastes the README's installation, the command of its transcript and the quickstart's image into one shell, in the checkout.
func followReadme(t *testing.T, rig *rigtest.Rig) {
	blocks := []string{
		manual.Blocks(t, filepath.Join(rig.Root, "README.md"), "Install", "sh")[0],
		find(t, rig, "README.md", "```console\n\\$ (.*\n)"),
		manual.Blocks(t, filepath.Join(rig.Root, "docs/start/quickstart.md"), "Run your image", "sh")[0],
	}
	deletion := find(t, rig, "README.md", "`(kind delete cluster[^`]*)`")

	terminal, home := place(rig.Docker().Command), t.TempDir()
	t.Cleanup(func() {
		terminal.run(t, "bash", "-c", deletion)
		if left, _ := terminal.run(t, "docker", "ps", "--all", "--quiet"); left != "" {
			t.Errorf("%s leaves the containers %s", deletion, left)
		}
	})
	script := fmt.Sprintf(newcomer+withNodeImage, home, nodeimage.PullScript("/etc/containerd/certs.d")) + showState
	for _, block := range blocks {
		script += block + "[ $? = 0 ] || exit\n"
	}
	out, _ := terminal.run(t, "bash", "-c", script+"kubectl guestcluster check -n guestcluster-pods")
	for what, pattern := range map[string]string{
		"the raised inotify limit":       `fs.inotify.max_user_instances = 1024\n`,
		"the node of the transcript":     `\ncontrol-plane +Ready`,
		"the log of the user's image":    `\n` + rigtest.AppGreeting + `\npod/app condition met\n`,
		"check's approval of the policy": `(?mi)^pass +Admission policy`,
		"the quickstart's account":       `(?m)^pass +ServiceAccount quickstart`,
	} {
		if !regexp.MustCompile(pattern).MatchString(out) {
			t.Errorf("the output lacks %s:\n%s", what, out)
		}
	}
	if _, err := os.Stat(filepath.Join(home, ".kube", "config")); err == nil {
		t.Error("the commands wrote the user's own kubeconfig")
	}
}
