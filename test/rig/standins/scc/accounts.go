package scc

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	listers "k8s.io/client-go/listers/core/v1"

	"opdev.io/guestcluster/test/rig/standins/loop"
)

const (
	pipelineAccount = "pipeline"
	// accountDelay lets a manifest that declares the ServiceAccount create it without a conflict.
	accountDelay = 3 * time.Second
)

// Accounts gives each namespace the ServiceAccount pipeline, which may use pipelines-scc
// (tektoncd/operator, pkg/reconciler/openshift/tektonconfig/rbac.go, processRBAC).
// It omits the operator's optional binding to edit, which would hide missing permissions.
// It also annotates the namespace with its range of groups.
type Accounts struct {
	Changes    *loop.Changes
	client     kubernetes.Interface
	namespaces listers.NamespaceLister
	done       map[types.UID]bool
}

// NewAccounts registers with the factory, which the caller starts.
func NewAccounts(client kubernetes.Interface, watch informers.SharedInformerFactory) *Accounts {
	namespaces := watch.Core().V1().Namespaces()
	a := &Accounts{Changes: loop.NewChanges(), client: client, namespaces: namespaces.Lister(), done: map[types.UID]bool{}}
	_, _ = namespaces.Informer().AddEventHandler(a.Changes) // fails only after a stop
	return a
}

// Reconcile handles the new namespaces.
func (a *Accounts) Reconcile(ctx context.Context) error {
	namespaces, err := a.namespaces.List(labels.Everything())
	for _, ns := range namespaces {
		// tektoncd/operator, pkg/reconciler/common/common.go, NamespaceIgnorePattern.
		ignored := strings.HasPrefix(ns.Name, "kube-") || strings.HasPrefix(ns.Name, "openshift-")
		if !ignored && ns.DeletionTimestamp == nil && !a.done[ns.UID] {
			err = errors.Join(err, a.create(ctx, ns))
		}
	}
	return err
}

func (a *Accounts) create(ctx context.Context, ns *corev1.Namespace) error {
	// This simulates allocate in openshift/cluster-policy-controller,
	// pkg/security/controller/namespace_scc_allocation_controller.go.
	groups := fmt.Appendf(nil, `{"metadata":{"annotations":{"openshift.io/sa.scc.supplemental-groups":"%d/%d"}}}`, firstID(ns.Name), rangeSize)
	if _, err := a.client.CoreV1().Namespaces().Patch(ctx, ns.Name, types.MergePatchType, groups, metav1.PatchOptions{}); loop.Outdated(err) != nil {
		return err
	}
	_, err := a.client.RbacV1().RoleBindings(ns.Name).Create(ctx, &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "pipelines-scc-rolebinding"},
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: "pipelines-scc-clusterrole"},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: pipelineAccount, Namespace: ns.Name}},
	}, metav1.CreateOptions{})
	if loop.Outdated(err) != nil {
		return err
	}
	if wait := accountDelay - time.Since(ns.CreationTimestamp.Time); wait > 0 {
		a.Changes.NotifyAfter(wait)
		return nil
	}
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: pipelineAccount}}
	if _, err := a.client.CoreV1().ServiceAccounts(ns.Name).Create(ctx, account, metav1.CreateOptions{}); loop.Outdated(err) != nil {
		return err
	}
	a.done[ns.UID] = true
	return nil
}
