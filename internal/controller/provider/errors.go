package provider

import (
	"fmt"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// RetryInterval is the requeue delay for states that no watch reports the end of.
const RetryInterval = 5 * time.Second

// WaitError reports what an instance waits for. It is not a failure.
type WaitError struct {
	Reason  v1alpha1.Reason
	Message string
	// Denied is set when an administrator must act first.
	Denied bool
	// After is the requeue delay; zero when a watch enqueues the instance.
	After time.Duration
}

func (e *WaitError) Error() string { return string(e.Reason) + ": " + e.Message }

// RefusedError reports an unusable input. The instance fails, and its pool retries with backoff.
type RefusedError struct {
	Reason  v1alpha1.Reason
	Message string
}

func (e *RefusedError) Error() string { return string(e.Reason) + ": " + e.Message }

// ForeignError reports that a child's name is taken by an object with another owner.
type ForeignError struct{ Kind, Namespace, Name string }

func (e *ForeignError) Error() string {
	return fmt.Sprintf("%s %s/%s already exists and is not owned by this instance: delete or rename it", e.Kind, e.Namespace, e.Name)
}

// InterruptedError reports that the work of a successful run may have been undone.
// Its text follows the run's name in a condition.
type InterruptedError string

func (e InterruptedError) Error() string { return string(e) }
