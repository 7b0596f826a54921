package guest

import (
	"context"
	"fmt"
	"net/netip"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
)

// Machine is where a guest runs.
type Machine struct {
	// UID is the VirtualMachineInstance's: a VM that was started anew has another.
	UID string
	// Address is how pods reach it. The guest itself has another one.
	Address string
}

// Locator finds a machine. It is asked at each connect.
type Locator interface {
	Locate(ctx context.Context) (Machine, error)
}

// vmi is what the step needs of a VirtualMachineInstance.
type vmi struct {
	metav1.ObjectMeta `json:"metadata"`
	Status            struct {
		Phase      string `json:"phase"`
		Interfaces []struct {
			IP string `json:"ipAddress"`
		} `json:"interfaces"`
		Conditions []metav1.Condition `json:"conditions"`
	} `json:"status"`
}

// VMI locates a VirtualMachineInstance by its name.
type VMI struct {
	machines  *kube.Objects[metav1.PartialObjectMetadata]
	instances *kube.Objects[vmi]
	name      string
}

var _ Locator = (*VMI)(nil)

// NewVMI returns a locator for a VirtualMachineInstance.
func NewVMI(config *rest.Config, namespace, name string) (*VMI, error) {
	owners, err := kube.NewObjects[metav1.PartialObjectMetadata](config, virt.MachinesResource, namespace)
	if err != nil {
		return nil, err
	}
	running, err := kube.NewObjects[vmi](config, virt.RunningResource, namespace)
	return &VMI{owners, running, name}, err
}

// Locate reads the address and the UID together. A deleted VM never comes back:
// that ends the step.
func (v *VMI) Locate(ctx context.Context) (Machine, error) {
	seen, err := v.instances.Get(ctx, v.name)
	if apierrors.IsNotFound(err) {
		if _, err := v.machines.Get(ctx, v.name); apierrors.IsNotFound(err) {
			return Machine{}, step.InfraError("VirtualMachine %s was deleted, or KubeVirt was uninstalled", v.name)
		}
		return Machine{}, fmt.Errorf("VirtualMachineInstance %s does not exist: the VM is stopped or restarting", v.name)
	}
	if err != nil {
		return Machine{}, kube.Classify("read VirtualMachineInstance", err, "see ClusterRole guestcluster-provision-crc")
	}
	if paused := meta.FindStatusCondition(seen.Status.Conditions, "Paused"); paused != nil && paused.Status == metav1.ConditionTrue {
		return Machine{}, fmt.Errorf("VirtualMachineInstance %s is paused: %s; after an I/O error, free up space on the storage of its disk", v.name, paused.Message)
	}
	for _, i := range seen.Status.Interfaces {
		if address, err := netip.ParseAddr(i.IP); err == nil && seen.Status.Phase == "Running" {
			return Machine{UID: string(seen.UID), Address: address.String()}, nil
		}
	}
	return Machine{}, fmt.Errorf("VirtualMachineInstance %s is %s and has no address", v.name, seen.Status.Phase)
}
