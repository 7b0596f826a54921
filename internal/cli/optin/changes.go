package optin

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/citoken"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// Names that config/ and the examples use.
const (
	// Controller is the controller's Deployment and ServiceAccount.
	Controller = "guestcluster-controller"
	// PipelineAccount runs PipelineRuns.
	PipelineAccount = "pipeline"
	// LesseeRole permits leasing.
	LesseeRole = "guestcluster-lessee"
	// ExternalAccount is for CI outside the management cluster.
	ExternalAccount = citoken.Account

	partOfLabel = "app.kubernetes.io/part-of"
)

// change edits a live object, or an empty one without a UID if there is none.
type change struct {
	resource              schema.GroupVersionResource
	kind, namespace, name string
	edit                  func(*unstructured.Unstructured) error
}

func keep(*unstructured.Unstructured) error { return nil }

// poolChanges begin with the namespace.
func poolChanges(namespace string, podNodes bool) []change {
	changes := []change{
		{kubeapi.Namespaces, "Namespace", "", namespace, func(object *unstructured.Unstructured) error {
			object.SetLabels(labels.Merge(object.GetLabels(), labels.Set{guestcluster.EnabledLabel: "true"}))
			if podNodes {
				enablePodNodes(object)
			}
			return nil
		}},
		bind(namespace, "guestcluster-namespace", guestcluster.SystemNamespace, Controller),
	}
	if podNodes {
		changes = append(changes, podNodeChanges(namespace)...)
	}
	return changes
}

// ciChanges lets only the external account read Secrets: a Task mounts its kubeconfig.
func ciChanges(namespace string) []change {
	return []change{
		{kubeapi.ServiceAccounts, "ServiceAccount", namespace, PipelineAccount, keep},
		{kubeapi.ServiceAccounts, "ServiceAccount", namespace, ExternalAccount, keep},
		bind(namespace, "guestcluster-lease-namespace", guestcluster.SystemNamespace, Controller),
		bind(namespace, LesseeRole, namespace, PipelineAccount, ExternalAccount),
		bind(namespace, "guestcluster-lessee-kubeconfig", namespace, ExternalAccount),
	}
}

// OwnRunAccounts returns the ServiceAccounts that a binding of LesseeRole names in place of PipelineAccount.
// The account for external CI runs no PipelineRuns.
func OwnRunAccounts(binding *rbacv1.RoleBinding) (accounts []string) {
	for _, subject := range binding.Subjects {
		local := subject.Kind == rbacv1.ServiceAccountKind && cmp.Or(subject.Namespace, binding.Namespace) == binding.Namespace
		if local && subject.Name != ExternalAccount {
			accounts = append(accounts, subject.Name)
		}
	}
	if slices.Contains(accounts, PipelineAccount) {
		return nil
	}
	return accounts
}

// bind adds ServiceAccounts to the RoleBinding that has the ClusterRole's name.
func bind(namespace, role, accountNamespace string, accounts ...string) change {
	return change{kubeapi.RoleBindings, "RoleBinding", namespace, role, func(object *unstructured.Unstructured) error {
		var binding rbacv1.RoleBinding
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &binding); err != nil {
			return err
		}
		want := rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role}
		if binding.UID != "" && binding.RoleRef != want {
			return fmt.Errorf("it binds %s %s, and roleRef is immutable; recreate it under another name and run init again", binding.RoleRef.Kind, binding.RoleRef.Name)
		}
		binding.RoleRef = want
		for _, account := range accounts {
			subject := rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: accountNamespace, Name: account}
			if !slices.Contains(binding.Subjects, subject) {
				binding.Subjects = append(binding.Subjects, subject)
			}
		}
		edited, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&binding)
		object.Object["roleRef"], object.Object["subjects"] = edited["roleRef"], edited["subjects"]
		return err
	}}
}

func installTask(namespace string, task *unstructured.Unstructured) change {
	return change{kubeapi.Tasks, "Task", namespace, task.GetName(), func(object *unstructured.Unstructured) error {
		if object.GetUID() != "" && object.GetLabels()[partOfLabel] != task.GetLabels()[partOfLabel] {
			return errors.New("a Task of this name exists and is not Guestcluster's; rename or delete it and run init again")
		}
		object.SetLabels(labels.Merge(object.GetLabels(), task.GetLabels()))
		object.SetAnnotations(labels.Merge(object.GetAnnotations(), task.GetAnnotations()))
		object.Object["spec"] = task.Object["spec"]
		return nil
	}}
}
