package bootstrapmachine

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/cloudconfig"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/fakeapi"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

func TestBadInputIsRefusedBeforeConnecting(t *testing.T) {
	const job = `--job={"host": {"name": "a", "address": "a.invalid", "state": "a", "claim": {}}, "kubernetesVersion": "v1.36.3"`
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, hostjob.BootstrapDataKey), []byte("#cloud-config\nntp: {enabled: true}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx := sshhost.WithEnv(t.Context(), sshhost.Env{Config: fakeapi.Start(t).Config(), Dial: func(context.Context, string, string) (net.Conn, error) {
		t.Error("the step connected")
		return nil, net.ErrClosed
	}})
	for flag, want := range map[string]string{
		job + "}":                            "unsupported module ntp",
		job:                                  "not a machine in JSON",
		job + `, "podCIDRs": ["10.0.0.0"]}`:  "not a CIDR",
		job + `, "kubernetesVersion": "v1"}`: "kubernetesVersion",
		job + `, "podCIDRs": 1}`:             "JSON: podCIDRs has a number; write a list",
		"--job={}":                           "needs a host",
		"--timeout=0":                        "must be positive",
		"--bootstrap-data=" + t.TempDir():    "key value of the bootstrap Secret",
	} {
		err := Command().Execute(ctx, []string{
			"--namespace=lab", job + "}", "--credentials=" + dir, "--bootstrap-data=" + dir, "--timeout=1m", "--reconnect=1ms", "--failure-path=", flag,
		}, io.Discard)
		if step.ExitCode(err) != step.ExitUser || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want a user error with %q", flag, err, want)
		}
	}
}

func TestNodeName(t *testing.T) {
	const data = `## template: jinja
#cloud-config
write_files: [{path: /run/kubeadm/kubeadm.yaml, content: "kind: InitConfiguration"}]
runcmd: ["{{ ds.meta_data.local_hostname }}"]`
	for _, tt := range []struct {
		hostname, want string
		duplicate      bool
	}{
		{hostname: "Rack1.example.com", want: "rack1.example.com"},
		{hostname: "debian", duplicate: true, want: "lab-1"},
		{hostname: "localhost.localdomain", want: "lab-1"},
		{hostname: `my "pc"`, want: "lab-1"},
		{hostname: strings.Repeat("a", 64), want: "lab-1"},
	} {
		b := bootstrapper{data: []byte(data), job: hostjob.Machine{Host: hostjob.Target{Name: "lab-1", Claim: &v1alpha1.HostClaim{}}, DuplicateHostname: tt.duplicate}}
		config, err := b.render(&sshhost.Facts{HostNodeInfo: v1alpha1.HostNodeInfo{Hostname: tt.hostname}})
		if err != nil {
			t.Fatal(err)
		}
		if config.RunScript != tt.want+"\n" || strings.Contains(config.Files[0].Content, "name: lab-1") != (tt.want == "lab-1") {
			t.Errorf("%s: got %+v, want the name %s", tt.hostname, config, tt.want)
		}
	}
}

func TestVirtualIP(t *testing.T) {
	config := &cloudconfig.Config{RunScript: "kube-vip manifest pod --address 2001:db8::1 api.example.com\n", Files: []cloudconfig.File{
		{Path: "/run/kubeadm/kubeadm.yaml", Content: "controlPlaneEndpoint: 192.0.2.1:6443"},
		{Path: "/etc/kubernetes/manifests/kube-vip.yaml", Content: "value: 192.0.2.10"},
	}}
	for endpoint, want := range map[string]string{"192.0.2.10": "192.0.2.10", "2001:db8::1": "2001:db8::1", "192.0.2.1": "", "api.example.com": "", "": ""} {
		if got := virtualIP(config, endpoint); got != want {
			t.Errorf("%q: got %q, want %q", endpoint, got, want)
		}
	}
}
