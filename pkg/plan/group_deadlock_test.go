package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestFindCircleAtTheGate(t *testing.T) {
	roomy := func(p *worldPool) { p.Pool.Spec.MaxSize = 20 }
	paused := func(p *worldPool) { p.Pool.Spec.Paused = true }
	released := func(l *v1alpha1.ClusterLease) { l.Spec.Release = true }
	// Run a has 4 cores and lacks 12. The mixed run m has 4, and its group asks for 8.
	mixed := func(cores int, size int32) *budgetWorld {
		w := coreBudget(cores).pool("large", 12).asks("a2", 0, inGroup("a", size), wasAdmitted)
		w.pool("small", 4).with(roomy).keeps("a1", 0, inGroup("a", size), wasAdmitted)
		return w.keeps("plain", 0, inRun("m")).group("m", 2)
	}
	for name, tt := range map[string]struct {
		world   *budgetWorld
		failing string
	}{
		"the circle is closed":            {mixed(16, 2), "m2"},
		"the admitted group can finish":   {mixed(20, 2), ""},
		"the mixed run can still go on":   {mixed(16, 2).asks("other", 0, inRun("m")), ""},
		"a member was released":           {mixed(16, 3).asks("a3", 0, inGroup("a", 3), wasAdmitted, released), "m2"},
		"the admitted group is failing":   {mixed(16, 3), ""},
		"a later group only waits":        {mixed(16, 2).group("z", 2), "m2"},
		"a later mixed run only waits":    {mixed(17, 2).group("z", 2).pool("tiny", 1).keeps("z0", 0, inRun("z")), "m2"},
		"a group waits for a paused pool": {mixed(18, 2).pool("tiny", 1).with(paused).group("b", 2), "m2"},
	} {
		failing, circle := "", tt.world.circle()
		if circle != nil {
			failing = circle.Failing.Name
			confirmation := tt.world.circleFacts()
			confirmation.Leases = circle.Leases
			if FindCircle(confirmation) == nil || !strings.Contains(circle.Message, "waits for PipelineRun ns/a, which") {
				t.Errorf("%s: the circle has the wrong runs: %s", name, circle.Message)
			}
		}
		if failing != tt.failing {
			t.Errorf("%s: lease %q fails, want %q", name, failing, tt.failing)
		}
	}
}

// Group a waits for the slot of run m. Both groups would be admitted if all four hosts were in service.
func TestACircleAtTheGateWaitsForAHost(t *testing.T) {
	s := newGroupSite(rand.New(rand.NewPCG(0, 0)), "hosts")
	s.hostWorld, s.future = newHostWorld(4), nil
	s.pools[0].Spec.Template = hostInstance("", 0).Spec.Template
	s.pools[0].Spec.Template.Host.InventoryRef.Name = s.inventory.Name
	s.pools[1].Spec.Type, s.pools[1].Spec.Template, s.pools[1].Spec.MaxSize = v1alpha1.TypeCustom, v1alpha1.ClusterTemplate{}, 1
	s.hosts[0].Status.Phase = v1alpha1.HostUnavailable
	s.hosts[0].Status.Conditions = []metav1.Condition{
		{Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, LastTransitionTime: *hostTime(0)},
	}
	ask := func(name, pool string, run leaseChange) {
		l := coreBudget(1).pool(pool, 0).asks(name, 0, run).Pools[0].Leases[0]
		l.Namespace, l.CreationTimestamp = "lab", *hostTime(0)
		s.leases = append(s.leases, l)
	}
	ask("plain", "q", inRun("m"))
	s.create(s.pools[1])
	s.instances[0].Spec.ClaimRef, s.leases[0].Status.InstanceRef = new(s.leases[0].Claim()), new(s.instances[0].Reference())
	ask("a1", "p", inGroup("a", 3))
	ask("a2", "p", inGroup("a", 3))
	ask("a3", "q", inGroup("a", 3))
	ask("m1", "p", inGroup("m", 2))
	ask("m2", "p", inGroup("m", 2))
	s.settleRuns()
	for waited, want := range map[time.Duration]bool{hostReturnLimit - time.Second: false, hostReturnLimit: true} {
		facts := s.facts()
		facts.Now = hostNow.Add(waited)
		found := FindCircle(facts) != nil
		if found != want {
			t.Errorf("after %s, a circle is found: %t", waited, found)
		}
	}
}
