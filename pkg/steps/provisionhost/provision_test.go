package provisionhost

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

func TestBadInputIsRefusedFirst(t *testing.T) {
	for want, change := range map[string]func(*hostjob.Provision){
		"kubernetesVersion": func(j *hostjob.Provision) { j.Template.KubernetesVersion = "" },
		"kubeadmPatches":    func(j *hostjob.Provision) { j.Template.KubeadmPatches = "[" },
		"trustedCA":         func(j *hostjob.Provision) { j.Software.TrustedCA = "x" },
		"manifest a.yaml":   func(j *hostjob.Provision) { j.Manifests = map[string]string{"a.yaml": "x"} },
		"cni is None":       func(j *hostjob.Provision) { j.Template.CNI = v1alpha1.HostCNINone },
		"no hosts":          func(j *hostjob.Provision) { j.Nodes = nil },
		"one control plane": func(j *hostjob.Provision) { j.Nodes = append(j.Nodes, j.Nodes[0]) },
		"no claim":          func(j *hostjob.Provision) { j.Nodes[0].Claim = nil },
		"valid Node name":   func(j *hostjob.Provision) { j.Nodes[0].Name = strings.Repeat("a", 64) },
	} {
		host := hostjob.Target{Name: "a", Claim: &v1alpha1.HostClaim{}}
		job := hostjob.Provision{
			Template: v1alpha1.HostTemplate{KubernetesVersion: "1.36.3"},
			Nodes:    []hostjob.Node{{Target: host, Role: v1alpha1.HostRoleControlPlane}},
		}
		change(&job)
		dir := t.TempDir()
		raw, _ := json.Marshal(job)
		if err := os.WriteFile(filepath.Join(dir, hostjob.ProvisionKey), raw, 0o600); err != nil {
			t.Fatal(err)
		}
		err := Command().Execute(sshhost.WithEnv(t.Context(), sshhost.Env{}), []string{
			"--instance=guest", "--instance-uid=uid", "--namespace=ci", "--run-uid=run", "--api-host=api.example.com",
			"--kubeconfig-secret=kubeconfig", "--identity-dir=" + dir, "--credentials=" + dir,
			"--timeout=1m", "--ready-timeout=1m", "--reconnect=1s", "--parallel=1",
			"--api-endpoint-path=", "--ocp-version-path=", "--failure-path=" + os.DevNull,
		}, io.Discard)
		if step.ExitCode(err) != step.ExitUser || !strings.Contains(err.Error(), want) {
			t.Errorf("got exit code %d, %v; want %d, %q", step.ExitCode(err), err, step.ExitUser, want)
		}
	}
}
