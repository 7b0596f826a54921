package process

import (
	"context"
	"path/filepath"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/standins/crds"
)

// Account is the controller's ServiceAccount.
const Account = "guestcluster-controller"

// Install gives the controller its namespaces, its rights and its
// configuration as config/ has them, and the cluster the kinds of KubeVirt.
// Election replaces the settings of the leader election; nil keeps them.
func Install(ctx context.Context, s *server.Server, election map[string]any) error {
	if err := broker.Install(ctx, s); err != nil {
		return err
	}
	var all []*unstructured.Unstructured
	for _, pattern := range []string{"1*.yaml", "20*.yaml", "400*.yaml"} {
		files, err := filepath.Glob(filepath.Join(s.Tree, "config", pattern))
		if err != nil {
			return err
		}
		for _, file := range files {
			objects, err := server.ReadFile(file)
			if err != nil {
				return err
			}
			all = append(all, objects...)
		}
	}
	virtual, err := VirtualKinds()
	if err != nil {
		return err
	}
	for _, object := range append(all, virtual...) {
		if election != nil && object.GetName() == "config-leader-election" {
			object.Object["data"] = election
		}
		if err := s.Apply(ctx, object); err != nil {
			return err
		}
	}
	return nil
}

// VirtualKinds are the kinds of KubeVirt and CDI.
func VirtualKinds() ([]*unstructured.Unstructured, error) {
	texts, err := crds.Manifests()
	if err != nil {
		return nil, err
	}
	var kinds []*unstructured.Unstructured
	for _, text := range texts {
		kind, err := server.Parse(string(text))
		if err != nil {
			return nil, err
		}
		kinds = append(kinds, kind)
	}
	return kinds, nil
}

// ConfigOf is the controller's access to a server: what its ServiceAccount may do.
func ConfigOf(s *server.Server) (*rest.Config, error) {
	user := "system:serviceaccount:" + guestcluster.SystemNamespace + ":" + Account
	return s.ConfigFor(user, "system:serviceaccounts", "system:authenticated")
}

// Allow lets the controller make instances in a namespace, as an admin does.
func Allow(ctx context.Context, s *server.Server, namespace string) error {
	binding := &rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Name: access.InstancesRole},
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: access.InstancesRole},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: Account, Namespace: guestcluster.SystemNamespace}}}
	_, err := s.Kube.RbacV1().RoleBindings(namespace).Create(ctx, binding, metav1.CreateOptions{})
	return err
}
