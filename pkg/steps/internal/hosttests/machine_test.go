//go:build e2e

package hosttests_test

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
)

const sentinel = "/run/cluster-api/bootstrap-success.complete"

const virtualIP = "192.0.2.99"

// bootstrap runs the step bootstrap-machine on the first host, in the background.
func (c *cluster) bootstrap(ctx context.Context, data string) <-chan error {
	job, err := json.Marshal(hostjob.Machine{
		Host: c.job.Nodes[0].Target, ControlPlane: true, KubernetesVersion: v1alpha1.ReleaseVersion(hosts.KubernetesVersion),
		Software: c.job.Software, PodCIDRs: c.podCIDRs,
		EndpointHost: virtualIP,
	})
	c.must(err)
	c.must(os.WriteFile(filepath.Join(c.dir, hostjob.BootstrapDataKey), []byte(data), 0o600))
	command, _ := steps.Find("bootstrap-machine")
	done, output := make(chan error, 1), io.MultiWriter(&c.log, c.t.Output())
	c.t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		done <- command.Execute(ctx, []string{
			"--namespace=" + namespace, "--job=" + string(job), "--credentials=" + c.credentials, "--bootstrap-data=" + c.dir,
			"--timeout=5m", "--reconnect=2m", "--failure-path=" + c.dir + "/failure",
		}, output)
	}()
	return done
}

func (c *cluster) wantBootstrapFailure(err error, text string) {
	c.t.Helper()
	if step.ExitCode(err) != step.ExitUser || !strings.Contains(c.result("failure"), text) {
		c.t.Errorf("got %v, want a user error with %q", err, text)
	}
}

func (w *world) readFile(name string) string {
	w.t.Helper()
	content, err := os.ReadFile(name)
	w.must(err)
	return string(content)
}

func TestMachineMatchesCloudInitDespiteInterruptions(t *testing.T) {
	c := newCluster(newWorld(t, 48))
	data, observe := c.readFile("../../../../internal/host/cloudconfig/testdata/worker.txt"), c.readFile("testdata/cloud-config-observe.sh")
	c.sh(0, c.readFile("testdata/cloud-config-prepare.sh"))
	before := c.sh(0, observe)

	ctx, kill := context.WithCancel(c.ctx)
	defer kill()
	first := c.bootstrap(ctx, data)
	c.await(0, "grep -qs kubeadm /run/trace")
	kill()
	if <-first == nil {
		t.Fatal("the step succeeded while kubeadm was running")
	}
	second := c.bootstrap(c.ctx, data)
	c.await(0, "pgrep -xf 'flock 8|sleep 0.5'")
	c.cutSSH()
	c.sh(0, "touch /run/proceed")
	c.must(<-second)
	if diff := cmp.Diff(c.readFile("testdata/cloud-init.txt"), c.sh(0, observe+"cat /run/trace")+"\n"); diff != "" {
		t.Errorf("(-cloud-init +step):\n%s", diff)
	}
	c.equal("installed", c.sh(0, "kubeadm version -o short; find /etc -path '/etc/cni/*' -type f"), hosts.KubernetesVersion)

	c.sh(0, "echo '# edited' >>/etc/containerd/config.toml")
	c.reboot(0)
	c.must(<-c.bootstrap(c.ctx, data))
	c.equal("after a reboot", c.sh(0, "tail -n 1 /etc/containerd/config.toml; cat /srv/appended"), "# edited\noriginal\nmore")

	c.sh(0, "systemd-run --quiet --collect --uid=alice sleep infinity")
	c.release()
	c.equal("after the reset", c.sh(0, observe), before)
}

// The simulated kubelet records its flags.
const customizedMachine = `#cloud-config
users:
- {name: ops, sudo: ALL=(ALL) ALL, lock_passwd: true}
- {name: carol, primary_group: carol, inactive: true}
write_files:
- {path: /home/carol/.bashrc, owner: carol, append: true, defer: true, content: "# added"}
- {path: /usr/local/bin/kubelet, permissions: '0755', content: "#!/bin/sh\nshift 3; echo $* >/run/flags; exec sleep infinity"}
- {path: /etc/systemd/system/extra.service, content: "[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target"}
- {path: /var/lib/kubelet/config.yaml}
runcmd:
- systemctl enable --now extra
- ip address add ` + virtualIP + `/32 dev lo
- touch ` + sentinel + `
- exit 3
`

