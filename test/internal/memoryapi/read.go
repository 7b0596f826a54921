package memoryapi

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/watch"
)

// selection is what a list or watch asks for.
type selection struct {
	kind      *kind
	namespace string
	labels    labels.Selector
	fields    fields.Selector
}

func (s selection) has(r *revision) bool {
	if r == nil || r.kind != s.kind {
		return false
	}
	values := fields.Set{}
	for _, requirement := range s.fields.Requirements() {
		values[requirement.Field], _, _ = unstructured.NestedString(r.Object, strings.Split(requirement.Field, ".")...)
	}
	inNamespace := s.namespace == "" || s.namespace == r.GetNamespace()
	return inNamespace && s.fields.Matches(values) && s.labels.Matches(labels.Set(r.GetLabels()))
}

// among sorts by key, as etcd does.
func (s selection) among(all objects) []*revision {
	selected := slices.DeleteFunc(slices.Collect(maps.Values(all)), func(r *revision) bool { return !s.has(r) })
	slices.SortFunc(selected, func(a, b *revision) int {
		return cmp.Or(cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
	})
	return selected
}

func (a *API) serveCollection(k *kind, r request) (io.ReadCloser, error) {
	query := r.URL.Query()
	byLabel, labelErr := labels.Parse(query.Get("labelSelector"))
	byField, fieldErr := fields.ParseSelector(query.Get("fieldSelector"))
	version, versionErr := strconv.Atoi(cmp.Or(query.Get("resourceVersion"), "0"))
	if err := errors.Join(labelErr, fieldErr, versionErr); err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	if version > len(a.log) {
		return nil, apierrors.NewTimeoutError("Too large resource version", 1)
	}
	s := selection{k, r.namespace, byLabel, byField}
	if query.Get("watch") == "true" {
		return a.watch(r.Context(), s, version), nil
	}
	all := a.live[k]
	if query.Get("resourceVersionMatch") == string(metav1.ResourceVersionMatchExact) {
		all = a.at(k, version)
	} else {
		version = len(a.log)
	}
	var items [][]byte
	for _, object := range s.among(all) {
		items = append(items, object.json)
		if r.Method == http.MethodDelete {
			a.remove(object)
		}
	}
	const list = `{"apiVersion":%q,"kind":"%sList","metadata":{"resourceVersion":"%d"},"items":[%s]}`
	return encoded(fmt.Appendf(nil, list, k.GroupVersion(), k.Kind, version, bytes.Join(items, []byte(","))), nil)
}

// at returns the objects of a kind as they were at a resourceVersion.
func (a *API) at(k *kind, version int) objects {
	past := objects{}
	for _, r := range a.log[:version] {
		if r.kind == k {
			past.advance(r)
		}
	}
	return past
}

// stream is the body of a watch.
type stream struct {
	api       *API
	selection selection
	// sent is the resourceVersion up to which events are in the buffer.
	sent   int
	buffer bytes.Buffer
	ended  <-chan struct{}
	end    context.CancelFunc
}

// watch begins after a resourceVersion, or for 0 with the current objects.
func (a *API) watch(ctx context.Context, s selection, version int) *stream {
	ctx, cancel := context.WithCancel(ctx)
	w := &stream{api: a, selection: s, sent: version, ended: ctx.Done(), end: cancel}
	if version == 0 {
		w.sent = len(a.log)
		for _, object := range s.among(a.live[s.kind]) {
			w.add(watch.Added, object)
		}
	}
	return w
}

func (w *stream) add(event watch.EventType, r *revision) {
	fmt.Fprintf(&w.buffer, "{\"type\":%q,\"object\":%s}\n", event, r.json)
}

// catchUp buffers the new events, and returns a channel that is closed when there are more.
// An object that enters or leaves the selection is added or deleted.
func (w *stream) catchUp() <-chan struct{} {
	a, s := w.api, w.selection
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range a.log[w.sent:] {
		switch was, is := s.has(r.previous), r.event != watch.Deleted && s.has(r); {
		case was && is:
			w.add(watch.Modified, r)
		case is:
			w.add(watch.Added, r)
		case was:
			last := r.previous.DeepCopy()
			last.SetResourceVersion(r.GetResourceVersion())
			w.add(watch.Deleted, &revision{json: encode(last)})
		}
	}
	w.sent = len(a.log)
	if a.changed[s.kind] == nil {
		a.changed[s.kind] = make(chan struct{})
	}
	return a.changed[s.kind]
}

// Read implements io.Reader.
func (w *stream) Read(p []byte) (int, error) {
	for w.buffer.Len() == 0 {
		more := w.catchUp()
		if w.buffer.Len() > 0 {
			break
		}
		select {
		case <-more:
		case <-w.ended:
			return 0, io.EOF
		}
	}
	return w.buffer.Read(p)
}

// Close implements io.Closer.
func (w *stream) Close() error {
	w.end()
	return nil
}
