package session

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"k8s.io/cli-runtime/pkg/genericclioptions"

	"opdev.io/guestcluster/internal/cli/cmdutil"
)

func TestLeaseNamesTheImpersonatedUser(t *testing.T) {
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(kubeconfig, []byte(`
clusters: [{name: c, cluster: {server: "https://hub.invalid"}}]
users: [{name: plain, user: {token: t}}, {name: carol, user: {token: t, as: carol}}]
contexts: [{name: plain, context: {cluster: c, user: plain}}, {name: carol, context: {cluster: c, user: carol}}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ context, as, requestedBy, want string }{
		{"plain", "", "", localUser()},
		{"plain", "bob", "", "bob"},
		{"carol", "", "", "carol"},
		{"plain", "bob", "job 7", "job 7"},
	} {
		o := &cmdutil.Options{Kube: genericclioptions.NewConfigFlags(true)}
		o.Kube.KubeConfig, o.Kube.Context, o.Kube.Impersonate = &kubeconfig, &tt.context, &tt.as
		c, err := o.Clients()
		if err != nil {
			t.Fatal(err)
		}
		lease, err := (&OrderFlags{pool: "p", requestedBy: tt.requestedBy}).Lease(c)
		if err != nil || lease.Spec.RequestedBy != tt.want {
			t.Errorf("%+v: got %+v, %v", tt, lease, err)
		}
	}
}

func TestAnnotationsKeepTheirText(t *testing.T) {
	parse := func(args ...string) (map[string]string, error) {
		flags, command := &OrderFlags{}, &cobra.Command{}
		flags.AddFlags(&cmdutil.Options{}, command)
		err := command.ParseFlags(args)
		return flags.annotations, err
	}
	want := map[string]string{
		"quoted": `Revert "Add the cache"`,
		"job":    "https://ci.example.org/job/e2e/os=linux,arch=amd64/12/",
		"comma":  "Set replicas=3, drop the probe",
		"both":   `Revert "set replicas=3"`,
		"empty":  "",
	}
	var args []string
	for key, value := range want {
		args = append(args, "--annotations", key+"="+value)
	}
	got, err := parse(args...)
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("error: %v; annotations (-want +got):\n%s", err, diff)
	}
	if _, err := parse("--annotations", "title"); err == nil {
		t.Error("an argument without = was accepted")
	}
}
