//go:build e2e

package hosttests_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/checkhosts"
	"opdev.io/guestcluster/pkg/steps/fakeapi"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/resethost"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
)

const namespace = "lab"

// world is a set of fresh hosts, and an API server for their state ConfigMaps.
type world struct {
	t     *testing.T
	lab   *hosts.Lab
	hosts []hosts.Host
	api   *fakeapi.Server
	// credentials is the workspace. Its Secret lab-ssh is valid for all hosts.
	credentials string
	// ctx carries the steps' Env.
	ctx context.Context

	mu      sync.Mutex
	sockets []net.Conn
	// jobLog is the output of the check or reset that has ended last.
	jobLog string
}

func newWorld(t *testing.T, numbers ...int) *world {
	t.Helper()
	lab, all := hosts.Fresh(t, numbers...)
	return worldOf(t, lab, all)
}

// newWorldWith has its hosts in the order of their numbers.
func newWorldWith(t *testing.T, variants hosts.Variants) *world {
	t.Helper()
	lab, all := hosts.FreshWith(t, variants)
	return worldOf(t, lab, all)
}

func worldOf(t *testing.T, lab *hosts.Lab, all []hosts.Host) *world {
	t.Helper()
	w := &world{t: t, lab: lab, hosts: all, api: fakeapi.Start(t), credentials: t.TempDir()}
	w.ctx = sshhost.WithEnv(t.Context(), sshhost.Env{Config: w.api.Config(), Dial: w.dial})
	w.secret("lab-ssh", map[string]string{"sshUser": hosts.User, "sshKey": string(w.lab.PrivateKey)})
	return w
}

// run runs a subtest on the same hosts.
func (w *world) run(name string, test func(t *testing.T)) {
	parent := w.t
	parent.Run(name, func(t *testing.T) {
		w.t = t
		test(t)
	})
	w.t = parent
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) dial(ctx context.Context, network, address string) (net.Conn, error) {
	socket, err := w.lab.Dial(ctx, network, address)
	if err == nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.sockets = append(w.sockets, socket)
	}
	return socket, err
}

// cutSSH closes all open connections.
func (w *world) cutSSH() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, socket := range w.sockets {
		socket.Close()
	}
	w.sockets = nil
}

// secret writes a Secret into the workspace.
func (w *world) secret(name string, data map[string]string) {
	w.t.Helper()
	w.must(os.MkdirAll(filepath.Join(w.credentials, name), 0o700))
	for key, value := range data {
		w.must(os.WriteFile(filepath.Join(w.credentials, name, key), []byte(value), 0o600))
	}
}

// sh runs a script as root on host i, without SSH, and returns its trimmed output.
func (w *world) sh(i int, script string) string {
	w.t.Helper()
	out, err := w.hosts[i].Run(w.ctx, "set -e\n"+script)
	w.must(err)
	return strings.TrimSpace(out)
}

// await waits until a condition in shell holds on host i.
func (w *world) await(i int, condition string) {
	w.t.Helper()
	w.sh(i, "until "+condition+"; do ((SECONDS < 120)); sleep 0.2; done")
}

// target describes host i. Each call returns a new claim and a new state ConfigMap.
func (w *world) target(i int) hostjob.Target {
	w.t.Helper()
	h, id := w.hosts[i], strings.ToLower(rand.Text())
	target := hostjob.Target{
		Name: h.Name(), State: h.Name() + "-" + id, MachineID: w.sh(i, "cat /etc/machine-id"),
		Server: hostjob.Server{SSHAddress: v1alpha1.SSHAddress{Address: h.IPv4(), Port: 22}, Credentials: "lab-ssh"},
		Claim:  &v1alpha1.HostClaim{ClusterUID: "cluster", HostUID: types.UID(h.Name()), ConsumerUID: types.UID(id)},
	}
	w.api.Put(statePath(target), &corev1.ConfigMap{})
	return target
}

func statePath(target hostjob.Target) string {
	return "/api/v1/namespaces/" + namespace + "/configmaps/" + target.State
}

