package provisionpod

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/steps/step"
)

func TestNodesGetTheirOwnSettings(t *testing.T) {
	m := newManagement()
	m.job.Files = []podjob.File{{Node: "control-plane", Path: "/a", Mode: 0o640, Data: []byte{0, 1}}}
	m.job.Template.KubeadmPatches = "{kind: JoinConfiguration, nodeRegistration: {kubeletExtraArgs: {system-reserved: 'cpu=1,memory=8Gi,pid=9'}}}"
	if _, err := m.boot(t, time.Minute); err != nil {
		t.Fatal(err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for pod, wants := range map[string][]string{"a": {"@ 2\n/a@ 3\n640@ 4\nAAE=. 0"}, "b": {"more_memory 1\n0", "more_cpu 4\n1000", "others 6\n,pid=9"}} {
		for _, want := range wants {
			if !strings.Contains(m.inputs[pod], want) {
				t.Errorf("pod %s did not get %q", pod, want)
			}
		}
	}
}

func TestTheJobOfAnOlderControllerBoots(t *testing.T) {
	const released = `{"template":{"image":"node","workers":1,"podCIDR":"198.18.0.0/16","serviceCIDR":"198.19.0.0/17","cni":"Routed","storage":"LocalPath"},` +
		`"memory":"2Gi","cores":2,"pods":["a","b"],"registryHosts":{"docker.io":"text"}}`
	m := newManagement()
	m.job = &podjob.Job{}
	if err := json.Unmarshal([]byte(released), m.job); err != nil {
		t.Fatal(err)
	}
	if again, _ := json.Marshal(m.job); string(again) != released {
		t.Errorf("an older step would get %s", again)
	}
	if b, err := m.boot(t, time.Minute); err != nil || b.RegistryHosts["docker.io"] != "text" {
		t.Errorf("got %v", err)
	}
}

type quotingStep struct{ progress io.Writer }

func (s quotingStep) Run(context.Context) error {
	fmt.Fprintln(s.progress, `cannot parse "open sesame" in a public line`)
	return step.UserError("bad value c2VzYW1lc2VzYW1lc2VzYW1l")
}

func TestSecretFilesAreNotQuoted(t *testing.T) {
	var log strings.Builder
	filter := &secretFilter{progress: &log}
	filter.Runner = quotingStep{filter}
	filter.learn([]podjob.File{{Secret: true, Data: []byte("a\n  open sesame\r\n- pin: c2VzYW1lc2VzYW1lc2VzYW1l\n")}, {Data: []byte("public line")}})
	err := filter.Run(t.Context())
	if got := fmt.Sprint(log.String(), err); got != "cannot parse \"[redacted]\" in a public line\nbad value [redacted]" || step.ExitCode(err) != step.ExitUser {
		t.Errorf("got %s with exit code %d", got, step.ExitCode(err))
	}
}

// Before 2.2, containerd has no default for config_path.
func TestContainerdReadsAHostsFileOfTheTemplate(t *testing.T) {
	m := newManagement()
	m.job.Files = []podjob.File{{Path: "/etc/containerd/certs.d/docker.io/hosts.toml", Mode: 0o600}}
	inspect := m.exec
	m.exec = func(pod, input string) (string, int) {
		if strings.Contains(input, "cat /etc/containerd/config.toml") {
			return "version = 2\n", 0
		}
		return inspect(pod, input)
	}
	_, err := m.boot(t, time.Minute)
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil || !strings.Contains(m.inputs["a"], "config_path = '/etc/containerd/certs.d'") {
		t.Errorf("the node got no config_path: %v", err)
	}
}
