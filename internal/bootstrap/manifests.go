package bootstrap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/manifest"
)

const (
	concurrentWrites = 32
	reportedProblems = 5
)

// Manifests creates objects in a cluster.
type Manifests struct {
	// Pending has the objects that are not yet created.
	Pending []manifest.Object
	// Apply selects server-side apply, which also updates. Without it, an existing object stays as it is.
	Apply bool
	// Strict reports an invalid object as ErrRejected. Without it, that is a failure like any other.
	Strict bool

	problem error // of the last attempt that was not cancelled
}

// Try sends each pending object once, and returns nil when none remains.
// An object that fails does not hold up the others. Callers repeat Try, except after ErrRejected.
func (m *Manifests) Try(ctx context.Context, client rest.Interface) error {
	var failed []manifest.Object
	var problems []error
	blocked := map[string]bool{} // a later definition of an object must not overtake an earlier one
	served := discovery{}
	for _, batch := range batches(m.Pending) {
		results := make([]error, len(batch))
		var group errgroup.Group
		group.SetLimit(concurrentWrites)
		for i, o := range batch {
			var collection string
			if collection, results[i] = served.collection(ctx, client, o); results[i] == nil && !blocked[o.Key()] {
				group.Go(func() error {
					results[i] = m.write(ctx, client, collection, o)
					return nil
				})
			}
		}
		_ = group.Wait() // the errors are in results
		for i, o := range batch {
			if results[i] != nil {
				problems, blocked[o.Key()] = append(problems, m.describe(o, results[i])), true
			}
			if blocked[o.Key()] {
				failed = append(failed, o)
			}
		}
	}
	err := summarize(problems)
	if m.Pending = failed; ctx.Err() == nil {
		m.problem = err
	}
	return err
}

// batches groups the objects that can be written concurrently. Namespaces and CRDs come first.
// An object that affects the admission of others keeps its place, as does a repeated definition.
func batches(objects []manifest.Object) (all [][]manifest.Object) {
	rank := func(o manifest.Object) int {
		if o.Kind == "Namespace" || o.Kind == "CustomResourceDefinition" {
			return 0
		}
		return 1
	}
	objects = slices.SortedStableFunc(slices.Values(objects), func(a, b manifest.Object) int { return cmp.Compare(rank(a), rank(b)) })
	var keys map[string]bool
	for i, o := range objects {
		if i == 0 || rank(o) != rank(objects[i-1]) || affectsAdmission(o) || affectsAdmission(objects[i-1]) || keys[o.Key()] {
			all, keys = append(all, nil), map[string]bool{}
		}
		all[len(all)-1], keys[o.Key()] = append(all[len(all)-1], o), true
	}
	return all
}

func affectsAdmission(o manifest.Object) bool {
	return strings.HasPrefix(o.APIVersion, "admissionregistration.k8s.io/") ||
		slices.Contains([]string{"APIService", "IngressClass", "LimitRange", "PriorityClass", "ResourceQuota", "StorageClass"}, o.Kind)
}

func (m *Manifests) describe(o manifest.Object, err error) error {
	// Server-side apply reports an unknown field as an internal error.
	if m.Strict && (apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || strings.Contains(err.Error(), "failed to create typed patch object")) {
		err = fmt.Errorf("%w: %w", ErrRejected, err)
	}
	verb := "create"
	if m.Apply {
		verb = "apply"
	}
	return fmt.Errorf("manifest %s: %s %s %s: %w", o.File, verb, o.Kind, o.Name, err)
}

func summarize(problems []error) error {
	var lines []string
	for _, err := range problems {
		if errors.Is(err, ErrRejected) {
			return err
		}
		lines = append(lines, err.Error())
	}
	if more := len(lines) - reportedProblems; more > 0 {
		lines = append(lines[:reportedProblems], fmt.Sprintf("and %d more", more))
	}
	return oneLine(lines)
}
