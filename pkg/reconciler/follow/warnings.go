package follow

import (
	"context"
	"fmt"

	"golang.org/x/sync/singleflight"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/pager"
)

// Warnings shares one list of a namespace's Warning Events among its runs. Events have no watch
// cache, so the API server reads all of the namespace for each list, whatever its selector.
type Warnings struct {
	lists   *cache.Expiring
	reading *singleflight.Group
}

// NewWarnings returns an empty cache.
func NewWarnings() *Warnings { return &Warnings{cache.NewExpiring(), &singleflight.Group{}} }

// list reads from the API server every time if w is nil.
func (w *Warnings) list(ctx context.Context, kube kubernetes.Interface, namespace string) ([]corev1.Event, error) {
	if w == nil {
		return listWarnings(ctx, kube, namespace)
	}
	shared, err, _ := w.reading.Do(namespace, func() (any, error) {
		cached, ok := w.lists.Get(namespace)
		if ok {
			return cached, nil
		}
		warnings, err := listWarnings(ctx, kube, namespace)
		if err == nil {
			w.lists.Set(namespace, warnings, PollInterval/2)
		}
		return warnings, err
	})
	return shared.([]corev1.Event), err
}

func listWarnings(ctx context.Context, kube kubernetes.Interface, namespace string) (warnings []corev1.Event, err error) {
	pages := pager.New(func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
		return kube.CoreV1().Events(namespace).List(ctx, options)
	})
	err = pages.EachListItem(ctx, metav1.ListOptions{FieldSelector: "type=Warning"}, func(object runtime.Object) error {
		e := object.(*corev1.Event)
		warnings = append(warnings, corev1.Event{
			CreationTimestamp: e.CreationTimestamp, InvolvedObject: e.InvolvedObject, Reason: e.Reason, Message: e.Message})
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list Events: %w", err)
	}
	return warnings, nil
}
