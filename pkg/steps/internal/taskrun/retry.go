package taskrun

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// attempts has the fields of a TaskRun from which Tekton decides on a retry.
type attempts struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Retries int    `json:"retries"`
		Status  string `json:"status"`
	} `json:"spec"`
	Status struct {
		CompletionTime *metav1.Time  `json:"completionTime"`
		RetriesStatus  []pastAttempt `json:"retriesStatus"`
	} `json:"status"`
}

type pastAttempt struct {
	PodName string `json:"podName"`
}

// RetryFollows reports whether a TaskRun gets another pod after one that fails.
func (c Client) RetryFollows(ctx context.Context, taskRun, pod string) (bool, error) {
	run, err := get[attempts](ctx, c, tektonV1.WithResource("taskruns"), taskRun)
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	cancelled := run.Spec.Status == "TaskRunCancelled" || run.Metadata.DeletionTimestamp != nil
	if cancelled || run.Status.CompletionTime != nil {
		return false, nil
	}
	// After a timeout, Tekton may count the attempt before its pod gets the signal.
	counted := slices.Contains(run.Status.RetriesStatus, pastAttempt{pod})
	return counted || len(run.Status.RetriesStatus) < run.Spec.Retries, nil
}
