package index

import (
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"
)

// Unseen knows the cached copies that a reconciler has written over. Passes
// follow each other faster than events come back: without it many would do the
// last one's work again, each a conflict. Its zero value is ready for use.
type Unseen struct{ copies sync.Map }

// Add notes an object as it was read and the version that was written. A write
// that changed nothing makes no event.
func (u *Unseen) Add(read metav1.Object, written string) { u.AddNote(read, written, "") }

// AddNote is Add with a note of what was written.
func (u *Unseen) AddNote(read metav1.Object, written, note string) {
	if written != read.GetResourceVersion() {
		u.copies.Store(read.GetUID(), overwritten{read.GetResourceVersion(), note})
	}
}

type overwritten struct{ version, note string }

// Has says that the cache still shows what was written over: an event is on its way.
func (u *Unseen) Has(cached metav1.Object) bool {
	_, ok := u.Note(cached)
	return ok
}

// Note is Has, and returns the note of the write.
func (u *Unseen) Note(cached metav1.Object) (string, bool) {
	stored, ok := u.copies.Load(cached.GetUID())
	entry, _ := stored.(overwritten)
	if ok && entry.version != cached.GetResourceVersion() {
		u.copies.Delete(cached.GetUID())
		return "", false
	}
	return entry.note, ok
}

// Forget lets go of the objects that informers see deleted.
func (u *Unseen) Forget(informers ...cache.SharedIndexInformer) error {
	for _, informer := range informers {
		_, err := informer.AddEventHandler(Gone(func(obj any) {
			if o, ok := obj.(metav1.Object); ok {
				u.copies.Delete(o.GetUID())
			}
		}))
		if err != nil {
			return err
		}
	}
	return nil
}
