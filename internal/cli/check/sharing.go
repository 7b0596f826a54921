package check

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/poolstate"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// allowedNamespaces notes a pool that may admit more teams than its owner expects.
// It skips the namespaces that the user may not read, as the admin of one namespace usually may not.
func (c *checker) allowedNamespaces(ctx context.Context, pool *v1alpha1.ClusterPool) {
	name, fix := "Allowed namespaces of "+pool.Name, "kubectl edit clusterpool "+pool.Name+" -n "+c.Namespace
	open := poolstate.OpenToAll(pool)
	if open != "" {
		c.add(Note, name, open+"; to allow only its own namespace, remove the whole field", fix)
	}
	for _, allowed := range allowedNames(pool.Spec.AllowedNamespaces) {
		if apierrors.IsNotFound(c.exists(ctx, kubeapi.Namespaces, "", string(allowed))) {
			c.add(Note, name, "namespace "+string(allowed)+" does not exist, and whoever creates it can use the pool", fix)
		}
	}
}

// allowedNames returns the namespaces that a selector allows by name. The selector may be nil.
func allowedNames(s *v1alpha1.NamespaceSelector) (names []v1alpha1.LabelValue) {
	if s == nil {
		return nil
	}
	name, found := s.MatchLabels[corev1.LabelMetadataName]
	if found {
		names = append(names, name)
	}
	for _, e := range s.MatchExpressions {
		if e.Key == corev1.LabelMetadataName && e.Operator == metav1.LabelSelectorOpIn {
			names = append(names, e.Values...)
		}
	}
	return names
}
