//go:build e2e && linux

package cgroupv2

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/child"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rig/hosts/boot"
)

const (
	// state is that of a second rig, so that the machine's own may keep running.
	state confine.State = "/var/lib/guestcluster-cgroupv2"
	// guestVariable is set for the copy of the test binary that runs in the guest.
	guestVariable = "CGROUPV2_GUEST"
	guestTimeout  = 40 * time.Minute
	// runScript takes the shared directories, the working directory, the variables, the test binary and its flags.
	// The overlays let the rig lock its cache. With a timer slack of 10 ms, Go programs wake up half as often.
	runScript = `set -e
echo 10000000 >/proc/$$/timerslack_ns
for dir in %s; do
  mkdir -p "$dir" "/overlays$dir/upper" "/overlays$dir/work"
  mount -t overlay -o "lowerdir=/share/machine$dir,upperdir=/overlays$dir/upper,workdir=/overlays$dir/work" shared "$dir"
done
cd %q
env %s /share/test -test.v -test.run '^%s$' && touch /share/passed || { mkdir /share/log; cp -r %q/{log,pod-logs}/. /share/log; }
`
	// renewSeldom slows the leader elections. At their usual five renewals a second, they take a fifth of the guest's core.
	renewSeldom = `patch='{"data": {"lease-duration": "300s", "renew-deadline": "240s", "retry-period": "20s"}}'
kubectl --namespace=guestcluster-system patch configmap config-leader-election --patch="$patch"
kubectl --namespace=tekton-pipelines patch configmap config-leader-election-{controller,webhook} --patch="$patch"`
)

var (
	//go:embed testdata/kernel.sh
	kernelScript string
	//go:embed testdata/boot.sh
	bootScript string
)

// TestLeaseOnCgroupV2 boots the guest, in which it runs again.
func TestLeaseOnCgroupV2(t *testing.T) {
	builder, err := builds.New()
	noError(t, err)
	if os.Getenv(guestVariable) != "" {
		testLease(t, builder)
		return
	}
	prepareState(t, builder)
	bootGuest(t, builder)
}

// prepareState leaves a stopped rig with Guestcluster and all images, which the guest would be slow to push and unpack.
func prepareState(t *testing.T, builder builds.Builder) {
	ports, err := child.FreePorts(1)
	noError(t, err)
	t.Setenv("RIG_STATE", string(state))
	t.Setenv("RIG_API_PORT", strconv.Itoa(ports[0]))
	rig := filepath.Join(builder.Cache, "rig")
	run(t, builder, rig, "down")
	t.Cleanup(func() { run(t, builder, rig, "down") })
	run(t, builder, rig, "up", "--demo=pod")
	run(t, builder, rig, "hosts", "prepare")
	run(t, builder, "hack/rig-deploy.sh")
	run(t, builder, rig, "exec", "--", "bash", "-ec", renewSeldom)
	// Without its record, the next rig up proves Tekton with a new TaskRun.
	run(t, builder, rig, "exec", "--", "kubectl", "delete", "--namespace=rig-check", "taskrun/check")
	noError(t, os.Remove(state.Path("config", "applied-check")))
	run(t, builder, rig, "down", "--keep-state")
}

// system returns the layers of a Debian with the rig's packages, and the directory of its kernel.
func system(t *testing.T, builder builds.Builder) (layers, kernel string) {
	base, err := boot.Base(t.Context(), builder.Cache)
	noError(t, err)
	install := "apt-get -qq update && apt-get -qq install --no-install-recommends udev " +
		strings.Join(slices.Sorted(maps.Values(builds.Packages)), " ")
	packages, err := hosts.BuildLayer(t.Context(), base, "rig", install)
	noError(t, err)
	compiled, err := hosts.BuildLayer(t.Context(), base, "uml", kernelScript)
	noError(t, err)
	return packages + ":" + base, filepath.Join(compiled, "kernel")
}

func bootGuest(t *testing.T, builder builds.Builder) {
	layers, kernel := system(t, builder)
	goRoot, modules, _ := strings.Cut(run(t, builder, "go", "env", "GOROOT", "GOMODCACHE"), "\n")
	shared := []string{builder.Root, builder.Cache, goRoot, modules}
	variables := []string{
		guestVariable + "=1", "RIG_STATE=" + string(state), "RIG_API_PORT=" + os.Getenv("RIG_API_PORT"),
		"RIG_CACHE=" + builder.Cache, "GOMODCACHE=" + modules, "GOPROXY=off", "PATH=" + goRoot + "/bin:/usr/sbin:/usr/bin",
	}
	dir := t.TempDir()
	share := filepath.Join(dir, "share")
	script := fmt.Sprintf(runScript, quote(shared), builder.Root, quote(variables), t.Name(), state)
	self, err := os.Executable()
	noError(t, err)
	run(t, builder, "install", "-D", self, filepath.Join(share, "test"))
	noError(t, os.WriteFile(filepath.Join(share, "run.sh"), []byte(script), 0o644))

	ctx, cancel := context.WithTimeout(t.Context(), guestTimeout)
	defer cancel()
	// The namespaces remove the guest's mounts and processes if the test is interrupted.
	guest := exec.CommandContext(ctx, "unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc",
		"bash", "-c", bootScript, "boot.sh", layers, kernel, string(state))
	guest.Args = append(guest.Args, shared...)
	guest.Dir, guest.Stdout, guest.Stderr = dir, t.Output(), t.Output()
	bootErr := child.Run(guest, syscall.SIGKILL)
	_, err = os.Stat(filepath.Join(share, "passed"))
	if err != nil {
		logs := filepath.Join(builder.Cache, "cgroupv2-log")
		keepErr := errors.Join(os.RemoveAll(logs), os.CopyFS(logs, os.DirFS(filepath.Join(share, "log"))))
		t.Errorf("the test did not pass in the guest; its rig's logs are in %s\n%v", logs, errors.Join(bootErr, keepErr))
	}
}

func quote(words []string) string {
	quoted := ""
	for _, word := range words {
		quoted += " " + strconv.Quote(word)
	}
	return quoted
}

// run runs a command in the checkout, and returns its output without surrounding space.
func run(t *testing.T, builder builds.Builder, command ...string) string {
	t.Helper()
	out, err := compat.Output(builder.Root, command...)
	noError(t, err)
	return strings.TrimSpace(out)
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
