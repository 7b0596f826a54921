package limitrange

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// FitNode fits the only container of a node's pod. It lowers no value: the error names each resource whose maximum is too low.
func (s Set) FitNode(node *corev1.ResourceRequirements) error {
	var errs []error
	for _, name := range fitted {
		r := s.alone(name)
		limit := valueOf(node.Limits, name)
		if limit == 0 {
			fitSteps([]*corev1.ResourceRequirements{node}, r, rules{})
			continue
		}
		limit = max(limit, r.min.value)
		errs = append(errs, r.holds("a node", limit))
		store(node, name, max(valueOf(node.Requests, name), r.leastRequest(limit)), limit)
	}
	return Join(errs...)
}

// Join returns the errors that are not nil as one line, which suits the message of a condition.
func Join(errs ...error) error {
	var texts []string
	for _, err := range errs {
		if err != nil {
			texts = append(texts, err.Error())
		}
	}
	if len(texts) == 0 {
		return nil
	}
	return errors.New(strings.Join(texts, "; "))
}

// VM is the size of a virtual machine. CPURequest is optional.
type VM struct {
	Cores      int32
	Memory     resource.Quantity
	CPURequest *resource.Quantity
}

// FittedVM is what a VirtualMachine must set so that its pod is admitted.
type FittedVM struct {
	// Resources are those of its domain.
	Resources corev1.ResourceRequirements
	// WithoutConsoleLog is set if the container guest-console-log would be refused.
	WithoutConsoleLog bool
}

// Values of KubeVirt, from pkg/virt-controller/services: renderresources.go and serialconsolelog.go.
const (
	cpuAllocationRatio = 10
	launcherStorage    = 50e6
)

var consoleLog = corev1.ResourceRequirements{
	Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("5m"), corev1.ResourceMemory: resource.MustParse("35M")},
	Limits:   corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("15m"), corev1.ResourceMemory: resource.MustParse("60M")},
}

// memoryOverhead estimates what KubeVirt adds to the request and the limit of a VM's memory.
func memoryOverhead(cores int32, memory int64) int64 {
	const mebibyte = 1 << 20
	return (memory/512/mebibyte + 260 + 8*int64(cores)) * mebibyte
}

// FitVM fits the pod that KubeVirt creates for a VM. The error names each resource whose maximum is too low.
// KubeVirt sets no limits, so a default limit would throttle the VM or be less than its request.
// It takes a limit for the request too, so each limit comes with a request.
func (s Set) FitVM(vm VM) (FittedVM, error) {
	fit := FittedVM{WithoutConsoleLog: s.refusesConsoleLog()}
	if vm.CPURequest != nil {
		fit.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: *vm.CPURequest}
	}
	storage := s.alone(corev1.ResourceEphemeralStorage)
	if request := storage.leastRequest(storage.defaultLimit); request > launcherStorage {
		store(&fit.Resources, storage.name, request-launcherStorage, 0)
	}
	return fit, Join(s.fitVMCPU(vm, &fit.Resources), s.fitVMMemory(vm, &fit.Resources))
}

func (s Set) fitVMCPU(vm VM, domain *corev1.ResourceRequirements) error {
	r := s.alone(corev1.ResourceCPU)
	if !r.bindsLimit() && r.min.value == 0 {
		return nil
	}
	cores, limit := 1000*int64(vm.Cores), int64(0)
	if r.bindsLimit() {
		limit = max(cores, r.min.value)
	}
	request := cmp.Or(valueOf(domain.Requests, r.name), cores/cpuAllocationRatio)
	store(domain, r.name, max(request, r.leastRequest(limit)), limit)
	return r.holds("a VM", limit)
}

func (s Set) fitVMMemory(vm VM, domain *corev1.ResourceRequirements) error {
	r := s.alone(corev1.ResourceMemory)
	guest := valueOf(corev1.ResourceList{r.name: vm.Memory}, r.name)
	overhead := memoryOverhead(vm.Cores, guest)
	request := max(guest, r.min.value)
	if !r.bindsLimit() {
		if request > guest {
			store(domain, r.name, request, 0)
		}
		return nil
	}
	// The overhead is an estimate, and the kernel kills a VM that reaches its limit.
	headroom := guest / 8
	if r.max.value > 0 {
		headroom = min(headroom, max(r.max.value-request-overhead, 0)/2)
	}
	if r.ratio > 0 {
		headroom = min(headroom, int64(float64(request)*(r.ratio-1)))
	}
	store(domain, r.name, request, request+headroom>>20<<20)
	return r.holds("a VM with KubeVirt's overhead", request+overhead)
}

// refusesConsoleLog counts any maximum or ratio of pods, because the VM is fitted as its pod's only container.
func (s Set) refusesConsoleLog() bool {
	for name := range consoleLog.Limits {
		each := s.rules(corev1.LimitTypeContainer, name)
		request, limit := valueOf(consoleLog.Requests, name), valueOf(consoleLog.Limits, name)
		if request < each.leastRequest(limit) || s.rules(corev1.LimitTypePod, name).bindsLimit() {
			return true
		}
	}
	return false
}

// AllowsClaim returns an error that names the minimum or maximum that refuses a PersistentVolumeClaim of a size.
func (s Set) AllowsClaim(what string, size resource.Quantity) error {
	r := s.rules(corev1.LimitTypePersistentVolumeClaim, corev1.ResourceStorage)
	value := valueOf(corev1.ResourceList{r.name: size}, r.name)
	if value < r.min.value {
		return fmt.Errorf("%s has %s %s, and the minimum is %s %s", what, r.name, r.text(value), r.text(r.min.value), r.min.source)
	}
	return r.holds(what, value)
}