func TestMachineCustomization(t *testing.T) {
	c := newCluster(newWorldWith(t, hosts.Variants{49: hosts.Firewalld}))
	c.sh(0, "groupadd carol; usermod -p hash ops")
	c.must(<-c.bootstrap(c.ctx, customizedMachine))
	for _, warning := range []string{"user ops exists", "runcmd ended with exit code 3"} {
		if !strings.Contains(c.log.String(), warning) {
			t.Errorf("the log lacks %q", warning)
		}
	}
	c.equal("accounts", c.sh(0, "getent shadow ops carol | cut -d: -f2,8"), "hash:\n!:1")
	c.equal("deferred file", c.sh(0, "stat -c %U /home/carol/.bashrc; tail -n 1 /home/carol/.bashrc"), "carol\n# added")
	c.equal("firewalld", c.opened(0, "public"), hosts.PodCIDR+" 2379-2380/tcp 6443/tcp 10250/tcp")

	flagsAfter := func(change string) string {
		c.sh(0, "cd /var/lib/kubelet; "+change+"; rm -f /run/flags; systemctl restart kubelet")
		c.await(0, "[[ -s /run/flags ]]")
		return c.sh(0, "cat /run/flags")
	}
	address := "--node-ip=" + c.hosts[0].IPv4()
	defaults := address + " --provider-id=" + hostjob.ProviderID(c.job.Nodes[0].MachineID)
	c.equal("default flags", flagsAfter("true"), defaults)
	c.equal("kubeletExtraArgs", flagsAfter("echo KUBELET_KUBEADM_ARGS=--provider-id=own >kubeadm-flags.env"), defaults+" --provider-id=own")
	c.equal("KubeletConfiguration", flagsAfter("rm kubeadm-flags.env; echo providerID: own >config.yaml"), address)
	c.release()
	c.equal("virtual IP after the reset", c.sh(0, "ip -o address show to "+virtualIP), "")
	c.equal("left after the reset", c.sh(0, "find /home /run -maxdepth 1 -name carol -o -name cluster-api"), "")
}

func TestMachineFailures(t *testing.T) {
	w := newWorld(t, 49)
	w.run("stale sentinel and exit code 0", func(t *testing.T) {
		const token = "abcdef.0123456789abcdef"
		const data = "#cloud-config\nruncmd: ['echo ran >>/run/count', 'echo \"error: cannot join with " + token + "\"', seq 100]"
		c := newCluster(w)
		c.sh(0, "install -D /dev/null "+sentinel)
		for range 2 {
			c.wantBootstrapFailure(<-c.bootstrap(c.ctx, data), "99 100 error: cannot join with [redacted]")
		}
		if strings.Contains(c.log.String()+c.result("failure"), token) {
			t.Error("the token is in the log or the result")
		}
		c.equal("runs", c.sh(0, "cat /run/count"), "ran")
		c.release()
	})
	w.run("invalid sudo rule", func(*testing.T) {
		c := newCluster(w)
		c.wantBootstrapFailure(<-c.bootstrap(c.ctx, "#cloud-config\nusers: [{name: dave, sudo: everything}]\nruncmd: [touch "+sentinel+"]"), "sudo of dave")
		c.release()
	})
	w.run("power cut", func(*testing.T) {
		c := newCluster(w)
		done := c.bootstrap(c.ctx, "#cloud-config\nruncmd: ['echo ran >>/srv/count', sleep infinity]")
		c.await(0, "[[ -s /srv/count ]]")
		c.reboot(0)
		c.cutSSH()
		c.wantBootstrapFailure(<-done, "cannot be repeated")
		c.equal("runs", c.sh(0, "cat /srv/count"), "ran")
		c.release()
	})
	w.run("stopped unit", func(*testing.T) {
		c := newCluster(w)
		// The unit takes seconds to stop, and its name is taken until then.
		done := c.bootstrap(c.ctx, "#cloud-config\nruncmd: [trap '' TERM, echo still waiting, touch /run/waiting, sleep 8]")
		c.await(0, "[[ -e /run/waiting ]]")
		c.sh(0, "systemctl stop guestcluster-cloud-config")
		c.wantBootstrapFailure(<-done, "still waiting")
		c.release()
	})
}
