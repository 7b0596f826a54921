// Package optin prepares namespaces for pools and for CI. It merges into
// existing objects, so it can be repeated and keeps what others added.
package optin

import (
	"context"
	"errors"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/retry"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Installer applies requests to a cluster.
type Installer struct {
	REST    rest.Interface
	Dynamic dynamic.Interface
}

// Request names the namespaces to prepare. Either may be empty.
type Request struct {
	Pools, CI string
	// Types and Pipelines are those to allow in Pools.
	Types     []v1alpha1.ClusterType
	Pipelines []string
	// Allow lists the pools that must accept leases from CI.
	Allow  []types.NamespacedName
	DryRun bool
	// TasksOnly leaves out everything in CI but the Tasks.
	TasksOnly bool
}

// Action is what happened to an object. It is empty in a dry run, except for Unread.
type Action string

// The first three are kubectl apply's words.
const (
	Created    Action = "created"
	Configured Action = "configured"
	Unchanged  Action = "unchanged"
	// Unread means that a dry run could not merge with the live object.
	Unread Action = "unread"
)

// Result is an object in a form that kubectl can apply.
type Result struct {
	Object *unstructured.Unstructured
	Action Action
}

// Run applies all that it can, and returns the errors of the rest.
func (in Installer) Run(ctx context.Context, request Request) (results []Result, err error) {
	if err := kubeapi.Installed(ctx, in.REST); err != nil {
		return nil, err
	}
	changes, failures := in.changes(ctx, request)
	raced := func(err error) bool { return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) }
	for _, c := range changes {
		err := retry.OnError(retry.DefaultBackoff, raced, func() error {
			result, err := in.apply(ctx, c, request.DryRun)
			if err == nil {
				removeServerFields(result.Object)
				results = append(results, result)
			}
			return err
		})
		if apierrors.IsForbidden(err) {
			err = fmt.Errorf("%s; %s", printable.Shorten(err.Error(), 300), forbiddenAdvice(err))
		}
		if err != nil {
			failures = errors.Join(failures, errors.New(printable.Line(c.kind+" "+path.Join(c.namespace, c.name)+": "+err.Error())))
		}
	}
	return results, failures
}

// forbiddenAdvice recognizes OpenShift's RoleBindingRestrictions, which also apply to a cluster administrator.
func forbiddenAdvice(err error) string {
	if strings.Contains(err.Error(), "are not allowed in project") {
		return "add a RoleBindingRestriction that allows this subject to the namespace, and run init again"
	}
	return "ask a cluster administrator to run this command"
}

func (in Installer) changes(ctx context.Context, request Request) (changes []change, err error) {
	if request.TasksOnly {
		return in.taskChanges(ctx, request.CI)
	}
	if request.Pools != "" {
		if changes, err = in.stepRoleChanges(ctx, request); err != nil {
			return nil, err
		}
		changes = append(poolChanges(request.Pools, slices.Contains(request.Types, v1alpha1.TypePod)), changes...)
		// The controller looks at a namespace's pools when its labels change, but does not watch RoleBindings.
		if _, err := kubeapi.Get[metav1.TypeMeta](ctx, in.REST, kubeapi.Namespaces, "", request.Pools); err == nil && !request.DryRun {
			changes = append(changes[1:], changes[0])
		}
	}
	if request.CI == "" {
		return changes, nil
	}
	if request.CI != request.Pools {
		changes = append(changes, change{kubeapi.Namespaces, "Namespace", "", request.CI, keep})
	}
	changes = append(changes, ciChanges(request.CI)...)
	if request.CI == request.Pools { // ci-kubeconfig refuses such a namespace, and check warns of its account there.
		changes = slices.DeleteFunc(changes, func(c change) bool { return c.name == ExternalAccount })
	}
	for _, pool := range request.Allow {
		changes = append(changes, in.allowPool(ctx, pool, request.CI))
	}
	tasks, err := in.taskChanges(ctx, request.CI)
	return append(changes, tasks...), err
}

func (in Installer) taskChanges(ctx context.Context, namespace string) (changes []change, err error) {
	err = kubeapi.Served(ctx, in.REST, kubeapi.Tasks)
	if err != nil {
		return nil, fmt.Errorf("%w; install Tekton Pipelines and run init again", err)
	}
	catalog, err := ReadCatalog(ctx, in.REST)
	// If these cannot be read, check reports the Tasks that do not fit.
	limits, _ := LimitRanges(ctx, in.REST, namespace)
	quotas, _ := kubeapi.List[corev1.ResourceQuota](ctx, in.REST, kubeapi.Quotas, namespace, "")
	for _, task := range catalog.Tasks {
		err = errors.Join(err, fitTask(task, limits, requiresCPU(quotas.Items, limits)))
		changes = append(changes, installTask(namespace, task))
	}
	return changes, err
}

func (in Installer) apply(ctx context.Context, c change, dryRun bool) (Result, error) {
	var result Result
	client := in.Dynamic.Resource(c.resource).Namespace(c.namespace)
	live, err := client.Get(ctx, c.name, metav1.GetOptions{})
	switch {
	case dryRun && apierrors.IsForbidden(err):
		live, result.Action = c.empty(), Unread
	case apierrors.IsNotFound(err):
		live = c.empty()
		if c.resource == kubeapi.ServiceAccounts {
			// uninstall.sh deletes only the accounts that init created.
			live.SetLabels(map[string]string{partOfLabel: "guestcluster"})
		}
	case err != nil:
		return result, err
	case live.GetDeletionTimestamp() != nil:
		return result, errors.New("it is being deleted; run init again afterwards")
	}
	result.Object = live.DeepCopy()
	if err := c.edit(result.Object); err != nil || dryRun {
		return result, err
	}
	if live.GetUID() == "" {
		_, err := client.Create(ctx, result.Object, metav1.CreateOptions{})
		return Result{result.Object, Created}, err
	}
	result.Action = Unchanged
	if reflect.DeepEqual(result.Object, live) {
		return result, nil
	}
	// Tekton adds defaults, so only the server knows whether a Task differs.
	updated, err := client.Update(ctx, result.Object, metav1.UpdateOptions{})
	if err == nil && !sameContent(updated, live) {
		result.Action = Configured
	}
	return result, err
}

func sameContent(a, b *unstructured.Unstructured) bool {
	removeServerFields(a)
	removeServerFields(b)
	return reflect.DeepEqual(a, b)
}

func (c change) empty() *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(c.resource.GroupVersion().WithKind(c.kind))
	object.SetNamespace(c.namespace)
	object.SetName(c.name)
	return object
}

func removeServerFields(object *unstructured.Unstructured) {
	for _, field := range []string{"uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"} {
		unstructured.RemoveNestedField(object.Object, "metadata", field)
	}
	unstructured.RemoveNestedField(object.Object, "metadata", "annotations", corev1.LastAppliedConfigAnnotation)
	unstructured.RemoveNestedField(object.Object, "status")
}
