package broker_test

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// bundleStories are what the bundle controllers do in several writes.
var bundleStories = []story[*bundleWorld]{
	{
		name:    "bundle prepare",
		begin:   func(w *bundleWorld) { w.create(nil) },
		missing: func(ctx context.Context, w *bundleWorld) string { return w.lacksReady(ctx) },
	},
	{
		name:    "bundle retry",
		begin:   (*bundleWorld).failedLongAgo,
		missing: func(ctx context.Context, w *bundleWorld) string { return w.lacksReady(ctx) },
	},
	{
		name:    "bundle delete",
		prepare: func(w *bundleWorld) { w.create(nil); w.ready() },
		begin:   func(w *bundleWorld) { w.delete() },
		missing: func(ctx context.Context, w *bundleWorld) string { return w.gone(ctx) },
	},
}

// failedLongAgo stores a bundle whose retry is due, with the unfinished volume of its lost run.
func (w *bundleWorld) failedLongAgo() {
	b := w.create(nil)
	volume := &corev1.PersistentVolumeClaim{ObjectMeta: b.ChildMeta(b.Name), Spec: volumeSpec()}
	_, err := w.server.Kube.CoreV1().PersistentVolumeClaims(volume.Namespace).Create(w.t.Context(), volume, metav1.CreateOptions{})
	w.succeeds(err)
	b.MarkRun(v1alpha1.RunStatus{Name: b.RunName(2), UID: "lost", Attempt: 2})
	b.MarkFailed(v1alpha1.FailureStatus{Reason: string(v1alpha1.ReasonRunLost), Time: metav1.NewTime(time.Now().Add(-time.Hour))}, "lost")
	_, err = w.bundles.UpdateStatus(w.t.Context(), b, metav1.UpdateOptions{})
	w.succeeds(err)
}

func (w *bundleWorld) lacksReady(ctx context.Context) string {
	b, err := w.bundles.Get(ctx, w.name, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if b.Status.Phase != v1alpha1.BundleReady {
		return fmt.Sprintf("phase %q: %s", b.Status.Phase, b.ReadyMessage())
	}
	if b.Status.Run.Attempt != 0 || len(w.runs()) != 1 {
		return fmt.Sprintf("attempt %d, %d runs: one preparation is enough", b.Status.Run.Attempt, len(w.runs()))
	}
	w.wantStatus(b)
	return ""
}
