package provisionhost

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// loaded returns a step that has read a job with a mirror, some more fields, and a login beside it.
func loaded(t *testing.T, fields string) *provisioner {
	t.Helper()
	p := newProvisioner()
	p.identityDir = t.TempDir()
	job := `{"template": {"kubernetesVersion": "1.36.3"}, "nodes": [{"name": "a", "role": "ControlPlane", "claim": {}}],
		"registryHosts": {"docker.io": "[host.\"https://m.io:5000/v2\"]\n"}` + fields + `}`
	err := errors.Join(os.WriteFile(filepath.Join(p.identityDir, hostjob.ProvisionKey), []byte(job), 0o600),
		os.WriteFile(filepath.Join(p.identityDir, hostjob.LoginKey(0)), []byte("ci:open sesame"), 0o600), p.load())
	if err != nil {
		t.Fatal(err)
	}
	p.nodes[0].facts = &sshhost.Facts{}
	return p
}

const (
	loginFields = `, "pullSecret": "logins", "registryLogins": [{"registry": "docker.io", "url": "https://m.io:5000/v2"}]`
	loginHeader = "header.Authorization = \"Basic Y2k6b3BlbiBzZXNhbWU=\"\n"
)

func TestHostsGetTheLoginsOfTheirJob(t *testing.T) {
	// The job of a released controller has no logins.
	for fields, header := range map[string]string{loginFields: loginHeader, "": ""} {
		p := loaded(t, fields)
		got := p.installSpec(p.nodes[0]).RegistryHosts["docker.io"]
		if got != "[host.\"https://m.io:5000/v2\"]\n"+header {
			t.Errorf("%q gives %q", fields, got)
		}
	}
}

func TestARefusedPullNamesTheSecretAndTheServer(t *testing.T) {
	const pull = `[ERROR ImagePull]: failed to pull image m.io:5000/pause:3.10: failed to resolve reference: `
	for output, wantAdvice := range map[string]bool{
		pull + "pull access denied, repository does not exist or may require authorization: no basic auth credentials": true,
		pull + "failed to authorize: failed to fetch anonymous token: unexpected status: 401 Unauthorized":             true,
		pull + "not found":                   false,
		"cannot parse " + loginHeader:        false,
		"cannot get Node: 401 Unauthorized ": false,
	} {
		p := loaded(t, loginFields)
		err := p.withLoginAdvice(p.hostError(p.nodes[0], &sshconn.ExitError{Name: "kubeadm init", Code: 1, Stderr: output}))
		wantError(t, err, step.ExitInfra, "kubeadm init")
		hasAdvice := strings.Contains(err.Error(), "check the login for m.io:5000 in Secret logins")
		if hasAdvice != wantAdvice || strings.Contains(err.Error(), "Y2k6") {
			t.Errorf("%q gives %v", output, err)
		}
	}
}