// report returns the target's last report, or one without an ID.
func (w *world) report(target hostjob.Target) (report hostjob.Report) {
	w.t.Helper()
	var state corev1.ConfigMap
	w.api.Get(statePath(target), &state)
	if text, ok := state.Data[hostjob.ReportKey]; ok {
		w.must(json.Unmarshal([]byte(text), &report))
	}
	return report
}

func executeJob[Job hostjob.Check | hostjob.Reset](ctx context.Context, w *world, command step.Command, job Job, reconnect string) error {
	encoded, err := json.Marshal(job)
	if err != nil {
		return err
	}
	var log strings.Builder
	err = command.Execute(ctx, []string{
		"--namespace=" + namespace, "--job=" + string(encoded), "--credentials=" + w.credentials,
		"--reconnect=" + reconnect, "--timeout=5m", "--failure-path=",
	}, io.MultiWriter(&log, w.t.Output()))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.jobLog = log.String()
	return err
}

// check runs the step check-hosts.
func (w *world) check(targets ...hostjob.Target) (reports []hostjob.Report) {
	w.t.Helper()
	job := hostjob.Check{ID: "check"}
	for _, target := range targets {
		target.Claim = nil
		job.Hosts = append(job.Hosts, hostjob.CheckTarget{Target: target})
	}
	w.must(executeJob(w.ctx, w, checkhosts.Command(), job, "3s"))
	for _, target := range targets {
		reports = append(reports, w.report(target))
	}
	return reports
}

// reset runs the step reset-host.
func (w *world) reset(target hostjob.Target, mode v1alpha1.HostResetMode) hostjob.Report {
	w.t.Helper()
	w.must(<-w.startReset(w.ctx, target, mode))
	return w.report(target)
}

func (w *world) startReset(ctx context.Context, target hostjob.Target, mode v1alpha1.HostResetMode) <-chan error {
	done := make(chan error, 1)
	go func() {
		done <- executeJob(ctx, w, resethost.Command(), hostjob.Reset{ID: "reset", Host: target, Mode: mode}, "2m")
	}()
	return done
}

// wantReport expects a problem with the reason and the texts, or none for an empty reason.
func (w *world) wantReport(report hostjob.Report, reason v1alpha1.Reason, texts ...string) {
	w.t.Helper()
	if reason == "" && report.Problem == nil && report.NodeInfo != nil {
		return
	}
	if report.Problem == nil || report.Problem.Reason != reason {
		w.t.Fatalf("report %q has the problem %v, want reason %q", report.ID, report.Problem, reason)
	}
	for _, text := range texts {
		if !strings.Contains(report.Problem.Message, text) {
			w.t.Errorf("%q does not contain %q", report.Problem.Message, text)
		}
	}
}

// tryClaim claims a host as provision-host does.
func (w *world) tryClaim(target hostjob.Target) (*sshhost.Host, error) {
	store, err := sshhost.NewStore(w.api.Config(), namespace)
	if err != nil {
		return nil, err
	}
	host, err := sshhost.New(target, sshconn.Options{Credentials: w.credentials, Dial: w.dial, Reconnect: time.Minute})
	if err != nil {
		return nil, err
	}
	w.t.Cleanup(host.Close)
	_, err = host.Claim(w.ctx, store)
	return host, err
}

// claim claims host i for a new consumer, and runs a script as its change.
func (w *world) claim(i int, script string) (hostjob.Target, *sshhost.Host) {
	w.t.Helper()
	target := w.target(i)
	host, err := w.tryClaim(target)
	w.must(err)
	_, err = host.Change(w.ctx, sshconn.Command{Name: "change", Script: script})
	w.must(err)
	return target, host
}

// reboot cuts the power of host i and boots it.
func (w *world) reboot(i int) {
	w.t.Helper()
	w.must(w.hosts[i].Cut(w.ctx))
	w.must(w.hosts[i].Up(w.ctx))
}
