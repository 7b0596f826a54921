//go:build e2e && linux

package fixupguest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/pkg/steps/guest"
	"opdev.io/guestcluster/pkg/steps/guest/fakeguest"
	simulator "opdev.io/guestcluster/test/rig/guest"
)

// BenchmarkFixUp runs the same phases on fresh simulated guests in three ways.
// The middle one separates the effect of the order from that of the intervals.
func BenchmarkFixUp(b *testing.B) {
	for _, name := range []string{"plain", "egress"} {
		b.Run(name, func(b *testing.B) {
			var config egress.Config
			if name == "egress" {
				config = fullEgress(b)
			}
			released := newFixer(&buffer{})
			released.Pause.Cap, released.Poll, released.Settle = 5*time.Second, 5*time.Second, 15*time.Second
			fmt.Println()
			old := timeFixUp(b, name+": serial, released intervals", released, serialPhases(), config)
			serial := timeFixUp(b, name+": serial, current intervals", briefFixer(), serialPhases(), config)
			current := timeFixUp(b, name+": overlapped", briefFixer(), phases, config)
			fmt.Printf("%s: ratio %.2f to serial with released intervals, %.2f with current intervals\n", name, current/old, current/serial)
		})
	}
}

// briefFixer is the step with shorter final checks, which take the same time in any order of the phases.
func briefFixer() *Fixer {
	f := newFixer(&buffer{})
	f.Settle = 5 * time.Second
	return f
}

// serialPhases is the order of the first release: the node joins at once, and the
// external name and the admin CA are each written after the previous wait.
func serialPhases() []phase {
	order := slices.Clone(phases)
	index := func(name string) int { return slices.IndexFunc(order, func(p phase) bool { return p.name == name }) }
	moveAfter := func(previous string, names ...string) {
		for _, name := range names {
			i := index(name)
			moved := order[i]
			order = slices.Delete(order, i, i+1)
			order, previous = slices.Insert(order, index(previous)+1, moved), name
		}
	}
	moveAfter("wait for the guest API", "start approving certificate requests")
	moveAfter("renew the certificates", "serve the external name", "wait for the external name", "replace the admin CA", "wait for the admin CA")
	return order
}

func timeFixUp(b *testing.B, name string, f *Fixer, order []phase, config egress.Config) float64 {
	must := func(err error) {
		b.Helper()
		if err != nil {
			b.Fatalf("%s: %v\n%s", name, err, f.Progress)
		}
	}
	ctx, dir := b.Context(), b.TempDir()
	parts, err := simulator.Build(ctx, "")
	must(err)
	bundleKey, err := os.ReadFile(parts.SSHPrivateKey)
	must(err)
	fakeguest.WriteIdentity(b, dir, host, bundleKey)
	writeEgress(b, dir, config)
	disk := filepath.Join(dir, "disk.img")
	must(simulator.Copy(ctx, disk, parts.Disk))
	running, err := simulator.Start(ctx, simulator.Options{Disk: disk})
	must(err)
	defer func() { must(running.Stop()) }()
	vm := &benchmarkVM{address: running.Address}
	f.Locator, f.Secrets, f.Options = vm, vm, Options{Instance: "demo", IdentityDir: dir, APIHost: host, Timeout: 10 * time.Minute}
	began := time.Now()
	must(f.run(ctx, order))
	seconds := time.Since(began).Seconds()
	if testing.Verbose() {
		fmt.Println(f.Progress, running.Console())
	}
	fmt.Printf("%-36s %6.1f s, kube-apiserver roll-outs: %d\n", name, seconds, running.RollOuts())
	return seconds
}

// benchmarkVM replaces the management cluster: it has the address and the pinned host key.
type benchmarkVM struct {
	address string
	pin     map[string][]byte
}

func (vm *benchmarkVM) Locate(context.Context) (guest.Machine, error) {
	return guest.Machine{UID: "vmi-1", Address: vm.address}, nil
}

func (vm *benchmarkVM) Get(context.Context, string) (*corev1.Secret, error) {
	owner := metav1.OwnerReference{APIVersion: "guestcluster.opdev.io/v1alpha1", Kind: "ClusterInstance", Name: "demo"}
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{owner}}, Data: vm.pin}, nil
}

func (vm *benchmarkVM) SetData(_ context.Context, _ *corev1.Secret, data map[string][]byte) error {
	vm.pin = data
	return nil
}
