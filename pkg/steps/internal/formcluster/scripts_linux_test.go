package formcluster

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// runLocally suits only scripts that change nothing.
func runLocally(ctx context.Context, c sshconn.Command) (string, error) {
	input, err := c.Encode()
	if err != nil {
		return "", err
	}
	bash := exec.CommandContext(ctx, "bash", "--norc", "-c", sshconn.Loader)
	bash.Env, bash.Stdin = []string{"LC_ALL=C"}, strings.NewReader(input)
	out, err := bash.Output()
	return string(out), err
}

func TestQueryIsOneDatagramForAnyDomain(t *testing.T) {
	for _, domain := range []string{"cluster.local", "kubernetes.example", "a.tenletters"} {
		record := dnsService(domain)
		server, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		go func() {
			datagram := make([]byte, 512)
			if n, client, err := server.ReadFrom(datagram); err == nil {
				_, _ = server.WriteTo(record.answer(datagram[:n]), client)
			}
		}()
		reply, err := record.ask(t.Context(), shellFunc(runLocally), netip.MustParseAddrPort(server.LocalAddr().String()), time.Minute)
		if err == nil {
			err = record.check(reply)
		}
		if err != nil {
			t.Errorf("%s: %v", domain, err)
		}
	}
}

func TestCrashesAreReadFromTheLatestLog(t *testing.T) {
	dir := t.TempDir()
	for file, text := range map[string]string{
		"kubeadm.started": "",
		"kube-system_kube-scheduler-a_1/kube-scheduler/9.log":  firstLine + etcdDeadline + "\n",
		"kube-system_kube-scheduler-a_1/kube-scheduler/10.log": firstLine + unknownFlag + "\n",
		"kube-system_etcd-a_4/etcd/1.log":                      firstLine + "2026-01-01T00:00:09Z stderr F panic: no data\n" + strings.Repeat(etcdDeadline+"\n", 3),
		"kube-system_kube-scheduler-a_2/kube-scheduler/0.log":  firstLine,
		"kube-system_coredns-a_3/coredns/4.log":                firstLine,
	} {
		path := filepath.Join(dir, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		started time.Duration
		running string
		want    string
	}{
		{-time.Hour, "kubelet", "[etcd keeps exiting: panic: no data kube-scheduler keeps exiting: starting Error: unknown flag: --typo]"},
		{-time.Hour, "kube-scheduler", "[etcd keeps exiting: panic: no data]"},
		{time.Hour, "kubelet", "[]"},
	} {
		if err := os.Chtimes(dir+"/kubeadm.started", time.Time{}, time.Now().Add(tt.started)); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(dir+"/comm", []byte(tt.running+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		// This machine may run a control plane of its own.
		script := strings.Replace(crashesScript, "/proc/[0-9]*", `"$logs"`, 1)
		out, err := runLocally(t.Context(), sshconn.Command{Script: script, Vars: map[string]string{"logs": dir, "work_dir": dir}})
		if got := fmt.Sprint(parseCrashes(out)); err != nil || got != tt.want {
			t.Errorf("%+v: got %s: %v", tt, got, err)
		}
	}
}
