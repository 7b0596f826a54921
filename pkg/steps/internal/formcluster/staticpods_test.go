package formcluster

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	firstLine    = "2026-01-01T00:00:00.1Z stderr F starting\n"
	unknownFlag  = "2026-01-01T00:00:00.2Z stderr F Error: unknown flag: --typo"
	etcdDeadline = "2026-01-01T00:00:20.2Z stderr F Error creating leases"
)

func TestKubeadmEndsWhenAStaticPodCannotStart(t *testing.T) {
	for name, tt := range map[string]struct {
		lastLine string
		earlier  int32
		took     time.Duration
		want     string
	}{
		"bad flag": {unknownFlag, 0, 30 * time.Second, "kubeadm init: kube-apiserver keeps exiting: starting ... Error: unknown flag: --typo"},
		"waits for etcd": {etcdDeadline, 0, 4*time.Minute + time.Second,
			"kubeadm init: kube-apiserver keeps exiting: Error creating leases; error: wait-control-plane"},
		"restarts of earlier attempts": {unknownFlag, 5, 4*time.Minute + time.Second, "--typo; error: wait-control-plane"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				n := &node{shell: shellFunc(func(ctx context.Context, c sshconn.Command) (string, error) {
					if c.Script != crashesScript {
						step.Pause(ctx, 4*time.Minute+time.Second)
						return "", &sshconn.ExitError{Name: c.Name, Code: 1, Stderr: "log\nerror: wait-control-plane\n"}
					}
					restarts := cmp.Or(tt.earlier, crashingPod("", time.Since(began)).Status.ContainerStatuses[0].RestartCount)
					return fmt.Sprintf("kube-apiserver %d\n%s%s\x00", restarts, firstLine, tt.lastLine), nil
				})}
				wantError(t, newProvisioner().hostError(n, n.runKubeadm(t.Context(), "init", sshconn.Command{Name: "kubeadm init"})), step.ExitInfra, tt.want)
				if took := time.Since(began); took != tt.took {
					t.Errorf("ended after %s, want %s", took, tt.took)
				}
			})
		})
	}
}

func TestACrashNamesItsCause(t *testing.T) {
	const at = "2026-01-01T00:00:00.1Z stderr F "
	conflict := at + `{"level":"fatal","ts":"2026-01-01T00:00:00.100000Z","caller":"flags/flag.go:85","msg":"conflicting environment variable is shadowed by corresponding ` +
		`command-line flag (either unset environment variable or disable flag))","environment-variable":"ETCD_UNSAFE_NO_FSYNC","stacktrace":"` + strings.Repeat("go.etcd.io/etcd/pkg/v3/flags ", 20) + `"}`
	for want, log := range map[string]string{
		"flag provided but not defined: -typo ... ":     at + "flag provided but not defined: -typo\n" + strings.Repeat(at+strings.Repeat("Run the stateless proxy. ", 9)+"\n", 2) + at + "etcd grpc-proxy",
		`"environment-variable":"ETCD_UNSAFE_NO_FSYNC"`: conflict + "\n" + conflict,
	} {
		if got := fmt.Sprint(parseCrashes("etcd 3\n" + log)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestACrashWithOneLineOfTextQuotesOnlyThatLine(t *testing.T) {
	const blankLine = "2026-01-01T00:00:00.2Z stderr F "
	got := fmt.Sprint(parseCrashes("etcd 3\n" + firstLine + blankLine))
	want := "[etcd keeps exiting: starting]"
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func FuzzCrashesArePrintableAndBounded(f *testing.F) {
	f.Add("etcd 3\n" + firstLine + unknownFlag + "\x1b\xff\x00")
	f.Add("etcd 1\n\na b c " + strings.Repeat("é ", 400))
	f.Fuzz(func(t *testing.T, out string) {
		for _, c := range parseCrashes(out) {
			if len(c.output) > maxQuote+3 || c.output != sshconn.Printable(c.output) {
				t.Errorf("got %q", c.output)
			}
		}
	})
}
