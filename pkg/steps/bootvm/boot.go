package bootvm

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	virtv1 "kubevirt.io/api/core/v1"

	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
)

// Booter is the step.
type Booter struct {
	Options
	Clients  virt.Clients
	Progress io.Writer
	// Pause is the back-off between looks, Now the clock.
	Pause wait.Backoff
	Now   func() time.Time

	limitRanges    *kube.Objects[corev1.LimitRange]
	disks          *virt.Disks
	log            *virt.Log
	ofDisk, ofVM   virt.Patience
	seen           bool
	vmiUID, atAddr string
}

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "boot-vm",
		Short: "boot an instance's virtual machine and wait for its address",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			b := &Booter{Progress: progress, Pause: virt.Pause(), Now: time.Now}
			b.Bind(flags)
			return kube.Connected(b, b.connect)
		},
	}
}

func (b *Booter) connect(config *rest.Config) (err error) {
	if b.Clients, err = virt.NewClients(config, b.Owner.Namespace); err != nil {
		return err
	}
	b.limitRanges, err = kube.NewObjects[corev1.LimitRange](config, corev1.SchemeGroupVersion.WithResource("limitranges"), b.Owner.Namespace)
	return err
}

// Run makes the machine, or adopts it, and waits for its address.
func (b *Booter) Run(ctx context.Context) error {
	if err := b.validate(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, b.Timeout)
	defer cancel()
	warnings := &virt.Warnings{Events: b.Clients.Events, Now: b.Now}
	b.disks = &virt.Disks{Clients: b.Clients, Owner: b.Owner, Warnings: warnings}
	b.log = &virt.Log{Out: b.Progress, Now: b.Now}
	b.ofDisk = virt.Patience{Now: b.Now, Timeout: b.Timeout}
	b.ofVM = b.ofDisk
	if err := step.Retry(ctx, b.Pause, b.Progress, b.look); err != nil {
		return b.log.Explain(ctx, err, warnings)
	}
	b.log.Say("vm", "Running at "+b.atAddr)
	return step.WriteResults(step.Result{Path: b.VMIUIDPath, Value: b.vmiUID})
}

// look takes one step towards a running machine.
func (b *Booter) look(ctx context.Context) error {
	vm, err := b.machine(ctx)
	if err != nil {
		return err
	}
	disk, err := b.disks.Look(ctx, b.Name)
	if err != nil {
		return err
	}
	vmi, err := b.running(ctx, vm)
	if err != nil {
		return err
	}
	s := judge(vm, vmi, b.ScheduleGrace)
	if s.trouble.Kind == schedule && !disk.Usable && !disk.Filled {
		s.trouble = virt.Trouble{} // its disk is being filled on the node that was found
	}
	b.log.Wait("disk", disk.Words(), disk.WithCause())
	if disk.Filled && s.address != "" {
		b.vmiUID, b.atAddr = string(vmi.UID), s.address
		return nil
	}
	b.tell(vm, s, disk)
	return b.bear(vm, disk, s)
}

func (b *Booter) tell(vm *virtv1.VirtualMachine, s state, disk virt.Disk) {
	withCause := s.said
	switch {
	case s.trouble.Text != "":
		withCause += "; " + s.trouble.Text
	case disk.Filled:
		withCause += "; " + cmp.Or(b.disks.Warnings.Text(), notReady(vm)) + "; see the events of its virt-launcher pod"
	}
	if s.trouble.Text != "" && !s.usual {
		s.said = withCause
	}
	b.log.Wait("vm", s.said, withCause)
}

// notReady is KubeVirt's message for a machine that is not ready.
func notReady(vm *virtv1.VirtualMachine) string {
	for _, c := range vm.Status.Conditions {
		if c.Type == virtv1.VirtualMachineReady && c.Message != "" {
			return virt.Brief(c.Message)
		}
	}
	return "KubeVirt reports no cause"
}

// bear says whether what is wrong has lasted too long.
func (b *Booter) bear(vm *virtv1.VirtualMachine, disk virt.Disk, s state) error {
	if disk.Missing {
		return step.InfraError("DataVolume %s/%s is missing: create-datavolume has not created it, or it was deleted", b.Owner.Namespace, b.Name)
	}
	for _, err := range []error{stopped(vm), b.ofDisk.Bear(disk.Trouble), b.ofVM.Bear(s.trouble)} {
		if err != nil {
			return err
		}
	}
	return step.ErrAgain
}

// machine returns the VirtualMachine: found, or made.
func (b *Booter) machine(ctx context.Context) (*virtv1.VirtualMachine, error) {
	vm, err := b.Clients.Machines.Get(ctx, b.Name)
	switch {
	case apierrors.IsNotFound(err) && b.seen:
		return nil, step.InfraError("VirtualMachine %s/%s was deleted while it booted, either directly or because there is no ClusterInstance %s with UID %s",
			b.Owner.Namespace, b.Name, b.Owner.Name, b.Owner.UID)
	case apierrors.IsNotFound(err):
		return b.create(ctx)
	case err != nil:
		return nil, kube.Classify("read VirtualMachine", err, virt.Hint)
	case !b.Owner.Owns(vm):
		return nil, b.Owner.Foreign("VirtualMachine", b.Name)
	case vm.DeletionTimestamp != nil:
		b.log.Say("vm", "VirtualMachine is being deleted")
		return nil, step.ErrAgain
	}
	b.seen = true
	return vm, nil
}

func (b *Booter) create(ctx context.Context) (*virtv1.VirtualMachine, error) {
	want, err := b.fitted(ctx)
	if err != nil {
		return nil, err
	}
	vm, err := b.Clients.Machines.Create(ctx, want)
	if err != nil {
		return nil, virt.Made("create VirtualMachine", err)
	}
	fmt.Fprintf(b.Progress, "created VirtualMachine %s/%s with %d cores and %s\n", b.Owner.Namespace, b.Name, b.Cores, b.Memory)
	b.seen = true
	return vm, nil
}

// running returns the machine's instance, or nil while there is none. One that
// is going, or was an earlier machine's, is none.
func (b *Booter) running(ctx context.Context, vm *virtv1.VirtualMachine) (*virtv1.VirtualMachineInstance, error) {
	vmi, err := b.Clients.Running.Get(ctx, b.Name)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, kube.Classify("read VirtualMachineInstance", err, virt.Hint)
	}
	if vmi.DeletionTimestamp != nil || !metav1.IsControlledBy(vmi, vm) {
		return nil, nil
	}
	return vmi, nil
}
