package provisionhost

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/steps/step"
)

// loaded returns a step that has read a job with a mirror, some more fields, and a login beside it.
func loaded(t *testing.T, fields string) *provisioner {
	t.Helper()
	p, dir := &provisioner{}, t.TempDir()
	p.SSH.Reconnect = time.Second
	job := `{"template": {"kubernetesVersion": "1.36.3"}, "nodes": [{"name": "a", "role": "ControlPlane", "claim": {}}],
		"registryHosts": {"docker.io": "[host.\"https://m.io:5000/v2\"]\n"}` + fields + `}`
	err := errors.Join(os.WriteFile(filepath.Join(dir, hostjob.ProvisionKey), []byte(job), 0o600),
		os.WriteFile(filepath.Join(dir, hostjob.LoginKey(0)), []byte("ci:open sesame"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.load(dir, io.Discard); err != nil {
		t.Fatal(err)
	}
	return p
}

const (
	loginFields = `, "pullSecret": "logins", "registryLogins": [{"registry": "docker.io", "url": "https://m.io:5000/v2"}]`
	loginHeader = "header.Authorization = \"Basic Y2k6b3BlbiBzZXNhbWU=\"\n"
)

func TestHostsGetTheLoginsOfTheirJob(t *testing.T) {
	// The job of a released controller has no logins.
	for fields, header := range map[string]string{loginFields: loginHeader, "": ""} {
		got := loaded(t, fields).Job.RegistryHosts["docker.io"]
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
		"cannot get Node: 401 Unauthorized ": false,
	} {
		err := loaded(t, loginFields).withLoginAdvice(step.InfraError("kubeadm init: %s", output))
		if step.ExitCode(err) != step.ExitInfra || !strings.Contains(err.Error(), "kubeadm init") {
			t.Errorf("%q gives exit code %d, %v", output, step.ExitCode(err), err)
		}
		hasAdvice := strings.Contains(err.Error(), "check the login for m.io:5000 in Secret logins")
		if hasAdvice != wantAdvice {
			t.Errorf("%q gives %v", output, err)
		}
	}
}
