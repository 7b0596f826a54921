package bootstrap

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
)

const (
	successEvent, finishedEvent = "bootstrap-success", "bootstrap-finished"
	eventTimeout                = 5 * time.Minute
)

// ParseEvent reads NAMESPACE/NAME. An empty text names no event.
func ParseEvent(text string) (types.NamespacedName, error) {
	namespace, name, _ := strings.Cut(text, "/")
	if text != "" && (len(validation.IsDNS1123Label(namespace)) > 0 || strings.Trim(name, ".") == "" || strings.ContainsAny(name, "/% \t\r\n")) {
		return types.NamespacedName{}, fmt.Errorf("%q does not name an event; use NAMESPACE/NAME", text)
	}
	return types.NamespacedName{Namespace: namespace, Name: name}, nil
}

func (e *engine) reportSuccess(ctx context.Context) error {
	e.endRound(ctx) // Later manifests may go through another client, so no request may still be in flight.
	return e.createEvent(ctx, e.Temporary, successEvent, eventTimeout)
}

func (e *engine) reportFinish(ctx context.Context) error {
	if e.Endpoint != nil || !e.state.leaving() {
		return e.createEvent(ctx, e.client(), finishedEvent, eventTimeout)
	}
	// The only known address belongs to an API server that is stopping.
	err := e.createEvent(ctx, e.Temporary, finishedEvent, requestTimeout)
	if errors.Is(err, ErrTimeout) {
		fmt.Fprintf(e.Log, "Skipped event %s: the temporary API server has stopped, and no other is known\n", finishedEvent)
		return nil
	}
	return err
}

func (e *engine) createEvent(ctx context.Context, client rest.Interface, name string, limit time.Duration) error {
	now := metav1.Now()
	body, err := json.Marshal(corev1.Event{
		APIVersion: "v1", Kind: "Event",
		Namespace: metav1.NamespaceSystem, Name: name,
		InvolvedObject: corev1.ObjectReference{Namespace: metav1.NamespaceSystem},
		Message:        "Required control plane pods have been created", // what OpenShift's events say
		Count:          1, FirstTimestamp: now, LastTimestamp: now,
	})
	if err != nil {
		return err
	}
	return e.poll(ctx, "the creation of event "+name, limit, client, func(ctx context.Context, client rest.Interface) error {
		_, err := sendJSON(ctx, client.Post().AbsPath("/api/v1/namespaces/kube-system/events"), body)
		if err != nil && !apierrors.IsAlreadyExists(err) {
			return err
		}
		fmt.Fprintf(e.Log, "Created event %s\n", name)
		return nil
	})
}

func (e *engine) waitForTearDownEvent(ctx context.Context) error {
	event := e.TearDownEvent
	return e.poll(ctx, "event "+event.String(), e.Timeouts.TearDownEvent, e.Temporary, func(ctx context.Context, client rest.Interface) error {
		_, err := send(ctx, client.Get().AbsPath("/api/v1/namespaces", event.Namespace, "events", event.Name))
		return err
	})
}
