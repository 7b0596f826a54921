// Package fakeapi is a small API server for tests of steps: any namespaced
// resource over HTTP, with UIDs, resource versions, preconditions, merge
// patches and watches, and faults on demand. It knows no schema and no
// rights; of admission only OpenShift's rule that who changes owners must be
// able to delete, which no step is.
//
// Other modules may import this package, because examples/custom-topology does.
package fakeapi
