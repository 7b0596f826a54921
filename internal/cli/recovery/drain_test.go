package recovery

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestOnlyADrainedHostEndsADrain(t *testing.T) {
	for name, c := range map[string]struct {
		phase          v1alpha1.HostPhase
		reason         v1alpha1.Reason
		waits, refused bool
	}{
		"drained":                        {v1alpha1.HostUnavailable, v1alpha1.ReasonHostDrained, false, false},
		"in use":                         {v1alpha1.HostInUse, v1alpha1.ReasonHostDraining, true, false},
		"the controller ignores a drain": {v1alpha1.HostAvailable, v1alpha1.ReasonHostAvailable, true, false},
		"the reset waits for its Secret": {v1alpha1.HostResetting, v1alpha1.ReasonCredentialsMissing, true, false},
		"the reset is paused":            {v1alpha1.HostResetting, v1alpha1.ReasonHostPaused, false, true},
		"the consumer is lost":           {v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost, false, true},
	} {
		h := &v1alpha1.Host{Spec: v1alpha1.HostSpec{Drain: true}}
		h.MarkPhase(c.phase, c.reason, "a message")
		awaited, result := Decide(Facts{Host: h}, Request{Change: Drain}).Progress(h, h)
		if (awaited != "") != c.waits || result.Refused != c.refused {
			t.Errorf("%s: waits for %q, with the result %+v", name, awaited, result)
		}
	}
}

func TestUncordonOfAHostThatIsNotDrained(t *testing.T) {
	for name, c := range map[string]struct {
		phase               v1alpha1.HostPhase
		all, waits, refused bool
	}{
		"in service":                      {v1alpha1.HostAvailable, false, false, false},
		"its check is running":            {v1alpha1.HostChecking, false, true, false},
		"out of service":                  {v1alpha1.HostQuarantined, false, false, true},
		"out of service, and not by name": {v1alpha1.HostQuarantined, true, false, false},
	} {
		h := &v1alpha1.Host{}
		h.MarkPhase(c.phase, "AnyReason", "")
		if d := Decide(Facts{Host: h}, Request{Change: Uncordon, All: c.all}); d.Change != "" || d.Wait != c.waits || d.Refused != c.refused {
			t.Errorf("%s: %+v", name, d)
		}
	}
}
