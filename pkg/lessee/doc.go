// Package lessee serves the Tekton steps that lease a cluster: it names the lease of a run, builds it from the run's
// params, and turns its status into results. The steps of acquire-cluster and release-cluster and the reconciler of
// CustomRuns share it, so that they behave alike.
//
// A [Holder] must be a PipelineRun, a TaskRun or a CustomRun. Any other program should create its ClusterLease with
// [opdev.io/guestcluster/pkg/client/clientset/versioned], as the Example in test/broker/example_test.go does.
//
// Functions report a failure as a *[Problem], which is nil on success. Do not return a nil *Problem as an error,
// because that error is not nil. Compare it with nil first:
//
//	order, problem := lessee.NewOrder(holder, params)
//	if problem != nil {
//		return problem
//	}
package lessee
