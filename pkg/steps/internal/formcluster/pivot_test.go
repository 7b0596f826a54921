package formcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/fakeapi"
	"opdev.io/guestcluster/pkg/steps/internal/etcd"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// lab simulates the bootstrap host h1 and the control planes h2 to h4. Host hN has the etcd member N.
type lab struct {
	mu    sync.Mutex
	state etcd.Reply
	// changes lists each change once, in order.
	changes []string
	// after can replace the result of a command that has taken effect.
	after func(host uint64, command string) error
}

type labShell struct {
	*lab
	id uint64
}

func newLab(t *testing.T, p *provisioner) *lab {
	l := &lab{state: etcd.Reply{Leader: 1}, after: func(uint64, string) error { return nil }}
	p.job.Template = v1alpha1.HostTemplate{
		ControlPlane: &v1alpha1.HostGroup{Replicas: new(int32(3))}, ControlPlaneEndpoint: "api.example.com:443",
		Bootstrap: &v1alpha1.HostBootstrap{Mode: v1alpha1.HostBootstrapTemporary},
	}
	var err error
	if p.cluster, err = kubeadm.New(&p.job.Template); err != nil {
		t.Fatal(err)
	}
	for i := range 4 {
		id, address := uint64(i+1), fmt.Sprint("192.0.2.", i+1)
		l.state.Members = append(l.state.Members, etcd.Member{ID: id, PeerURLs: []string{"https://" + address + ":2380"}})
		p.nodes = append(p.nodes, &node{Target: hostjob.Target{Name: fmt.Sprint("h", id)}, index: i, role: p.roleAt(i),
			shell: labShell{l, id}, facts: &sshhost.Facts{Prefix: netip.MustParsePrefix(address + "/24")}})
	}
	return l
}

func (l *lab) record(change string) {
	if !slices.Contains(l.changes, change) {
		l.changes = append(l.changes, change)
	}
}

func (l *lab) want(t *testing.T, changes ...string) {
	t.Helper()
	if !slices.Equal(l.changes, changes) {
		t.Errorf("got the changes %q, want %q", l.changes, changes)
	}
}

func (s labShell) Change(ctx context.Context, c sshconn.Command) (string, error) {
	return s.Run(ctx, c)
}

func (s labShell) Unit(ctx context.Context, _ string, c sshconn.Command) (string, error) {
	return s.Run(ctx, c)
}

func (s labShell) Run(ctx context.Context, c sshconn.Command) (out string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case c.Name == "call etcd":
		out = s.etcd(c.Vars["method"], c.Vars["request"])
	case strings.HasPrefix(c.Name, "stop "):
		s.record(fmt.Sprintf("%s on %d", c.Name, s.id))
	}
	return out, s.after(s.id, c.Name)
}

// etcd follows MoveLeader in etcd's server/etcdserver/api/v3rpc/maintenance.go.
func (s labShell) etcd(method, body string) string {
	var request struct {
		ID, TargetID uint64 `json:",string"`
	}
	switch err := json.Unmarshal([]byte(body), &request); {
	case err != nil:
		return err.Error()
	case method == "cluster/member/remove":
		s.state.Members = slices.DeleteFunc(s.state.Members, func(m etcd.Member) bool { return m.ID == request.ID })
		s.record(fmt.Sprint("remove ", request.ID))
	case method == "maintenance/transfer-leadership":
		if s.state.Leader != s.id {
			return `{"code": 9, "message": "etcdserver: not leader"}`
		}
		s.state.Leader = request.TargetID
		s.record(fmt.Sprint("leader ", request.TargetID))
	}
	reply, _ := json.Marshal(s.state)
	return string(reply)
}

func (l *lab) fail(host uint64, command string, err error) {
	l.after = func(h uint64, c string) error {
		if h == host && c == command {
			return err
		}
		return nil
	}
}

func TestHandOverResumesAfterEachCommand(t *testing.T) {
	for limit, killed := 1, true; killed; limit++ {
		p := newProvisioner()
		l, commands := newLab(t, p), 0
		ctx, kill := context.WithCancel(t.Context())
		l.after = func(uint64, string) error {
			if commands++; commands != limit {
				return nil
			}
			kill()
			return context.Canceled
		}
		killed = p.handOver(ctx) != nil
		kill()
		commands = limit
		if err := p.handOver(t.Context()); err != nil {
			t.Fatal(err)
		}
		l.want(t, "leader 2", "stop the API server on 1", "remove 1")
	}
}

