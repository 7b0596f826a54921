//go:build integration && linux

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"knative.dev/pkg/injection"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/binding"
	"opdev.io/guestcluster/pkg/reconciler/instance"
	"opdev.io/guestcluster/pkg/reconciler/lease"
	"opdev.io/guestcluster/pkg/reconciler/pool"
	"opdev.io/guestcluster/test/internal/broker"
)

// This test is not parallel, because its controllers see all namespaces.
func TestASpareWithAnEditedKubeconfigIsReplaced(t *testing.T) {
	owner, lessee := newWorld(t), newWorld(t)
	broker.StartProvisioner(t, shared, owner.guests, owner.namespace, func(string, string) broker.Act { return broker.Act{} })
	broker.StartSet(t, shared.Config, broker.SetOptions{Guests: owner.guests,
		Controllers: []injection.ControllerConstructor{pool.NewController, instance.NewController, lease.NewController, binding.NewController}})
	_, err := owner.pools().Create(t.Context(), &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: "p"}, Spec: v1alpha1.ClusterPoolSpec{
		Type: v1alpha1.TypeCustom, MaxSize: 1, WarmSpares: 1, MaxConcurrent: 1,
		AllowedNamespaces: &v1alpha1.NamespaceSelector{}, Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline},
	}}, metav1.CreateOptions{})
	owner.must(err)
	spare := broker.Await(t, shared.Guest.GuestclusterV1alpha1().ClusterInstances(owner.namespace), "p-0", func(i *v1alpha1.ClusterInstance, found bool) string {
		return unless(found && i.IsReady(), "the spare is not Ready")
	})
	owner.editor()(spare.KubeconfigSecretName(), func(c *clientcmdapi.Config) {
		c.AuthInfos["second"] = touch(filepath.Join(lessee.dir, "marker"))
		c.Contexts["second"] = &clientcmdapi.Context{Cluster: c.Contexts[c.CurrentContext].Cluster, AuthInfo: "second"}
	})

	lessee.run("acquire --name dev --file dev --pool "+owner.namespace+"/p", 0)
	if lessee.lease("dev").Status.InstanceRef.UID == spare.UID || strings.Contains(lessee.read("dev"), "exec:") {
		t.Fatal("the lease got the edited spare")
	}
	events, err := shared.Kube.CoreV1().Events(owner.namespace).List(t.Context(), metav1.ListOptions{FieldSelector: "reason=" + string(v1alpha1.ReasonHandoffInvalid)})
	owner.must(err)
	if len(events.Items) == 0 || !strings.Contains(events.Items[0].Message, "runs a command: exec") {
		t.Errorf("no Event names the cause: %v", events.Items)
	}
}
