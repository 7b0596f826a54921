package sizelimit

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/childmeta"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

const (
	// smallObject is the size up to which an object's fields are kept whole.
	smallObject = 8 << 10
	// wholeField is the size up to which labels, annotations, finalizers or owner references are kept whole.
	wholeField = 4 << 10
	// wholeHostField fits the labels or annotations that an inventory can give a Host.
	wholeHostField = 20 << 10
	// trimmedField is what remains of a larger field.
	trimmedField = 2 << 10
	// entryOverhead is counted for each entry, which limits their number too.
	entryOverhead = 32
	maxManagers   = 16

	// omitted marks trimmed labels and finalizers, and is an annotation of each object with trimmed metadata.
	// It is no valid name, so users cannot set it, and the API server rejects an update that would store it.
	// A map with this key never becomes empty, which a merge patch would send as null.
	omitted = guestcluster.GroupName + "/(omitted)"
)

var (
	hosts        = schema.GroupResource{Group: guestcluster.GroupName, Resource: "hosts"}
	bundles      = schema.GroupResource{Group: guestcluster.GroupName, Resource: "crcbundles"}
	pipelineRuns = schema.GroupResource{Group: "tekton.dev", Resource: "pipelineruns"}
	tasks        = schema.GroupResource{Group: "tekton.dev", Resource: "tasks"}

	// decoding lets one large object be decoded at a time. Its maps can take ten times its size.
	decoding sync.Mutex
)

// OriginalSize returns the bytes of labels, annotations, finalizers and owner references
// that an object had before they were trimmed. It is zero if they are whole.
func OriginalSize(object metav1.Object) int {
	size, _ := strconv.Atoi(object.GetAnnotations()[omitted])
	return size
}

func trim(object []byte, t target) ([]byte, error) {
	if len(object) > largeObject {
		decoding.Lock()
		defer decoding.Unlock()
	}
	cachedRun := t.informer && t.GroupResource == pipelineRuns
	if cachedRun {
		verdict := verdictOf(object)
		if verdict != nil {
			return verdict, nil
		}
	}
	// Tasks are not trimmed, because runs copy their labels and annotations. That is affordable, because only the Tasks
	// in the controller's own namespaces are cached.
	if len(object) <= smallObject || t.GroupResource == tasks {
		return object, nil
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(object, &fields); err != nil {
		return nil, fmt.Errorf("decode %s: %w", t.Resource, err)
	}
	ours := false
	err := edit(fields, "metadata", func(m *metav1.ObjectMeta) {
		trimMetadata(m, t)
		ours = m.Labels[guestcluster.ManagedByLabel] == guestcluster.ManagedBy
	})
	if cachedRun {
		err = cmp.Or(err, edit(fields, "spec", trimRun(ours)), edit(fields, "status", trimRun(ours)))
	}
	if err != nil {
		return nil, fmt.Errorf("trim %s: %w", t.Resource, err)
	}
	return json.Marshal(fields)
}

// edit changes one field of a JSON object, if it exists.
func edit[T any](fields map[string]json.RawMessage, name string, change func(*T)) (err error) {
	if fields[name] == nil {
		return nil
	}
	var value T
	if err := json.Unmarshal(fields[name], &value); err != nil {
		return err
	}
	change(&value)
	fields[name], err = json.Marshal(value)
	return err
}

// trimRun drops the long fields of a PipelineRun's spec or status that nobody reads from the cache.
func trimRun(ours bool) func(*map[string]json.RawMessage) {
	return func(fields *map[string]json.RawMessage) {
		maps.DeleteFunc(*fields, func(name string, value json.RawMessage) bool {
			return len(value) > wholeField && name != "conditions" && (name != "childReferences" || !ours)
		})
	}
}

func trimMetadata(m *metav1.ObjectMeta, t target) {
	var c cut
	switch {
	case t.GroupResource == bundles: // only administrators and the controller write them
	case t.GroupResource == hosts:
		m.Labels, m.Annotations = c.pairs(m.Labels, wholeHostField), c.pairs(m.Annotations, wholeHostField)
	case m.Namespace == "": // pools select Namespaces by their labels, which only administrators set
		m.Annotations = c.pairs(m.Annotations, wholeField)
	default:
		m.Labels, m.Annotations = c.pairs(m.Labels, wholeField), c.pairs(m.Annotations, wholeField)
	}
	m.Finalizers = c.finalizers(m.Finalizers)
	m.OwnerReferences, _ = shorten(&c, m.OwnerReferences, wholeField, func(o metav1.OwnerReference) entry {
		e := entry{rank: reserved, size: len(o.APIVersion) + len(o.Kind) + len(o.Name) + len(o.UID)}
		if o.Controller != nil && *o.Controller {
			e.rank = essential
		}
		return e
	})
	if c.trimmed {
		metav1.SetMetaDataAnnotation(m, omitted, strconv.Itoa(c.size))
	}
	// Only who wrote the status is read: see package foreign. The API server ignores these in a status update.
	var managers []metav1.ManagedFieldsEntry
	for _, e := range m.ManagedFields {
		if e.Subresource == "status" && len(managers) < maxManagers {
			managers = append(managers, metav1.ManagedFieldsEntry{Manager: e.Manager, Subresource: e.Subresource})
		}
	}
	m.ManagedFields = managers
}

// cut sums up the fields of one object.
type cut struct {
	size    int
	trimmed bool
}

func (c *cut) pairs(all map[string]string, limit int) map[string]string {
	keys, trimmed := shorten(c, slices.Collect(maps.Keys(all)), limit, func(key string) entry {
		return entry{rankOf(key), key, len(key) + len(all[key])}
	})
	if !trimmed {
		return all
	}
	kept := map[string]string{omitted: ""}
	for _, key := range keys {
		kept[key] = all[key]
	}
	return kept
}

// rank orders the entries of a field that is too large.
type rank int

const (
	essential rank = iota
	own
	// read entries are from the few other domains that the controller reads.
	read
	reserved
	// unread entries are always omitted from such a field.
	unread
)

func rankOf(key string) rank {
	switch domain, _, _ := strings.Cut(key, "/"); {
	case domain == guestcluster.GroupName:
		return own
	case domain == "tekton.dev", domain == "cluster.x-k8s.io", key == guestcluster.ManagedByLabel:
		return read
	case childmeta.Reserved(key):
		return reserved
	}
	return unread
}

type entry struct {
	rank rank
	name string
	size int
}

// shorten returns a list whole if it is within limit, or else its most important entries.
func shorten[T any](c *cut, list []T, limit int, describe func(T) entry) (kept []T, trimmed bool) {
	type candidate struct {
		entry
		value T
	}
	var candidates []candidate
	size := 0
	for _, value := range list {
		e := describe(value)
		if size += e.size; e.rank != unread {
			candidates = append(candidates, candidate{e, value})
		}
	}
	if c.size += size; size+len(list)*entryOverhead <= limit {
		return list, false
	}
	c.trimmed = true
	slices.SortStableFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.size, b.size), cmp.Compare(a.name, b.name))
	})
	room := trimmedField
	for n, next := range candidates {
		repeated := n > 0 && next.name != "" && next.name == candidates[n-1].name
		if need := next.size + entryOverhead; need <= room && !repeated {
			kept, room = append(kept, next.value), room-need
		}
	}
	return kept, true
}
