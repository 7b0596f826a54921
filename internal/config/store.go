// Package config follows the controller's ConfigMap. See docs/adr/0063-settings-are-a-configmap-of-the-administrator.md.
package config

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	coreinformers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/record"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/system"

	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/internal/inputs/settings"
)

// remindEvery repeats the Event about an invalid ConfigMap before it expires, by default after an hour.
const remindEvery = 30 * time.Minute

// Store holds the last valid settings. A nil Store has none.
type Store struct {
	flags   settings.Values
	events  record.EventRecorder
	current atomic.Pointer[settings.Values]
	// valid is closed when current is first set, and threads has the number that the process starts with.
	valid   chan struct{}
	threads int

	mu       sync.Mutex
	handlers []func()
}

// Watch returns once the ConfigMap is known to be valid or absent. A controller that started
// with its flags instead of an invalid one could expose clusters or delete objects against its administrator's will.
func Watch(ctx context.Context, kube kubernetes.Interface, flags settings.Values) (*Store, error) {
	broadcaster := record.NewBroadcaster(record.WithContext(ctx))
	broadcaster.StartRecordingToSink(&typedcorev1.EventSinkImpl{Interface: kube.CoreV1().Events("")})
	s := &Store{flags: flags, valid: make(chan struct{}),
		events: decision.Recorder(ctx, broadcaster.NewRecorder(scheme.Scheme, corev1.EventSource{Component: "guestcluster-controller"}))}

	informer := coreinformers.NewFilteredConfigMapInformer(kube, system.Namespace(), remindEvery, nil, func(o *metav1.ListOptions) {
		o.FieldSelector = fields.OneTermEqualSelector("metadata.name", settings.Name).String()
	})
	if _, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    func(object any) { s.read(object.(*corev1.ConfigMap)) },
		UpdateFunc: func(_, object any) { s.read(object.(*corev1.ConfigMap)) },
		DeleteFunc: func(any) { s.deleted() },
	}); err != nil {
		return nil, err
	}
	if err := controller.StartInformers(ctx.Done(), informer); err != nil {
		return nil, err
	}
	s.startWithoutConfigMap(informer.GetStore())
	select {
	case <-s.valid:
		return s, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for valid settings: %w", ctx.Err())
	}
}

// startWithoutConfigMap holds the lock, so that it cannot overwrite a ConfigMap that is created meanwhile.
func (s *Store) startWithoutConfigMap(cached cache.Store) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(cached.ListKeys()) == 0 {
		s.apply(s.flags)
	}
}

func (s *Store) read(configMap *corev1.ConfigMap) {
	s.mu.Lock()
	defer s.mu.Unlock()
	values, err := settings.Parse(s.flags, configMap)
	_, started := s.Load()
	switch {
	case err != nil && started:
		s.events.Eventf(configMap, corev1.EventTypeWarning, "InvalidSettings", "the controller keeps its last valid settings, and does not start again until you correct these: %v", err)
	case err != nil:
		s.events.Eventf(configMap, corev1.EventTypeWarning, "InvalidSettings", "the controller does not start until you correct these settings: %v", err)
	case s.apply(values):
		s.events.Event(configMap, corev1.EventTypeNormal, "SettingsApplied", s.describe(values))
	}
}

func (s *Store) deleted() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.apply(s.flags) {
		gone := &corev1.ObjectReference{APIVersion: "v1", Kind: "ConfigMap", Namespace: system.Namespace(), Name: settings.Name}
		s.events.Event(gone, corev1.EventTypeWarning, "SettingsDeleted", "only the flags and defaults apply: "+s.describe(s.flags))
	}
}

// apply reports whether the values are new.
func (s *Store) apply(values settings.Values) bool {
	before := s.current.Swap(&values)
	if before == nil {
		s.threads = values.Threads
		close(s.valid)
	} else if before.String() == values.String() {
		return false
	}
	for _, changed := range s.handlers {
		changed()
	}
	return true
}

func (s *Store) describe(values settings.Values) string {
	if values.Threads != s.threads {
		return fmt.Sprintf("%s; threads-per-controller stays %d until the controller restarts", values, s.threads)
	}
	return values.String()
}

// Load returns the settings in force, if there are any.
func (s *Store) Load() (settings.Values, bool) {
	if s == nil || s.current.Load() == nil {
		return settings.Values{}, false
	}
	return *s.current.Load(), true
}

// Threads returns the number of concurrent reconciles that was set when Watch returned.
func (s *Store) Threads() int { return s.threads }

// AddHandler calls back after each change of the settings.
func (s *Store) AddHandler(changed func()) {
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.handlers = append(s.handlers, changed)
	}
}

type storeKey struct{}

// With adds a Store to a context.
func With(ctx context.Context, s *Store) context.Context {
	return context.WithValue(ctx, storeKey{}, s)
}

// From returns the Store of a context, or nil.
func From(ctx context.Context) *Store {
	s, _ := ctx.Value(storeKey{}).(*Store)
	return s
}
