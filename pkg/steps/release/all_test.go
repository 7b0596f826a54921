package release

import (
	"bytes"
	"fmt"
	"path"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/pkg/steps/fakeapi"
)

func TestReleaseAllAndHolds(t *testing.T) {
	for name, tc := range map[string]struct{ all, slot, released, text string }{
		"all skips holds and other runs": {all: "true", released: "a b pending", text: "kubectl get secret -n ci run-uid-hold-access"},
		"the default is one slot":        {all: "false", slot: "a", released: "a"},
		"a hold defers to the run":       {slot: "hold", text: "kubectl delete clusterlease -n ci run-uid-hold"},
		"all with a slot":                {all: "true", slot: "a", text: "remove one"},
		"all is not a boolean":           {all: "yes", text: `use "true" or "false"`},
	} {
		t.Run(name, func(t *testing.T) {
			api, out := fakeapi.Start(t), &bytes.Buffer{}
			holder := lessee.Holder{Namespace: "ci", PipelineRun: "build-1", PipelineRunUID: "uid", Slot: tc.slot}
			slots, prefix := []string{"a", "b", "foreign", "hold", "pending"}, path.Dir(leasePath)+"/run-uid-"
			for _, slot := range slots {
				api.Put(prefix+slot, leaseInSlot(holder, slot))
			}
			r := &Releaser{Holder: holder, Progress: out, all: tc.all}
			if err := r.connect(api.Config()); err != nil {
				t.Fatal(err)
			}
			fmt.Fprint(out, r.Run(t.Context()))
			var released []string
			for _, slot := range slots {
				if l := (&v1alpha1.ClusterLease{}); api.Get(prefix+slot, l) && l.Spec.Release {
					released = append(released, slot)
				}
			}
			if strings.Join(released, " ") != tc.released || !strings.Contains(out.String(), tc.text) {
				t.Errorf("released %v, want %q and %q in:\n%s", released, tc.released, tc.text, out)
			}
		})
	}
}

func leaseInSlot(holder lessee.Holder, slot string) *v1alpha1.ClusterLease {
	holder.Slot = slot
	order := lessee.Order{Holder: holder}
	if slot == "hold" || slot == "pending" {
		order.HoldOnFailure = "2h"
	}
	lease := order.Lease()
	if slot != "pending" {
		lease.Status.Phase = v1alpha1.LeaseBound
	}
	if slot == "foreign" {
		lease.Spec.HolderRef.UID = "other"
	}
	return lease
}
