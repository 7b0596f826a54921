//go:build integration && linux

package bind

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/apiserver"
)

// workingTree names the side that is compared with all others.
const workingTree = "ours"

// version is a checkout and its controller.
type version struct{ name, tree, binary string }

// build compiles the working tree or a commit.
func build(b testing.TB, name string) version {
	b.Helper()
	v := version{name: name, tree: server.Root()}
	if name != workingTree {
		v.tree = b.TempDir()
		if err := compat.Export(server.Root(), name, v.tree); err != nil {
			b.Fatalf("AGAINST has %q, want writes, kube-scheduler, boskos or a commit: %v", name, err)
		}
	}
	var err error
	if v.binary, err = process.BuildTree(b.Context(), v.tree, b.TempDir()); err != nil {
		b.Fatal(err)
	}
	return v
}

// stage is a farm on an API server of its own, with the CRDs and roles of a version.
type stage struct {
	*farm
	version    version
	controller *process.Process
}

func newStage(b testing.TB, v version) *stage {
	b.Helper()
	s, err := server.Start(b.Context(), server.Options{Tekton: true, Tree: v.tree, Prepare: func(ctx context.Context, s *server.Server) error {
		if err := process.Install(ctx, s, nil); err != nil {
			return err
		}
		return process.AllowProfiles(ctx, s)
	}})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = s.Stop() })
	f := newFarm(b, s, broker.NewGuests(b))
	f.must(process.Allow(b.Context(), s, f.namespace))
	return &stage{farm: f, version: v}
}

func (s *stage) start() {
	s.b.Helper()
	config, err := process.ConfigOf(s.server)
	s.must(err)
	s.controller = process.Start(s.b, process.Options{Binary: s.version.binary, Name: "controller", Config: config, Guests: s.guests.Address(), Domain: broker.Domain})
}

// settled is how long nobody must write before and after a burst.
const settled = 2 * time.Second

// trial is what one burst cost. A peer has only the burst.
type trial struct {
	burst
	writes, reconciles  process.Counts
	controller, servers time.Duration
}

// bind measures a burst of leases, until the writes that follow it have ended.
func (s *stage) bind(prefix string, n int, pool func(int) string) trial {
	s.b.Helper()
	servers := []int{s.server.PID(apiserver.APIServer), s.server.PID(apiserver.Etcd)}
	written, reconciled := countCalls(s.b, s.server), s.reconciles()
	own, theirs := process.CPU(s.controller.PID()), process.CPU(servers...)
	var t trial
	s.profile(fmt.Sprint(prefix, "-", n), func() {
		t.burst = s.leases(prefix, n, pool)
		s.quiet(settled)
	})
	t.controller, t.servers = process.CPU(s.controller.PID())-own, process.CPU(servers...)-theirs
	t.writes, t.reconciles = countCalls(s.b, s.server).Since(written), s.reconciles().Since(reconciled)
	return t
}

func (s *stage) reconciles() process.Counts {
	s.b.Helper()
	counts, err := s.controller.ReconcilesByController()
	s.must(err)
	return counts
}

func (s *stage) profile(name string, during func()) {
	s.b.Helper()
	dir := os.Getenv("PROFILES")
	if dir == "" {
		during()
		return
	}
	s.must(s.controller.Profile(s.b.Context(), filepath.Join(dir, filepath.Base(s.version.name)+"-"+name+".pprof"), during))
}
