package bootvm

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	virtv1 "kubevirt.io/api/core/v1"

	"opdev.io/guestcluster/pkg/steps/step"
)

func limited(t *testing.T, maxCPU string) *bench {
	b := newBench(t, running)
	cpu := func(value string) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(value)}
	}
	limitRange := &corev1.LimitRange{Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{Type: corev1.LimitTypeContainer, Min: cpu("500m"), Max: cpu(maxCPU)}}}}
	limitRange.Name = "company"
	b.api.Put("/api/v1/namespaces/clusters/limitranges/company", limitRange)
	if err := b.step.connect(b.api.Config()); err != nil {
		t.Fatal(err)
	}
	return b
}

func TestTheVMFitsALimitRange(t *testing.T) {
	b := limited(t, "8")
	b.expect(0, "")
	var vm virtv1.VirtualMachine
	b.api.Get(machinePath, &vm)
	domain := vm.Spec.Template.Spec.Domain
	logs := domain.Devices.LogSerialConsole == nil || *domain.Devices.LogSerialConsole
	if got := fmt.Sprint(domain.Resources.Requests.Cpu(), domain.Resources.Limits.Cpu(), logs); got != "500m 4 false" {
		t.Errorf("the CPU request, the CPU limit and the console log are %s", got)
	}
}

func TestAMaximumBelowTheVMIsNamed(t *testing.T) {
	limited(t, "2").expect(step.ExitUser, "the maximum is 2 for each Container in LimitRange company")
}

func TestARoleNeedNotListLimitRanges(t *testing.T) {
	b := limited(t, "2")
	b.api.Fault(func(r *http.Request) int {
		if strings.HasSuffix(r.URL.Path, "/limitranges") {
			return http.StatusForbidden
		}
		return 0
	})
	b.expect(0, "")
}
