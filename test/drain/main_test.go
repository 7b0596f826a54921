//go:build e2e && linux

package drain

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"opdev.io/guestcluster/test/rigtest"
)

// manifestsVariable names the file with Guestcluster's manifests. Only the process in the engine's network has it.
const manifestsVariable = "DRAIN_MANIFESTS"

func TestMain(m *testing.M) {
	if os.Getenv(manifestsVariable) != "" {
		os.Exit(m.Run())
	}
	err := runBesideNewEngine()
	if err != nil {
		fmt.Fprintln(os.Stderr, "drain:", err)
		os.Exit(1)
	}
}

// runBesideNewEngine starts Docker and runs this program again in its network, where kind's addresses are valid.
func runBesideNewEngine() (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	rig, err := rigtest.Connect()
	if err != nil {
		return err
	}
	// The engine serves the images that the rig's registry has at its start, so these are pushed first.
	manifests, err := rig.Exec(ctx, "", "ko", "resolve", "-f", "config/", "-f", "tasks/", "-f", "pipelines/")
	if err != nil {
		return err
	}
	engine := rig.Docker()
	defer func() { err = errors.Join(err, engine.Down(ctx)) }()
	err = engine.Up(ctx)
	if err != nil {
		return err
	}
	file := engine.Path("config", "guestcluster.yaml")
	err = os.WriteFile(file, []byte(manifests), 0o644)
	if err != nil {
		return err
	}
	tests := engine.Command(ctx, os.Args...)
	tests.Env, tests.Stdout, tests.Stderr = append(os.Environ(), manifestsVariable+"="+file), os.Stdout, os.Stderr
	return tests.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
