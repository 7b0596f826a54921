//go:build e2e && linux

package kind

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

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

// followReadme pastes the blocks of the section "Try it" into one shell, in the checkout.
func followReadme(t *testing.T, rig *rigtest.Rig) {
	page, err := os.ReadFile(filepath.Join(rig.Root, "README.md"))
	must(t, err)
	_, section, _ := strings.Cut(string(page), "\n## Try it\n")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1)
	deletion := regexp.MustCompile("`(kind delete cluster[^`]*)`").FindStringSubmatch(section)
	if len(blocks) != 2 || deletion == nil {
		t.Fatalf("the README lacks an installation, a job or a deletion:\n%s", section)
	}

	terminal, home := place(rig.Docker().Command), t.TempDir()
	t.Cleanup(func() {
		terminal.run(t, "bash", "-c", deletion[1])
		if left, _ := terminal.run(t, "docker", "ps", "--all", "--quiet"); left != "" {
			t.Errorf("%s leaves the containers %s", deletion[1], left)
		}
	})
	script := fmt.Sprintf(newcomer+withNodeImage, home, nodeimage.PullScript("/etc/containerd/certs.d")) + showState
	for _, block := range blocks {
		script += block[1] + "[ $? = 0 ] || exit\n"
	}
	out, _ := terminal.run(t, "bash", "-c", script+"kubectl guestcluster check -n guestcluster-pods")
	for what, pattern := range map[string]string{
		"the raised inotify limit":       `fs.inotify.max_user_instances = 1024\n`,
		"the log of the user's image":    `\n` + rigtest.AppGreeting + `\npod/app condition met\n`,
		"check's approval of the policy": `(?mi)^pass +Admission policy`,
	} {
		if !regexp.MustCompile(pattern).MatchString(out) {
			t.Errorf("the output lacks %s:\n%s", what, out)
		}
	}
	if _, err := os.Stat(filepath.Join(home, ".kube", "config")); err == nil {
		t.Error("the commands wrote the user's own kubeconfig")
	}
}
