package bootstrap

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/base/sleep"
)

const (
	concurrentWrites = 32
	reportedProblems = 5
)

// Manifests creates objects in a cluster.
type Manifests struct {
	// Pending has the objects that are not yet created.
	Pending []manifest.Object
	// Apply accepts what kubectl apply does, and also updates. Without it, an existing object stays as it is.
	Apply bool
	// Strict makes it an ErrRejected if the API server is ready and refuses an object as invalid. Otherwise such an
	// object is retried like any other. With Apply, readiness is not checked, because the caller has waited for it.
	Strict bool
	// Optional, if set, selects the objects to which Config.Patience applies.
	Optional func(manifest.Object) bool
	// Log, if set, receives a line for each object that exists already. It is not used with Apply.
	Log io.Writer

	problem error // of the last attempt that was not cancelled

	// With Apply: all objects, the last definition that was applied at each path, and whether one of them runs code.
	all     []manifest.Object
	applied map[string]*definition
	running bool
	// crdKinds has the kinds that the CRDs among the manifests serve. It is nil until an object needs it.
	crdKinds map[schema.GroupVersionKind]bool
}

// Try sends each pending object once, and returns nil when none remains.
// An object that fails does not hold up the others. Callers repeat Try, except after ErrRejected.
func (m *Manifests) Try(ctx context.Context, client rest.Interface) error {
	var failed []manifest.Object
	var problems []error
	blocked := map[string]bool{} // a later definition of an object must not overtake an earlier one
	served, stuck := discovery{}, m.Apply && m.Strict
	// A starting API server also refuses valid objects, such as a Service whose address range it has not yet loaded.
	strict := m.Strict && (m.Apply || isReady(ctx, client))
	if m.applied == nil {
		m.all, m.applied = m.Pending, map[string]*definition{}
	}
	missing := map[string]bool{}
	for _, o := range m.Pending {
		missing[o.Key()] = true
	}
	for _, batch := range batches(m.Pending, m.Apply) {
		results := make([]error, len(batch))
		var group errgroup.Group
		group.SetLimit(concurrentWrites)
		for i, o := range batch {
			if !m.Apply && missing[accountOfToken(o)] {
				results[i] = errors.New("its ServiceAccount is not yet created")
				continue
			}
			var collection string
			if collection, results[i] = served.collection(ctx, client, o); results[i] == nil && !blocked[o.Key()] {
				write := m.writer(collection, o)
				group.Go(func() error {
					results[i] = write(ctx, client)
					return nil
				})
			}
		}
		_ = group.Wait() // the errors are in results
		for i, o := range batch {
			if results[i] != nil {
				problems = append(problems, m.describe(o, results[i], strict))
				blocked[o.Key()] = blocked[o.Key()] || !m.yields(o, results[i])
				stuck = stuck && !cannotHeal(o, results[i]) && m.lacksPrerequisite(o, results[i])
			}
			if results[i] != nil || blocked[o.Key()] {
				failed = append(failed, o)
				continue
			}
			delete(missing, o.Key())
			m.running = m.running || o.RunsCode()
		}
	}
	if stuck && !m.running && len(problems) > 0 {
		problems[0] = fmt.Errorf("%w; %w, and no manifest creates what is missing", problems[0], ErrRejected)
	}
	err := m.summarize(problems)
	m.Pending = failed
	if !sleep.Ended(ctx) {
		m.problem = err
	}
	return err
}

// accountOfToken returns the key of the ServiceAccount to which a token Secret belongs, and otherwise "".
// The token controller deletes such a Secret if that account does not exist.
func accountOfToken(o manifest.Object) string {
	var secret corev1.Secret
	isSecret := o.Kind == "Secret" && json.Unmarshal(o.JSON, &secret) == nil
	if !isSecret || secret.Type != corev1.SecretTypeServiceAccountToken {
		return ""
	}
	o.Kind, o.Name = "ServiceAccount", secret.Annotations[corev1.ServiceAccountNameKey]
	return o.Key()
}

