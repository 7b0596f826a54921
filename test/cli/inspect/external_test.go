//go:build integration

package inspect

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
)

// A restored pool has new instances of the old names, beside the old instances' state Secrets.
func TestCheckReportsExternalClustersWithoutAnInstance(t *testing.T) {
	f := newFixture(t)
	f.run(0, "init --pools $NS")
	const external = "type: custom, provisioning: {pipeline: provision-host, deprovisionPipeline: reset-host}, template: {}"
	current := f.instance(f.pool("p", external, ""), external, "")
	saveState := func(uid string) (name string) {
		secret := resources.StateSecret(&v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Namespace: f.ns, Name: "p-0", UID: types.UID(uid)}})
		secret.StringData = map[string]string{"id": "cluster-17"}
		_, err := shared.Kube.CoreV1().Secrets(f.ns).Create(t.Context(), secret, metav1.CreateOptions{})
		f.must(err)
		return secret.Name
	}

	saveState(current)
	const lostUID = "0f6b1c52-6f0e-4a39-9d57-3c1d1a7e5b42"
	// A step's Secret that the garbage collector has not deleted yet holds no state.
	// The finalizer keeps that Secret, because this server's garbage collector deletes it at once.
	f.apply("apiVersion: v1, kind: Secret, metadata: {namespace: $NS, name: of-a-step, labels: {"+guestcluster.InstanceUIDLabel+": "+lostUID+"}, "+
		"finalizers: [example.com/keep], "+
		"ownerReferences: [{"+ours+"kind: ClusterInstance, name: p-0, uid: "+lostUID+"}]}", "")
	f.match(f.report("-n $NS"), "pass +External clusters", "not Secret (of-a-step|.*-state)")

	lost := saveState(lostUID)
	f.match(f.report("-n $NS"), "warn +Secret "+lost+": its instance p-0 .*"+lostUID, "not External clusters|cluster-17")
	if state := f.shell(f.result("-n $NS", "Secret "+lost).Fix, ""); strings.TrimSpace(state) != "id=cluster-17" {
		t.Errorf("the printed command shows %q, want the saved ID", state)
	}
	f.match(f.report("-n $NS"+f.user("view", "$NS")), "note +External clusters: list secrets .*forbidden", "not Secret .*-state")

	// A restore into another namespace, while the first still has its instance.
	f.run(0, "init --pools $CI")
	f.shell("kubectl get secrets -n $NS -o yaml | /bin/sed 's/^    namespace: .*/    namespace: $CI/' | kubectl create -f -", "")
	f.match(f.report("-n $CI"), "warn +Secret "+lost, "not UID "+current)
	f.match(f.report("-n $CI"+f.user("edit", "$CI")), "warn +Secret "+lost+": its instance $NS/p-0 cannot be read", "not is gone")

	f.shell("kubectl delete clusterpool -n $NS p --cascade=orphan; kubectl delete clusterinstance -n $NS p-0", "")
	f.match(f.report("-n $NS"), "(?s)warn +Secret .*-state: .*warn +Secret .*-state: ")
}
