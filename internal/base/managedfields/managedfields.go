// Package managedfields keeps metadata.managedFields, which is much of each object, out of informers' caches.
package managedfields

import "k8s.io/apimachinery/pkg/api/meta"

// Drop is a cache.TransformFunc. An update without managedFields leaves those of the server unchanged.
func Drop(object any) (any, error) {
	if accessor, err := meta.Accessor(object); err == nil {
		accessor.SetManagedFields(nil)
	}
	return object, nil
}
