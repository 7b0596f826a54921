package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/sshcreds"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

// retryInterval applies to obstacles whose end no watch reports.
const retryInterval = 5 * time.Second

// asProblem returns the condition for an error that an administrator must resolve; nil for any other.
func asProblem(err error, current []metav1.Condition) *v1alpha1.HostProblem {
	if problem, ok := errors.AsType[*v1alpha1.HostProblem](err); ok {
		return problem
	}
	if waiting, ok := errors.AsType[*provider.WaitError](err); ok {
		return &v1alpha1.HostProblem{Reason: waiting.Reason, Message: waiting.Message}
	}
	if foreign, ok := errors.AsType[*provider.ForeignError](err); ok {
		return asProblem(foreignObject(foreign.Kind, foreign.Name), current)
	}
	reason := catalog.Reason(err)
	if denial.Is(err) {
		reason = v1alpha1.ReasonRequestRefused
	}
	if reason == "" {
		return nil
	}
	return &v1alpha1.HostProblem{Reason: reason, Message: denial.Message(err, current)}
}

func foreignObject(kind, name string) error {
	return &v1alpha1.HostProblem{Reason: v1alpha1.ReasonForeignObject, Message: fmt.Sprintf("%s %s already exists and has another owner: delete it", kind, name)}
}

func (r *dependencies) terminating(namespace string) bool {
	ns, err := r.namespaces.Get(namespace)
	return err == nil && ns.DeletionTimestamp != nil
}

// authorize returns a problem unless the namespace has opted in.
func (r *dependencies) authorize(ctx context.Context, namespace string) error {
	ns, err := r.namespaces.Get(namespace)
	if err != nil {
		return fmt.Errorf("read namespace: %w", err)
	}
	if optIn := plan.NamespaceOptedIn(ns); !optIn.OK {
		return &v1alpha1.HostProblem{Reason: optIn.Reason, Message: optIn.Message}
	}
	command, ok, err := r.access.Instances(ctx, namespace, "")
	if err != nil || ok {
		return err
	}
	return &v1alpha1.HostProblem{Reason: v1alpha1.ReasonAccessMissing, Message: plan.AccessMissing(namespace, command)}
}

// credentialsProblem parses a target's Secrets, so that no run starts with unusable ones.
func (r *dependencies) credentialsProblem(ctx context.Context, namespace string, target hostjob.Target) (*v1alpha1.HostProblem, error) {
	for _, name := range hostjob.Secrets(target) {
		secret, err := index.FindSecret(ctx, r.kube, namespace, name)
		if err != nil {
			return nil, err
		}
		if _, problem := sshcreds.Parse(name, cmp.Or(secret, &corev1.Secret{}).Data); problem != nil {
			return problem, nil
		}
	}
	return nil, nil
}