// yields reports whether a later definition may create the object, after o failed to.
func (m *Manifests) yields(o manifest.Object, err error) bool {
	return !m.Apply && (m.optional(o) || invalid(err) || apierrors.IsForbidden(err))
}

func (m *Manifests) optional(o manifest.Object) bool { return m.Optional != nil && m.Optional(o) }

// requiredExist holds when only optional objects are pending.
func (m *Manifests) requiredExist(context.Context, rest.Interface) error {
	for _, o := range m.Pending {
		if !m.optional(o) {
			return fmt.Errorf("%s %s is pending", o.Kind, o.Name)
		}
	}
	return nil
}

// writer returns the function that writes o, which may run concurrently with those of other objects.
func (m *Manifests) writer(collection string, o manifest.Object) Check {
	if !m.Apply {
		return func(ctx context.Context, client rest.Interface) error { return m.create(ctx, client, collection, o) }
	}
	self := path.Join(collection, o.Name)
	last := cmp.Or(m.applied[self], &definition{})
	m.applied[self] = last
	return func(ctx context.Context, client rest.Interface) error { return last.apply(ctx, client, collection, o) }
}

// batches groups the objects that can be written concurrently. Namespaces and CRDs come first.
// An object that affects the admission of others keeps its place, as does a repeated definition.
func batches(objects []manifest.Object, apply bool) (all [][]manifest.Object) {
	rank := func(o manifest.Object) int {
		if o.Kind == "Namespace" || o.Kind == "CustomResourceDefinition" {
			return 0
		}
		return 1
	}
	objects = slices.SortedStableFunc(slices.Values(objects), func(a, b manifest.Object) int { return cmp.Compare(rank(a), rank(b)) })
	// Manifests rely on the order of their files: a token Secret that precedes its ServiceAccount is deleted.
	keepsPlace := func(o manifest.Object) bool { return affectsAdmission(o) || o.Kind == "ServiceAccount" }
	var keys map[string]bool
	for i, o := range objects {
		key := o.Key()
		if apply { // a cluster-scoped object can be repeated with another namespace
			key = o.Kind + "/" + o.Name
		}
		if i == 0 || rank(o) != rank(objects[i-1]) || keepsPlace(o) || keepsPlace(objects[i-1]) || keys[key] {
			all, keys = append(all, nil), map[string]bool{}
		}
		all[len(all)-1], keys[key] = append(all[len(all)-1], o), true
	}
	return all
}

func affectsAdmission(o manifest.Object) bool {
	return strings.HasPrefix(o.APIVersion, "admissionregistration.k8s.io/") ||
		slices.Contains([]string{"APIService", "IngressClass", "LimitRange", "PriorityClass", "ResourceQuota", "StorageClass"}, o.Kind)
}

func (m *Manifests) describe(o manifest.Object, err error, strict bool) error {
	verb, final := "create", invalid(err)
	if m.Apply {
		verb, final, err = "apply", final || cannotHeal(o, err), errors.New(manifest.Plain(err.Error()))
	}
	if strict && final {
		err = fmt.Errorf("%w: %w", ErrRejected, err)
	}
	return fmt.Errorf("manifest %s: %s %s %s: %w", o.File, verb, o.Kind, o.Name, err)
}

// summarize names every problem, because one broken manifest can leave many sound ones waiting.
// Only with Apply is the text shortened, because it must fit into the status of a pool.
func (m *Manifests) summarize(problems []error) error {
	var rejected error
	var lines []string
	for _, err := range problems {
		if rejected == nil && errors.Is(err, ErrRejected) {
			rejected = err
		} else {
			lines = append(lines, err.Error())
		}
	}
	more := len(lines) - reportedProblems
	switch {
	case rejected != nil && (m.Apply || len(lines) == 0):
		return rejected
	case rejected != nil:
		return fmt.Errorf("%w; %v", rejected, oneLine(lines))
	case m.Apply && more > 0:
		lines = append(lines[:reportedProblems], fmt.Sprintf("and %d more", more))
	}
	return oneLine(lines)
}
