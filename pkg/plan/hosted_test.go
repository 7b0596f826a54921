package plan

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestHosted(t *testing.T) {
	tests := map[string]struct {
		facts HostedFacts
		step  GuestStep
		want  v1alpha1.Reason
		says  string
	}{
		"all is well":                                  {HostedFacts{}, GuestRuns, "", ""},
		"deleted by hand":                              {HostedFacts{Gone: "HostedCluster x", Claimed: true}, GuestGiveUp, v1alpha1.ReasonGuestLost, "HostedCluster x was deleted"},
		"new credentials, unclaimed":                   {HostedFacts{Rotated: true}, GuestGiveUp, v1alpha1.ReasonCredentialsChanged, "rotated the admin kubeconfig"},
		"new credentials, leased":                      {HostedFacts{Rotated: true, Claimed: true}, GuestAils, v1alpha1.ReasonCredentialsChanged, "may no longer be valid"},
		"no control plane":                             {HostedFacts{Unavailable: "etcd is down"}, GuestAils, v1alpha1.ReasonControlPlaneUnavailable, "etcd is down"},
		"the control plane says more than nodes":       {HostedFacts{Unavailable: "a", Unwell: "b"}, GuestAils, v1alpha1.ReasonControlPlaneUnavailable, "a"},
		"a node is lost":                               {HostedFacts{Unwell: "1 of 2"}, GuestAils, v1alpha1.ReasonNodesNotReady, "1 of 2"},
		"a node is lost, leased":                       {HostedFacts{Unwell: "1 of 2", Claimed: true}, GuestAils, v1alpha1.ReasonNodesNotReady, "1 of 2"},
		"gone is worse than whatever else is known":    {HostedFacts{Gone: "NodePool x", Rotated: true, Unwell: "x"}, GuestGiveUp, v1alpha1.ReasonGuestLost, "NodePool x"},
		"an answer of the API does not make up for it": {HostedFacts{Unwell: "x"}, GuestAils, v1alpha1.ReasonNodesNotReady, "x"},
	}
	for sentence, tt := range tests {
		t.Run(sentence, func(t *testing.T) {
			got := Hosted(tt.facts)
			if got.Step != tt.step || got.Reason != tt.want || !strings.Contains(got.Message, tt.says) {
				t.Errorf("plan is %+v, want step %d, reason %q, a message with %q", got, tt.step, tt.want, tt.says)
			}
			if got.Step == GuestAils && !got.Down() {
				t.Error("an answer of the API would make it Ready")
			}
		})
	}
}
