//go:build e2e

package hosts

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/sys/unix"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func run(t *testing.T, h Host, script string) string {
	t.Helper()
	out, err := h.Run(t.Context(), script)
	must(t, err)
	return strings.TrimSpace(out)
}

func TestNewHost(t *testing.T) {
	t.Parallel()
	lab, all := Fresh(t, 55)
	var kubeadm = "/dl.k8s.io/release/" + KubernetesVersion + "/bin/linux/amd64/kubeadm"
	const curl = "curl -fsS --cacert /tmp/ca.crt "
	verify := func(url string) string {
		return fmt.Sprintf(`cd /tmp && %[1]s -O %[2]s && { echo "$(%[1]s %[2]s.sha256)  kubeadm" | sha256sum -c || true; }`, curl, url)
	}
	run(t, all[0], fmt.Sprintf("echo '%s' >/tmp/ca.crt", lab.CA))
	for script, want := range map[string]string{
		"systemctl is-system-running":                                "running",
		"systemctl is-active systemd-logind cron":                    "active\nactive",
		"command -v containerd runc kubelet kubeadm || echo none":    "none",
		"sysctl -n net.ipv4.ip_forward":                              "0",
		"stat -fc %T /proc/sys/kernel/panic":                         "tmpfs",
		"test -w /proc/sys/vm/swappiness || echo read-only":          "read-only",
		"exec 3<>/dev/tcp/any.apps.rig.test/443 && echo router":      "router",
		"curl -s " + MirrorURL + "; echo $?":                         "60", // unknown CA
		curl + "https://" + DownloadServer + "/v2/busybox/tags/list": `{"name":"busybox","tags":["latest"]}`,
		verify(MirrorURL + kubeadm):                                  "kubeadm: OK",
		verify(CorruptMirrorURL + kubeadm):                           "kubeadm: FAILED",
	} {
		if got := run(t, all[0], script); got != want {
			t.Errorf("%s printed %q, want %q", script, got, want)
		}
	}
}

func TestTestsAndPodsReachEachAddress(t *testing.T) {
	t.Parallel()
	lab, all := Fresh(t, 56)
	h := all[0]
	addresses := []string{h.IPv4(), h.IPv6(), h.DNSName()}
	for _, address := range addresses {
		session, err := logIn(t, h, address).NewSession()
		must(t, err)
		if out, err := session.Output("sudo -n whoami && hostname"); string(out) != "root\nh56\n" {
			t.Errorf("%s answered %q: %v", address, out, err)
		}
	}
	kubectl := func(args ...string) string {
		args = append([]string{"--kubeconfig", lab.State.Path("kubeconfig"), "--namespace", "default"}, args...)
		out, err := exec.Command(lab.State.Path("bin", "kubectl"), args...).CombinedOutput()
		if err != nil {
			t.Fatalf("kubectl %v: %v\n%s", args, err, out)
		}
		return string(out)
	}
	pod := fmt.Sprintf("reach-host-%d", os.Getpid())
	kubectl("run", pod, "--restart=Never", "--image=10.87.0.2:5000/busybox", "--",
		"sh", "-c", "for a in "+strings.Join(addresses, " ")+"; do echo | nc -w 20 $a 22; done; true")
	defer kubectl("delete", "pod", pod, "--wait=false")
	kubectl("wait", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=2m", "pod", pod)
	if log := kubectl("logs", pod); strings.Count(log, "SSH-2.0-") != len(addresses) {
		t.Errorf("a pod did not reach all of %v:\n%s", addresses, log)
	}
}

func logIn(t *testing.T, h Host, address string) *ssh.Client {
	t.Helper()
	signer, err := ssh.ParsePrivateKey(h.Lab.PrivateKey)
	must(t, err)
	line, err := h.HostKey(t.Context())
	must(t, err)
	hostKey, _, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
	must(t, err)
	conn, err := h.Lab.Dial(t.Context(), "tcp", net.JoinHostPort(address, "22"))
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	client, channels, requests, err := ssh.NewClientConn(conn, address, &ssh.ClientConfig{
		User: User, Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyCallback: ssh.FixedHostKey(hostKey),
	})
	must(t, err)
	return ssh.NewClient(client, channels, requests)
}

func TestCutKeepsTheDiskAndWipeDeletesIt(t *testing.T) {
	t.Parallel()
	lab, all := Fresh(t, 57)
	h, ctx := all[0], t.Context()
	const bootID = "/proc/sys/kernel/random/boot_id"
	read := func(file string) string { return run(t, h, "cat "+file+" || true") }
	run(t, h, "echo kept | tee /etc/note /var/lib/note")
	before := map[string]string{}
	for _, file := range []string{bootID, "/etc/machine-id", "/etc/ssh/ssh_host_ed25519_key.pub", "/etc/note", "/var/lib/note"} {
		before[file] = read(file)
	}
	conn, err := lab.Dial(ctx, "tcp", h.IPv4()+":22")
	must(t, err)
	defer conn.Close()
	// With cgroup v1, a frozen process would keep the host's PID namespace from ending.
	run(t, h, `cd /sys/fs/cgroup/freezer || exit 0
mkdir frozen && pgrep -x cron >frozen/cgroup.procs && echo FROZEN >frozen/freezer.state`)

	must(t, h.Cut(ctx))
	must(t, conn.SetReadDeadline(time.Now().Add(time.Second)))
	if _, err := io.ReadAll(conn); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the power cut closed a connection (%v), want silence", err)
	}
	if _, err := h.Run(ctx, "true"); err == nil || !strings.Contains(err.Error(), "h57 is off") {
		t.Errorf("a command after the power cut: %v", err)
	}
	must(t, h.Up(ctx))
	for file, old := range before {
		if changed := read(file) != old; changed != (file == bootID) {
			t.Errorf("after a power cut, %s changed: %t", file, changed)
		}
	}

	must(t, errors.Join(h.Wipe(ctx), h.Up(ctx)))
	for file, old := range before {
		if read(file) == old {
			t.Errorf("%s survived the wipe", file)
		}
	}
}

func TestRigKubeletSetsOnlyCopiesOfSysctls(t *testing.T) {
	lab, err := Connect()
	must(t, err)
	pid, _ := lab.State.Pid()
	for name, want := range map[string]string{"kernel/panic": "10", "kernel/panic_on_oops": "1", "vm/overcommit_memory": "1"} {
		file := fmt.Sprintf("/proc/%d/root/proc/sys/%s", pid, name)
		var fs unix.Statfs_t
		value, err := os.ReadFile(file)
		must(t, errors.Join(err, unix.Statfs(file, &fs)))
		if strings.TrimSpace(string(value)) != want || fs.Type == unix.PROC_SUPER_MAGIC {
			t.Errorf("%s is %q on file system %#x, want the kubelet's %s in a regular file", name, value, fs.Type, want)
		}
	}
}
