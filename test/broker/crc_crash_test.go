package broker_test

import (
	"context"
	"fmt"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// cloneWorld has a bundle that is Ready.
type cloneWorld struct {
	crcWorld
	golden *golden
}

func newCloneWorld(t *testing.T) cloneWorld {
	g := newBundle(t)
	g.ready()
	return cloneWorld{newCRCWorld(t, nil), g}
}

// crcStories are what the instance controller does for a crc instance of a
// bundle in several writes.
var crcStories = []story[cloneWorld]{
	{
		name:    "crc provision",
		begin:   func(w cloneWorld) { w.instance(w.golden.template()) },
		missing: func(ctx context.Context, w cloneWorld) string { return w.lacksReady(ctx) },
	},
	{
		name:    "crc destroy",
		prepare: func(w cloneWorld) { w.instance(w.golden.template()); w.ready(alone) },
		begin: func(w cloneWorld) {
			if err := w.instances.Delete(w.t.Context(), alone, metav1.DeleteOptions{}); err != nil {
				w.t.Fatal(err)
			}
		},
		missing: func(ctx context.Context, w cloneWorld) string { return w.lacksNothing(ctx) },
	},
	{
		name:    "crc start again",
		prepare: func(w cloneWorld) { w.instance(w.golden.template()); w.ready(alone) },
		begin: func(w cloneWorld) {
			i, err := w.instances.Get(w.t.Context(), alone, metav1.GetOptions{})
			if err != nil {
				w.t.Fatal(err)
			}
			w.halt(i.DerivedName())
		},
		missing: func(ctx context.Context, w cloneWorld) string { return w.lacksReady(ctx) },
	},
}

// lacksReady wants one run, one machine that runs and is the recorded one, and
// no right to clone.
func (w crcWorld) lacksReady(ctx context.Context) string {
	i, err := w.instances.Get(ctx, alone, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if lacks := conditionLacks(i.Status.Conditions, v1alpha1.ConditionReady, v1alpha1.ReasonInstanceReady, nil); lacks != "" {
		return lacks
	}
	running, err := w.server.Dynamic.Resource(broker.RunningGVR).Namespace(w.namespace).Get(ctx, i.DerivedName(), metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if running.GetUID() != i.Status.CRC.VMIUID {
		return "another machine is recorded"
	}
	runs, err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err.Error()
	}
	if len(runs.Items) != 1 {
		return fmt.Sprintf("there are %d runs, want 1", len(runs.Items))
	}
	_, err = w.server.Kube.RbacV1().RoleBindings("guestcluster-bundles").Get(ctx, i.CloneBindingName(), metav1.GetOptions{})
	if !apierrors.IsNotFound(err) {
		return "the right to clone is left"
	}
	return ""
}

func (w crcWorld) lacksNothing(ctx context.Context) string {
	_, err := w.instances.Get(ctx, alone, metav1.GetOptions{})
	if !apierrors.IsNotFound(err) {
		return "the instance still exists"
	}
	if left := w.children(ctx, ""); left != "" {
		return left
	}
	return w.guestsLeft(ctx, "")
}
