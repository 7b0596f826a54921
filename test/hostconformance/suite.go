package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/hosts"
)

// suite is e2e.test with what it needs to run in the rig.
type suite struct {
	lab *hosts.Lab
	// binaries maps the name of a program to its file.
	binaries map[string]string
	// source is the directory of module k8s.io/kubernetes.
	source string
	// dir receives the log and the report.
	dir string
}

func buildSuite(ctx context.Context, lab *hosts.Lab) (*suite, error) {
	builder, err := builds.New()
	if err != nil {
		return nil, err
	}
	builder.Log = progress.Printf
	s := &suite{lab: lab, binaries: map[string]string{}, dir: lab.State.Path("conformance")}
	for _, p := range []builds.Program{builds.E2ETest, builds.Ginkgo, builds.Agnhost} {
		dir, err := builder.Ensure(ctx, p)
		if err != nil {
			return nil, err
		}
		s.binaries[p.Name] = filepath.Join(dir, p.Name)
	}
	if s.source, err = builder.ModuleFiles(ctx, builds.E2ETest, "k8s.io/kubernetes"); err != nil {
		return nil, err
	}
	if err := errors.Join(os.RemoveAll(s.dir), os.MkdirAll(s.dir, 0o700)); err != nil {
		return nil, err
	}
	return s, s.pushImages(ctx)
}

func (s *suite) path(name string) string { return filepath.Join(s.dir, name) }

// run runs each test once, in the rig's network. It returns an error only if
// the result does not explain a failure.
func (s *suite) run(ctx context.Context, kubeconfig string, tests []string, parallel int) (result, error) {
	args := []string{"exec", "--", s.binaries[builds.Ginkgo.Name], "--no-color", "--silence-skips", "--timeout=45m",
		"--procs=" + strconv.Itoa(parallel), "--output-dir=" + s.dir, "--json-report=report.json"}
	for _, name := range tests {
		args = append(args, "--focus="+regexp.QuoteMeta(name))
	}
	args = append(args, s.binaries[builds.E2ETest.Name], "--", "--provider=skeleton", "--kubeconfig="+kubeconfig)
	log, err := os.Create(s.path("e2e.log"))
	if err != nil {
		return result{}, err
	}
	defer log.Close()
	progress.Printf("run %d tests, %d at a time; the log is %s", len(tests), parallel, log.Name())
	cmd := exec.CommandContext(ctx, s.lab.Program(), args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = s.environment(), log, log
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, time.Minute
	runErr := cmd.Run()
	report, err := os.ReadFile(s.path("report.json"))
	if err != nil {
		return result{}, fmt.Errorf("e2e.test wrote no report: %w (see %s)", errors.Join(runErr, err), log.Name())
	}
	r, err := evaluate(tests, report)
	if runErr != nil && len(r.failures) == 0 {
		return r, fmt.Errorf("e2e.test failed outside the listed tests: %w (see %s)", runErr, log.Name())
	}
	return r, err
}