func TestHandOverNeedsAllPermanentMembers(t *testing.T) {
	for want, damage := range map[string]func(*lab){
		"h3 is not a voting member": func(l *lab) { l.state.Members[2].IsLearner = true },
		"h4 is not a voting member": func(l *lab) { l.state.Members = l.state.Members[:3] },
		"no leader":                 func(l *lab) { l.state.Leader = 0 },
		"request timed out":         func(l *lab) { l.state.Message = "etcdserver: request timed out" },
		"error: 500":                func(l *lab) { l.fail(4, "get /readyz", &sshconn.ExitError{Code: 22, Stderr: "error: 500"}) },
	} {
		synctest.Test(t, func(t *testing.T) {
			p := newProvisioner()
			l := newLab(t, p)
			damage(l)
			wantError(t, p.handOver(t.Context()), step.ExitTimeout, want)
			l.want(t)
		})
	}
}

func TestHalfJoinedMemberLeavesBeforeItStops(t *testing.T) {
	for _, tt := range []struct {
		prepare func(*lab)
		want    []string
	}{
		{func(l *lab) { l.state.Members = l.state.Members[:1] }, nil},
		{func(l *lab) { l.state.Members[1].IsLearner = true }, []string{"remove 2"}},
		{func(l *lab) { l.state.Leader = 2 }, []string{"leader 1", "remove 2"}},
	} {
		var l *lab
		p := withGuest(t, func(w http.ResponseWriter, r *http.Request) {
			l.mu.Lock()
			defer l.mu.Unlock()
			if r.Method == http.MethodDelete {
				l.record(r.URL.Path)
			}
			if r.Method == http.MethodGet && !strings.Contains(r.FormValue("labelSelector"), "component=etcd") {
				t.Error("the manifests' pods would be deleted too")
			}
			fmt.Fprint(w, `{"items": [{"metadata": {"namespace": "kube-system", "name": "etcd-h2"}}]}`)
		})
		l = newLab(t, p)
		l.state.Members = l.state.Members[:2]
		tt.prepare(l)
		if err := p.undoJoin(t.Context(), p.nodes[1]); err != nil {
			t.Fatal(err)
		}
		l.want(t, append(tt.want, "stop kubelet on 2", "/api/v1/nodes/h2", "/api/v1/namespaces/kube-system/pods/etcd-h2")...)
	}
}

func TestLostBootstrapHostIsTheCause(t *testing.T) {
	for _, work := range []phase{
		func(context.Context) error { return errors.New("kubeadm join failed") },
		func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() },
	} {
		synctest.Test(t, func(t *testing.T) {
			p := newProvisioner()
			newLab(t, p).fail(1, "ping", errors.New("no route to host"))
			wantError(t, p.watchBootstrapHost(work)(t.Context()), step.ExitInfra, "bootstrap host h1 (): no route to host")
		})
	}
}

func TestRouteThatRefusesHostsIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProvisioner()
		p.admin = &credentials{}
		newLab(t, p).fail(3, "connect", &sshconn.ExitError{Code: 35, Stderr: "reset by peer"})
		err := p.waitForEndpoint(t.Context())
		for _, want := range []string{"host h3", "api.example.com:443", "reset by peer", "template.host.controlPlaneEndpoint", "allowedSourceRanges"} {
			wantError(t, err, step.ExitUser, want)
		}
	})
}

func TestRetryKeepsTheReportAndSkipsAReleasedHost(t *testing.T) {
	const path, then = "/api/v1/namespaces/lab/configmaps/progress", `"2020-01-01T00:00:00Z"`
	for stage, first := range map[v1alpha1.HostStage]string{v1alpha1.HostStageRemovingBootstrapHost: "h1", v1alpha1.HostStageWaitingForNodes: "h2"} {
		api, p := fakeapi.Start(t), newProvisioner()
		newLab(t, p)
		p.env.Config, p.namespace, p.job.Progress = api.Config(), "lab", "progress"
		report := fmt.Sprintf(`{"stage":%q,"startTime":%s,"permanentControlPlaneTime":%[2]s,"serving":["h2"]}`, stage, then)
		api.Put(path, &corev1.ConfigMap{Data: map[string]string{hostjob.ProgressKey: report, hostjob.DrainedKey: "h1"}})
		err := inOrder(p.loadStatus, p.enter(v1alpha1.HostStageInstalling), p.stamp(&p.status.PermanentControlPlaneTime),
			p.each(p.nodes[1:3], p.serve), p.waitForDrain)(t.Context())
		var stored corev1.ConfigMap
		api.Get(path, &stored)
		if err != nil || p.nodes[0].Name != first || stored.Data[hostjob.ProgressKey] != strings.Replace(report, `"h2"`, `"h2","h3"`, 1) {
			t.Errorf("%s: first host %s, %v: %v", stage, p.nodes[0].Name, stored.Data, err)
		}
	}
}
