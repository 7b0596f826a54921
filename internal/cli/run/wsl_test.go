package run

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestWSLVariables(t *testing.T) {
	for name, tt := range map[string]struct {
		goos, listed string
		want         []string
	}{
		"Windows shares the path":        {"windows", "", []string{"WSLENV=KUBECONFIG/l"}},
		"the user's entries stay":        {"windows", "A/l:KUBECONFIGS:", []string{"WSLENV=A/l:KUBECONFIGS:KUBECONFIG/l"}},
		"its own entries are replaced":   {"windows", "KUBECONFIG:A:KUBECONFIG/w", []string{"WSLENV=A:KUBECONFIG/l"}},
		"Linux outside WSL gets nothing": {"linux", "A", nil},
	} {
		env := map[string]string{"WSLENV": tt.listed}
		diff := cmp.Diff(tt.want, wslVariables(tt.goos, func(name string) string { return env[name] }))
		if diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestACommandInWSLSharesItsKubeconfigWithWindows(t *testing.T) {
	t.Setenv("WSL_DISTRO_NAME", "Debian")
	t.Setenv("WSLENV", "A")
	env, err := commandEnvironment(t.TempDir(), &v1alpha1.ClusterLease{}, session.Credentials{})
	if err != nil {
		t.Fatal(err)
	}
	// Of two values of a variable, the command gets the last.
	if slices.Index(env, "WSLENV=A:KUBECONFIG/l") < slices.Index(env, "WSLENV=A") {
		t.Error("WSLENV does not list KUBECONFIG")
	}
}
