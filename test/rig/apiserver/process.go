package apiserver

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/test/rig/child"
)

// Processes that Restart knows.
const (
	Etcd      = "etcd"
	APIServer = "kube-apiserver"
)

// process is a child that can be started again.
type process struct {
	*child.Process
	name, binary string
	args         []string
}

func (p *process) start(dir string) (err error) {
	p.Process, err = child.Start(p.binary, filepath.Join(dir, p.name+".log"), p.args)
	return err
}

func (s *Server) run(name, binary string, args []string) error {
	p := &process{name: name, binary: binary, args: args}
	if err := p.start(s.Dir); err != nil {
		return err
	}
	s.processes = append(s.processes, p)
	return nil
}

// PID is the process ID of a program that runs; 0 when there is none of that name.
func (s *Server) PID(name string) int {
	for _, p := range s.processes {
		if p.name == name {
			return p.Process.PID()
		}
	}
	return 0
}

// Restart kills a process as a crash does, lets it be missing for a while,
// starts it with the same state, and returns when the API server answers again.
func (s *Server) Restart(ctx context.Context, name string, missing time.Duration) error {
	for _, p := range s.processes {
		if p.name != name {
			continue
		}
		p.Kill()
		select {
		case <-ctx.Done():
		case <-time.After(missing):
		}
		if err := p.start(s.Dir); err != nil {
			return err
		}
		return s.waitReady(ctx)
	}
	return fmt.Errorf("restart %s: there is no such process", name)
}

// WhileStopped stops all processes, passes etcd's data directory to a function, and starts the processes again.
// It returns when the API server answers.
func (s *Server) WhileStopped(ctx context.Context, use func(etcdData string) error) error {
	for _, p := range slices.Backward(s.processes) {
		p.Kill()
	}
	err := use(filepath.Join(s.Dir, Etcd))
	if err != nil {
		return err
	}
	for _, p := range s.processes {
		err = errors.Join(err, p.start(s.Dir))
	}
	if err != nil {
		return err
	}
	return s.waitReady(ctx)
}

func (s *Server) waitReady(ctx context.Context) error {
	err := s.waitAnswer(ctx, s.Config, "/readyz")
	if s.Watcher != nil {
		err = errors.Join(err, s.waitAnswer(ctx, s.Watcher, "/readyz"))
	}
	return err
}

func (s *Server) waitAnswer(ctx context.Context, config *rest.Config, path string) error {
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return fmt.Errorf("make a client: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	for {
		_, err := client.Discovery().RESTClient().Get().AbsPath(path).DoRaw(ctx)
		if err == nil {
			return nil
		}
		for _, p := range s.processes {
			if p.Ended() {
				return fmt.Errorf("%s ended: %s", p.name, p.Tail())
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for the API server: %w (last answer: %w; logs in %s)", ctx.Err(), err, s.Dir)
		case <-time.After(100 * time.Millisecond):
		}
	}
}
