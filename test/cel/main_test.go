//go:build integration

package cel_test

import (
	"context"
	"path/filepath"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
)

// writer is a ClusterRole that can write objects, but not their status, as edit can with OLM.
const writer = "writer"

var shared *server.Server

func TestMain(m *testing.M) {
	server.Main(m, server.Options{Tekton: true, ControllerManager: true, Token: true, Prepare: install}, &shared)
}

// install applies the shipped RBAC, the role writer, the policy, and the kinds of KubeVirt, CDI and HyperShift.
func install(ctx context.Context, s *server.Server) error {
	if err := process.Install(ctx, s, nil); err != nil {
		return err
	}
	role := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: writer}, Rules: []rbacv1.PolicyRule{{
		APIGroups: []string{guestcluster.GroupName, infrastructureGroup}, Verbs: []string{"*"},
		Resources: []string{"clusterinstances", "clusterleases", "clusterpools", "hosts", "sshmachines", "sshmachinetemplates"},
	}}}
	if _, err := s.Kube.RbacV1().ClusterRoles().Create(ctx, role, metav1.CreateOptions{}); err != nil {
		return err
	}
	objects, err := server.ReadFile(filepath.Join(server.Root(), "config", "policy", "admission-policy.yaml"))
	if err != nil {
		return err
	}
	for _, object := range objects {
		if err := s.Apply(ctx, object); err != nil {
			return err
		}
	}
	return nil
}
