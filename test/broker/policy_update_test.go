package broker_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"
)

// releasedEgress are the rules that earlier releases gave the nodes, after the one for the cluster's own nodes.
const releasedEgress = `
- ports:
    - {port: 53, protocol: UDP}
    - {port: 5353, protocol: UDP}
    - {port: 53, protocol: TCP}
    - {port: 5353, protocol: TCP}
- to:
    - ipBlock: {cidr: 0.0.0.0/0, except: [10.0.0.0/8, 100.64.0.0/10, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16]}
    - ipBlock: {cidr: "2000::/3"}
`

func TestAnUpgradeUpdatesThePolicyOfASpareInPlace(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := podWorld{newWorld(t, nil)}
		w.enable()
		before := w.start()
		w.podPool(1, "")
		w.available(1)
		spare, nodes := w.slot(0), w.nodes("0")
		before.Stop()

		policies := w.server.Kube.NetworkingV1().NetworkPolicies(w.namespace)
		want, err := policies.Get(t.Context(), spare.DerivedName(), metav1.GetOptions{})
		w.succeeds(err)
		old := want.DeepCopy()
		old.Spec.Egress = nil
		w.succeeds(yaml.UnmarshalStrict([]byte(releasedEgress), &old.Spec.Egress))
		old.Spec.Egress = append(want.Spec.Egress[:1:1], old.Spec.Egress...)
		if cmp.Equal(old.Spec, want.Spec) {
			t.Fatal("the controller still creates the policy of earlier releases")
		}
		_, err = policies.Update(t.Context(), old, metav1.UpdateOptions{})
		w.succeeds(err)

		w.start()
		t.Cleanup(w.giveBack)
		time.Sleep(10 * time.Minute)
		got, err := policies.Get(t.Context(), spare.DerivedName(), metav1.GetOptions{})
		w.succeeds(err)
		diff := cmp.Diff(want.Spec, got.Spec)
		if diff != "" {
			t.Errorf("the policy (-want +got):\n%s", diff)
		}
		w.available(1)
		kept := w.nodes("0")
		diff = cmp.Diff(
			[]types.UID{want.UID, spare.UID, nodes[0].UID, nodes[1].UID},
			[]types.UID{got.UID, w.slot(0).UID, kept[0].UID, kept[1].UID})
		if diff != "" {
			t.Errorf("the UIDs of the policy, the spare and its nodes (-before +after):\n%s", diff)
		}
	})
}
