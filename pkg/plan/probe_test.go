package plan

import (
	"math/rand/v2"
	"testing"
	"time"
)

// A spare learns that it has moved up only when its own timer ends.
func TestASpareIsProbedShortlyBeforeItIsLeased(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		f := ProbeFacts{Ready: true, Good: true, Probed: noon, Guests: 1000 + random.IntN(20000), Ahead: random.IntN(500)}
		now, wake := noon, noon.Add(Probe(f, noon).After)
		for leases := f.Ahead + 1; leases > 0; leases-- {
			now = now.Add(12*time.Second + time.Duration(random.IntN(int(seed%5)*10+1))*time.Second)
			for f.Ahead = leases - 1; !wake.After(now); {
				if Probe(f, wake).Now {
					f.Probed = wake
				}
				wake = wake.Add(Probe(f, wake).After)
			}
		}
		if age := now.Sub(f.Probed); age > probeInterval {
			t.Errorf("seed %d: at five leases a minute or fewer, a spare is leased %s after its last probe", seed, age)
		}
	}
}
