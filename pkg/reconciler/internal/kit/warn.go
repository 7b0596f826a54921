package kit

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Warn records a Warning Event about an API object, with the recorder of the running reconcile.
func Warn(ctx context.Context, object metav1.Object, reason v1alpha1.Reason, message string) {
	recorder := controller.GetEventRecorder(ctx)
	if recorder != nil {
		recorder.Event(object.(runtime.Object), corev1.EventTypeWarning, string(reason), message)
	}
}
