package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
)

func TestEveryCommandHasAnExample(t *testing.T) {
	for _, command := range NewCommand(genericiooptions.NewTestIOStreamsDiscard()).Commands() {
		if !strings.Contains(command.Example, command.CommandPath()) {
			t.Errorf("the help of %q has no example", command.CommandPath())
		}
	}
}

func TestMissingKubeconfigDoesNotMeanLocalhost(t *testing.T) {
	t.Setenv("KUBECONFIG", filepath.Join(t.TempDir(), "missing"))
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	o := &options{kube: genericclioptions.NewConfigFlags(true)}
	if _, err := o.restConfig(); err == nil || !strings.Contains(err.Error(), "no cluster is configured") {
		t.Errorf("got error %v", err)
	}
}

func TestKubeconfigFileReplacesOnlyItsOwnContent(t *testing.T) {
	ours := string(markKubeconfig([]byte("kind: Config\n")))
	for name, tt := range map[string]struct {
		content  string
		replaced bool
	}{
		"from mktemp":  {"", true},
		"ours":         {ours, true},
		"ours, edited": {ours + "current-context: production\n", false},
		"the user's":   {"kind: Config\n", false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path, want := filepath.Join(dir, "config"), tt.content
			if err := os.WriteFile(path, []byte(tt.content), 0o644); err != nil {
				t.Fatal(err)
			}
			if tt.replaced {
				want = string(markKubeconfig([]byte("new")))
			}
			checked, written := checkKubeconfigFile(path), writeKubeconfigFile(path, []byte("new"))
			got, _ := os.ReadFile(path)
			if (checked == nil) != tt.replaced || (written == nil) != tt.replaced || string(got) != want {
				t.Errorf("check: %v; write: %v; content %q, want %q", checked, written, got, want)
			}
			if files, _ := os.ReadDir(dir); len(files) != 1 {
				t.Errorf("files left: %v", files)
			}
		})
	}
}

// The text of --ttl is parsed a second time, by package lessee.
func FuzzDurationFlagRoundTrips(f *testing.F) {
	for _, d := range []time.Duration{1, time.Minute + time.Second/2, time.Hour + time.Second, 70 * time.Minute, 48 * time.Hour} {
		f.Add(int64(d))
	}
	f.Fuzz(func(t *testing.T, n int64) {
		want, got := durationFlag{time.Duration(n)}, durationFlag{}
		if err := got.Set(want.String()); (err == nil) != (n > 0) || (n > 0 && got != want) {
			t.Errorf("%q is parsed as %s, %v", want.String(), got.Duration, err)
		}
	})
}
