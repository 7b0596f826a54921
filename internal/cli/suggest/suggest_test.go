package suggest

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"
	"k8s.io/cli-runtime/pkg/genericclioptions"
)

func globalFlags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	kube := genericclioptions.NewConfigFlags(false).WithDeprecatedPasswordFlag()
	kube.CacheDir = nil
	kube.AddFlags(flags)
	return flags
}

func targetOf(t testing.TB, args ...string) Target {
	t.Helper()
	flags := globalFlags()
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	return NewTarget(flags)
}

func TestRewrite(t *testing.T) {
	// <F> stands for the connection flags, <C> for those without --user, and <N> for the namespace.
	target := targetOf(t, "--context=hub", "--user=admin", "-n", "ci")
	with := strings.NewReplacer("<F>", "<C> --user=admin", "<N>", " --namespace=ci")
	without := strings.NewReplacer("<F>", "", "<C>", "", "<N>", "")
	for name, text := range map[string]string{
		"a command of kubectl":            "kubectl<F> apply -f release.yaml",
		"the namespace first":             "then run: kubectl<F> -n a create secret generic s",
		"the command of run":              "kubectl guestcluster run<F> -n a --lease dev -- kubectl get nodes",
		"the plugin under oc":             "oc guestcluster run<F> -n a --lease dev -- oc get nodes",
		"a command of the plugin":         "kubectl guestcluster recover<F> -n a h --accept",
		"each command of a line":          "kubectl guestcluster init<F> --pools a && kubectl<F> get x -o yaml | kubectl<F> apply -f -",
		"each line":                       "kubectl<F> get a\n  (kubectl<F> get b)\n",
		"the namespace, if none is named": "run 'kubectl guestcluster check<F><N>' with -n, or 'kubectl guestcluster status<F> -A'",
		"not another command's namespace": "kubectl guestcluster check<F><N> && kubectl<F> get x -n a",
		"no subject for a RoleBinding":    "kubectl<C> create rolebinding b --user=USER && kubectl<C> create clusterrolebinding b",
		"a command for a leased cluster":  "kubectl --kubeconfig dev get nodes\nkubectl guestcluster release<F> -n a dev",
		"the words of a setup Task":       "see kubectl<F> get x; SetupFailed in run r: kubectl apply -f app.yaml failed\nkubectl<F> get y",
		"our advice for a setup":          "SetupFailed in run r: run: kubectl<C> create rolebinding setup-nonroot -n a",
		"a sentence about commands":       "so kubectl logs and exec would fail; use ko, not kubectl",
		"a path":                          "/usr/bin/kubectl proxy",
		"commands without a cluster":      "kubectl kustomize FOLDER; see 'kubectl guestcluster run --help'",
	} {
		want := strings.ReplaceAll(with.Replace(text), "<C>", " --context=hub")
		plain := without.Replace(text)
		if got := target.Rewrite(plain); got != want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, want)
		}
		if got := targetOf(t).Rewrite(plain); got != plain {
			t.Errorf("%s, without flags: got %s", name, got)
		}
	}
}

func TestFlagsHaveNoSecret(t *testing.T) {
	for given, want := range map[string]string{
		"--token=hunter2":                       " --token=TOKEN",
		"--password=hunter2":                    " --password=PASSWORD",
		"--server=https://me:hunter@2@hub:6443": " --server='https://USER:PASSWORD@hub:6443'",
		"--server=me:hunter2@hub":               " --server='USER:PASSWORD@hub'",
		"--proxy-url=socks5://me:hunter2@proxy": " --proxy-url='socks5://USER:PASSWORD@proxy'",
		"--server=https://hub:6443":             " --server=https://hub:6443",
	} {
		if got := targetOf(t, given).Flags(); got != want {
			t.Errorf("%s: got %q, want %q", given, got, want)
		}
	}
}

// A flag that a newer kubectl adds would be printed, so someone must first decide whether it is a secret.
func TestEveryGlobalFlagIsKnown(t *testing.T) {
	known := strings.Fields(`as as-group as-uid as-user-extra certificate-authority client-certificate client-key cluster context
		disable-compression insecure-skip-tls-verify kubeconfig namespace password proxy-url request-timeout server tls-server-name
		token user username`)
	globalFlags().VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(known, f.Name) {
			t.Errorf("--%s is new: if its value can be a secret, add it to withoutSecret", f.Name)
		}
	})
}

func TestAShellReadsTheFlagsAsTheyWereGiven(t *testing.T) {
	given := []string{"--as=o'brien", "--as-group=a,b", "--as-group=$(exit 1) *", "--cluster=c", `--context=arn:aws/a "b"`,
		"--insecure-skip-tls-verify=true", `--kubeconfig=~\my file`, "--server=https://[::1]:6443", "--user=u"}
	flags := targetOf(t, append(given, "--request-timeout=1s", "--namespace=ci")...).Flags()
	out, err := exec.Command("sh", "-c", `printf '%s\n'`+flags).Output()
	if diff := cmp.Diff(given, strings.Split(strings.TrimSpace(string(out)), "\n")); err != nil || diff != "" {
		t.Errorf("%s: %v\n%s", flags, err, diff)
	}
}

func FuzzRewriteOnlyAddsFlags(f *testing.F) {
	const flag = " --context=hub"
	target := targetOf(f, strings.TrimSpace(flag))
	for _, text := range []string{"kubectl get kubectl get", "ékubectl guestcluster a\nkubectl -n kubectl get SetupFailed", "kubectl -n \xff run"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := target.Rewrite(text); strings.ReplaceAll(got, flag, "") != strings.ReplaceAll(text, flag, "") {
			t.Errorf("%q became %q", text, got)
		}
	})
}
