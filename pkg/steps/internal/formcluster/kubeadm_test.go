package formcluster

import (
	"context"
	"errors"
	"os/exec"
	"testing"
	"testing/synctest"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

func TestInitScriptCallsKubeadm(t *testing.T) {
	const stubs = `work_dir=absent patches_dir= assets_dir= config_file= spread_dns=false
for name in begin finish mark put_file sync_files systemctl mkdir mv; do eval "$name() { :; }"; done
run_kubeadm() { echo "${*//--skip-phases=/-}"; }
`
	const render = " -preflight -kubelet-start -wait-control-plane -upload-config -upload-certs -mark-control-plane -bootstrap-token -kubelet-finalize -addon -show-join-command\n"
	for name, tt := range map[string]struct {
		part    initPart
		skipped []string
		want    string
	}{
		"once for a permanent control plane":    {initWhole, nil, "init --skip-token-print\n"},
		"without what the template skips":       {initWhole, []string{"addon/kube-proxy", "preflight"}, "init --skip-token-print -addon/kube-proxy -preflight\n"},
		"for a preflight that sees the add-ons": {initRender, nil, "init phase preflight\ninit --skip-token-print" + render},
		"for no preflight if that is skipped":   {initRender, []string{"preflight"}, "init --skip-token-print -preflight" + render},
		"for an upload that sees the add-ons":   {initStart, nil, "init --skip-token-print -preflight -certs -kubeconfig -etcd -control-plane\n"},
	} {
		bash := exec.CommandContext(t.Context(), "bash", append([]string{"-ec", stubs + initScript, "init.sh"}, tt.skipped...)...)
		bash.Dir, bash.Env = t.TempDir(), []string{"part=" + string(tt.part)}
		if got, err := bash.CombinedOutput(); err != nil || string(got) != tt.want {
			t.Errorf("%s: got %v and the calls\n%swant\n%s", name, err, got, tt.want)
		}
	}
}

func TestKubeadmIsRepeatedOnlyForRequestsThatItSendsOnce(t *testing.T) {
	const (
		timeout = ` "https://192.0.2.1:6443/api/v1?timeout=10s": context deadline exceeded`
		service = "error: error execution phase addon/coredns: unable to create a new DNS service: Post" + timeout
	)
	for _, tt := range []struct {
		output         string
		failures, runs int
	}{
		{service, 1, 2},
		{service, 2, 3},
		{service, 9, 3},
		{`error execution phase kubelet-start: cannot get Node "a": Get` + timeout, 1, 2},
		{"error: error execution phase preflight: unable to fetch the kubeadm-config ConfigMap: failed to get component configs: Get" + timeout, 1, 2},
		{`error execution phase mark-control-plane: error patching Node "a": Patch` + timeout, 1, 2},
		{"error: error execution phase etcd-join: error creating local etcd static pod manifest file: context deadline exceeded", 1, 2},
		{"error: error execution phase upload-config/kubeadm: unable to create ClusterRoleBinding: Post" + timeout, 1, 1},
		{service + "\nerror: error execution phase wait-control-plane: Get" + timeout, 1, 1},
	} {
		for command, run := range map[string]func(*provisioner, context.Context, *node) error{
			"init": func(p *provisioner, ctx context.Context, n *node) error { return p.kubeadmInit(ctx, n, initWhole) },
			"join": func(p *provisioner, ctx context.Context, n *node) error { return p.join(ctx, n, nil) },
		} {
			synctest.Test(t, func(t *testing.T) {
				p, runs := newProvisioner(), 0
				p.cluster, _ = kubeadm.New(&v1alpha1.HostTemplate{})
				failure := &sshconn.ExitError{Code: 1, Stderr: "log\n" + tt.output + "\n"}
				n := &node{role: v1alpha1.HostRoleWorker, facts: &sshhost.Facts{}, shell: shellFunc(func(context.Context, sshconn.Command) (string, error) {
					if runs++; runs <= tt.failures {
						return "", failure
					}
					return "", nil
				})}
				err := run(p, t.Context(), n)
				if runs != tt.runs || errors.Is(err, failure) != (tt.runs <= tt.failures) {
					t.Errorf("%s after %d times %q: %d runs, want %d: %v", command, tt.failures, tt.output, runs, tt.runs, err)
				}
			})
		}
	}
}
