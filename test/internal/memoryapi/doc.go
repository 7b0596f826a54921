// Package memoryapi is a Kubernetes API for tests that run in a testing/synctest bubble.
// It is an http.RoundTripper, so clients, informers and the faults of a transport work unchanged.
//
// It has a log of all revisions with watches and exact lists, preconditions, the status
// subresource, finalizers, the defaults of CRDs, node ports and garbage collection. It follows
// k8s.io/apiserver (pkg/registry/generic/registry/store.go, pkg/registry/rest, pkg/storage/cacher)
// and k8s.io/apiextensions-apiserver (pkg/registry/customresource/strategy.go).
// The contract test in test/broker runs against both it and kube-apiserver.
//
// It has no validation, CEL, RBAC, admission or managedFields. It allows every access review,
// treats foreground deletion as background deletion, and deletes a pod without a grace period.
// Tests of those belong on the real API server.
package memoryapi
