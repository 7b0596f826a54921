package plan

import (
	"math/rand/v2"
	"slices"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHostEndpointProperties(t *testing.T) {
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		coin := func() bool { return random.IntN(2) == 0 }
		f, draining, anyReady := HostEndpointFacts{Provisioned: coin(), Ready: map[string]bool{}}, coin(), false
		if draining {
			f.Progress.Stage = v1alpha1.HostStageDrainingBootstrapHost
		}
		drained := func(s HostAPIServer) bool { return s.Bootstrap && (draining || f.Provisioned) }
		for n, name := range []string{"a", "b", "c", "d"}[:2+random.IntN(3)] {
			f.Servers, f.Ready[name] = append(f.Servers, HostAPIServer{name, name, n == 0 && coin()}), coin()
			anyReady = anyReady || (f.Ready[name] && !drained(f.Servers[n]))
			if coin() {
				f.Progress.Serving = append(f.Progress.Serving, name)
			}
		}
		got := f.Addresses()
		for _, s := range f.Servers {
			listed, started := slices.Contains(got, s.Address), f.Provisioned || slices.Contains(f.Progress.Serving, s.Name)
			switch {
			case len(got) == 0, drained(s) && listed:
				t.Fatalf("seed %d: %v is empty or has a drained host: %+v", seed, got, f)
			case drained(s):
			case anyReady && listed != f.Ready[s.Address], !anyReady && started && !listed:
				t.Fatalf("seed %d: %v is wrong about %s: %+v", seed, got, s.Name, f)
			}
		}
		if f.Listed, f.Ready = got, nil; !slices.Equal(f.Addresses(), got) {
			t.Fatalf("seed %d: a restart changes %v to %v", seed, got, f.Addresses())
		}
	}
}
