package lessee

import (
	"encoding/json"
	"maps"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func orderOfParams(given map[string]string) (Order, *Problem) {
	params := AcquireParams()
	maps.Copy(params, given)
	return NewOrder(Holder{Namespace: "ci", PipelineRun: "build", PipelineRunUID: "uid", PipelineTask: "acquire"}, params)
}

func TestOrderBySelector(t *testing.T) {
	o, problem := orderOfParams(map[string]string{ParamSelector: "tier=small", ParamPoolNamespace: "clusters"})
	spec, _ := json.Marshal(o.Lease().Spec)
	if want := `{"poolSelector":{"namespace":"clusters","matchLabels":{"tier":"small"}},`; problem != nil || !strings.HasPrefix(string(spec), want) {
		t.Errorf("spec %s, problem %v", spec, problem)
	}
	for want, params := range map[string]map[string]string{
		"or set param selector":                {},
		"both set":                             {ParamPool: "p", ParamSelector: "tier=small"},
		`selector "a b" is not a label select`: {ParamSelector: "a b"},
	} {
		if _, problem := orderOfParams(params); problem == nil || !strings.Contains(problem.Text, want) {
			t.Errorf("%v: got %v, want %q", params, problem, want)
		}
	}
}

func TestALeaseIsKnownByItsSelectorNotItsPool(t *testing.T) {
	first, _ := orderOfParams(map[string]string{ParamSelector: "a=1,b=2"})
	lease := first.Lease()
	lease.MarkPool("p")
	for _, tt := range []struct {
		param, value string
		same         bool
	}{{ParamSelector, "b=2, a==1", true}, {ParamSelector, "a=1", false}, {ParamPool, "p", false}} {
		o, _ := orderOfParams(map[string]string{tt.param: tt.value})
		found, _ := o.Find(func(name string) (*v1alpha1.ClusterLease, error) { return leaseStore{lease.Name: lease}[name], nil })
		if (found == lease) != tt.same || (o.Conflict(lease) == nil) != tt.same {
			t.Errorf("%+v: found %t, conflict %v", tt, found != nil, o.Conflict(lease))
		}
	}
}

// A retry after an upgrade must find the lease of its earlier attempt.
func TestTheSuffixOfANamedPoolIsStable(t *testing.T) {
	o, _ := orderOfParams(map[string]string{ParamPool: "p"})
	if got := o.LeaseNames()[1]; got != "run-uid--9d4d4a1f28" {
		t.Errorf("got %s", got)
	}
}
