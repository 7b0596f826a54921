package limitrange

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"
)

func set(t *testing.T, items ...string) (s Set) {
	t.Helper()
	for n, item := range items {
		var limitRange corev1.LimitRange
		if err := yaml.UnmarshalStrict(fmt.Appendf(nil, "{metadata: {name: range-%d}, spec: {limits: [{%s}]}}", n, item), &limitRange); err != nil {
			t.Fatal(err)
		}
		s = append(s, limitRange)
	}
	return s
}

func TestFitVM(t *testing.T) {
	for name, tt := range map[string]struct {
		items   []string
		request string
		// want has the request and the limit of CPU, those of memory, and whether the console log is off.
		want string
	}{
		"no LimitRange changes nothing":          {want: "0 0 0 0 false"},
		"the template's CPU request stays":       {request: "2", want: "2 0 0 0 false"},
		"default limits do not shrink the VM":    {items: []string{"type: Container, default: {cpu: 300m, memory: 200Mi}"}, want: "400m 4 16Gi 18Gi false"},
		"a minimum refuses the console log":      {items: []string{"type: Container, min: {cpu: 500m}"}, want: "500m 0 0 0 true"},
		"a ratio raises the CPU request":         {items: []string{"type: Container, maxLimitRequestRatio: {cpu: 4}"}, request: "500m", want: "1 4 0 0 false"},
		"a ratio takes the headroom":             {items: []string{"type: Container, maxLimitRequestRatio: {memory: 1}"}, want: "0 0 16Gi 16Gi true"},
		"the headroom stays below a maximum":     {items: []string{"type: Pod, max: {memory: 17Gi}"}, want: "0 0 16Gi 16734Mi true"},
		"a huge maximum does not overflow":       {items: []string{"type: Container, max: {cpu: 1E, memory: 1e30}"}, want: "400m 4 16Gi 18Gi false"},
		"the lowest maximum is named":            {items: []string{"type: Container, max: {cpu: 3}", "type: Pod, max: {cpu: 2}"}, want: "a VM needs cpu 4, and the maximum is 2 for each Pod in LimitRange range-1"},
		"a maximum must also hold the overhead":  {items: []string{"type: Container, max: {memory: 16Gi}"}, want: "a VM with KubeVirt's overhead needs memory 16708Mi, and the maximum is 16Gi for each Container in LimitRange range-0"},
		"the limits of other kinds do not count": {items: []string{"type: openshift.io/Image, max: {memory: 1Gi}"}, want: "0 0 0 0 false"},
	} {
		t.Run(name, func(t *testing.T) {
			vm := VM{Cores: 4, Memory: resource.MustParse("16Gi")}
			if tt.request != "" {
				vm.CPURequest = new(resource.MustParse(tt.request))
			}
			fit, err := set(t, tt.items...).FitVM(vm)
			r := fit.Resources
			got := fmt.Sprint(r.Requests.Cpu(), r.Limits.Cpu(), r.Requests.Memory(), r.Limits.Memory(), fit.WithoutConsoleLog)
			if err != nil {
				got = err.Error()
			}
			if got != tt.want {
				t.Errorf("got  %s\nwant %s", got, tt.want)
			}
		})
	}
}

func TestAllowsClaim(t *testing.T) {
	limits := set(t, "type: PersistentVolumeClaim, min: {storage: 2Gi}, max: {storage: 50Gi}")
	for size, want := range map[string]string{
		"50Gi": "<nil>",
		"80Gi": "a disk needs storage 80Gi, and the maximum is 50Gi for each PersistentVolumeClaim in LimitRange range-0",
		"1Gi":  "a disk has storage 1Gi, and the minimum is 2Gi for each PersistentVolumeClaim in LimitRange range-0",
	} {
		if got := fmt.Sprint(limits.AllowsClaim("a disk", resource.MustParse(size))); got != want {
			t.Errorf("%s: got %q, want %q", size, got, want)
		}
	}
}
