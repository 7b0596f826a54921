package status

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/internal/cli/kubeapi"
)

const (
	minRetry = time.Second
	maxRetry = 30 * time.Second
)

// feed is a copy of a collection, or of one object if name is set. Unlike an
// informer it reports errors to its reader, and needs no list permission for one object.
type feed[T metav1.Object] struct {
	client          rest.Interface
	resource        schema.GroupVersionResource
	namespace, name string
	// version is where the next watch starts.
	version string

	mu      sync.Mutex
	objects map[types.UID]T
	err     error
}

func (f *feed[T]) snapshot() ([]T, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Collect(maps.Values(f.objects)), f.err
}

func (f *feed[T]) fetch(ctx context.Context) (*kubeapi.Collection[T], error) {
	if f.name == "" {
		return kubeapi.List[T](ctx, f.client, f.resource, f.namespace, "")
	}
	object, err := kubeapi.Get[T](ctx, f.client, f.resource, f.namespace, f.name)
	if err != nil {
		return &kubeapi.Collection[T]{}, err
	}
	return &kubeapi.Collection[T]{Items: []T{*object}}, nil
}

// load replaces the objects. During an outage it keeps them, beside the error.
func (f *feed[T]) load(ctx context.Context) bool {
	list, err := f.fetch(ctx)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.err, f.version = err, list.ResourceVersion
	if err == nil || apierrors.IsNotFound(err) {
		f.objects = map[types.UID]T{}
	}
	for _, object := range list.Items {
		f.objects[object.GetUID()] = object
	}
	return err == nil
}

// follow keeps the copy current until ctx ends. It loads again only after an error.
func (f *feed[T]) follow(ctx context.Context, loaded bool, changed func()) {
	for pause := minRetry; ; pause = min(2*pause, maxRetry) {
		if loaded {
			err := f.watch(ctx, changed)
			if loaded = errors.Is(err, io.EOF); loaded || apierrors.IsResourceExpired(err) {
				pause = minRetry
			} else {
				f.mu.Lock()
				f.err = &kubeapi.Error{What: "watch " + f.resource.Resource + " in " + kubeapi.Scope(f.namespace), Err: err}
				f.mu.Unlock()
				changed()
			}
		}
		if !sleep.For(ctx, pause) {
			return
		}
		if !loaded {
			loaded = f.load(ctx)
			changed()
		}
	}
}

// watch returns io.EOF when the server ends the watch.
func (f *feed[T]) watch(ctx context.Context, changed func()) error {
	request := kubeapi.Request(f.client, f.resource, f.namespace).
		Param("watch", "true").Param("allowWatchBookmarks", "true").Param("resourceVersion", f.version)
	if f.name != "" {
		request.Param("fieldSelector", fields.OneTermEqualSelector("metadata.name", f.name).String())
	}
	stream, err := request.Stream(ctx)
	if err != nil {
		return err
	}
	defer stream.Close()
	for decoder := json.NewDecoder(stream); ; changed() {
		var event metav1.WatchEvent
		if err := decoder.Decode(&event); err != nil {
			return err
		}
		if err := f.apply(watch.EventType(event.Type), event.Object.Raw); err != nil {
			return err
		}
	}
}

func (f *feed[T]) apply(event watch.EventType, body []byte) error {
	if event == watch.Error {
		failure := &apierrors.StatusError{}
		return errors.Join(failure, json.Unmarshal(body, &failure.ErrStatus))
	}
	var object T
	if err := json.Unmarshal(body, &object); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.version = object.GetResourceVersion()
	switch event {
	case watch.Added, watch.Modified:
		f.objects[object.GetUID()] = object
	case watch.Deleted:
		delete(f.objects, object.GetUID())
	}
	return nil
}
