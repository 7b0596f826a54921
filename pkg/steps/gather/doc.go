// Package gather is the step gather: after a run failed it keeps what can be
// known of the guest in one ConfigMap, bounded and without credentials. It
// works with as little as the guest's objects, and never fails a run.
//
// It is not meant for import by other modules: only pkg/apis, pkg/client and pkg/lessee are.
package gather
