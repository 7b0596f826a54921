package kube

import (
	"context"
	"fmt"
	"os"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/denial"
)

// write sends a request, and records a denial as an Event on the step's pod. While the
// step retries, that Event is the controller's only source for the cause.
func (o *Objects[T]) write(ctx context.Context, request *rest.Request) (*T, error) {
	written, err := decode[T](request.Do(ctx))
	if err != nil && o.resource != "events" && denial.ByAdmission(err.Error()) {
		_ = recordDenial(ctx, o.config, o.namespace, fmt.Errorf("write %s: %w", o.resource, err)) // the step logs err in any case
	}
	return written, err
}

func recordDenial(ctx context.Context, config *rest.Config, namespace string, denied error) error {
	pod, err := os.Hostname()
	if err != nil {
		return err
	}
	events, err := NewObjects[corev1.Event](config, corev1.SchemeGroupVersion.WithResource("events"), namespace)
	if err != nil {
		return err
	}
	_, err = events.Create(ctx, &corev1.Event{
		GenerateName:   pod + "-",
		InvolvedObject: corev1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: namespace, Name: pod},
		Type:           corev1.EventTypeWarning, Reason: denial.StepEvent, Message: denial.Message(denied, nil),
	})
	return err
}
