//go:build linux

package process

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/internal/server"
)

// Options is what a controller needs.
type Options struct {
	// Binary is what Build made.
	Binary string
	// Name is the host's; whoever leads is known by it.
	Name string
	// Config is the controller's access to the API server.
	Config *rest.Config
	// Guests is the address where all guests below Domain answer.
	Guests, Domain string
	// Env is added to the environment.
	Env []string
}

// Process is a running controller.
type Process struct {
	name    string
	command *exec.Cmd
	log     string
	cell    *cell
	done    chan struct{}
}

// Build compiles the controller into dir.
func Build(ctx context.Context, dir string) (string, error) {
	return BuildTree(ctx, server.Root(), dir)
}

// BuildTree compiles the controller of a checkout into dir.
func BuildTree(ctx context.Context, tree, dir string) (string, error) {
	binary := filepath.Join(dir, "controller")
	command := exec.CommandContext(ctx, "go", "build", "-o", binary, "./cmd/controller")
	command.Dir = tree
	if out, err := command.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the controller: %w\n%s", err, out)
	}
	return binary, nil
}

// Start starts a controller. It dies with the test, whose failure shows the end of its log.
func Start(t testing.TB, o Options) *Process {
	t.Helper()
	dir := t.TempDir()
	p := &Process{name: o.Name, log: filepath.Join(dir, "log"), done: make(chan struct{})}
	if err := p.prepare(o, dir); err != nil {
		t.Fatalf("start controller %s: %v", o.Name, err)
	}
	started := make(chan error)
	go p.own(started)
	if err := <-started; err != nil {
		t.Fatalf("start controller %s: %v", o.Name, err)
	}
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			t.Logf("controller %s: %s", o.Name, p.tail())
		}
	})
	return p
}

func (p *Process) prepare(o Options, dir string) error {
	kubeconfig := filepath.Join(dir, "kubeconfig")
	if err := writeKubeconfig(kubeconfig, o.Config); err != nil {
		return err
	}
	log, err := os.Create(p.log)
	if err != nil {
		return err
	}
	p.cell = &cell{name: o.Name, dir: dir, forwards: map[string]string{
		apiAddress: strings.TrimPrefix(o.Config.Host, "https://"), "127.0.0.1:443": o.Guests,
	}}
	p.command = exec.Command(o.Binary, "--kubeconfig="+kubeconfig, "--ingress-domain="+o.Domain)
	p.command.Stdout, p.command.Stderr = log, log
	p.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	p.command.Env = append(slices.DeleteFunc(os.Environ(), func(e string) bool { return strings.HasPrefix(e, "KUBE_FEATURE_") }),
		"SYSTEM_NAMESPACE="+guestcluster.SystemNamespace, "POD_NAME="+o.Name, "KUBERNETES_MIN_VERSION=v1.29.0", "GOGC=50")
	p.command.Env = append(p.command.Env, o.Env...)
	return nil
}

// own keeps its thread, which has entered the cell, until the child ends: the
// kernel sends the parent-death signal when the starting thread exits.
func (p *Process) own(started chan<- error) {
	runtime.LockOSThread() // for ever: the thread cannot leave the cell
	defer close(p.done)
	err := p.cell.enter()
	if err == nil {
		err = p.command.Start()
	}
	started <- err
	if err == nil {
		_ = p.command.Wait()
	}
	p.cell.close()
}

// PID is the process ID.
func (p *Process) PID() int { return p.command.Process.Pid }

// Log is the file that the process writes to.
func (p *Process) Log() string { return p.log }

// Pause stops the process in the midst of whatever it does.
func (p *Process) Pause() { _ = p.command.Process.Signal(syscall.SIGSTOP) }

// Continue lets it go on.
func (p *Process) Continue() { _ = p.command.Process.Signal(syscall.SIGCONT) }

// Kill ends it at once.
func (p *Process) Kill() {
	_ = p.command.Process.Kill()
	<-p.done
}

// Ended says whether the process has ended, and shows the end of its log.
func (p *Process) Ended() (string, bool) {
	select {
	case <-p.done:
		return p.tail(), true
	default:
		return "", false
	}
}

const tailed = 20000

func (p *Process) tail() string {
	text, err := os.ReadFile(p.log)
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-tailed):])
}

func writeKubeconfig(file string, config *rest.Config) error {
	k := clientcmdapi.NewConfig()
	k.Clusters["c"] = &clientcmdapi.Cluster{Server: "https://" + apiAddress, CertificateAuthorityData: config.CAData}
	k.AuthInfos["c"] = &clientcmdapi.AuthInfo{ClientCertificateData: config.CertData, ClientKeyData: config.KeyData}
	k.Contexts["c"] = &clientcmdapi.Context{Cluster: "c", AuthInfo: "c"}
	k.CurrentContext = "c"
	return clientcmd.WriteToFile(*k, file)
}
