//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const testDataPool = "test-data-pool"

// awaitTestData applies examples/setup/test-data.yaml, and waits until the status or message of the instance's condition
// contains text. edits are pairs of an old and a new string to replace in the file.
func awaitTestData(t *testing.T, condition, text string, edits ...string) (i *v1alpha1.ClusterInstance) {
	t.Helper()
	t.Cleanup(func() { removePool(t, poolNamespace, testDataPool) })
	noError(t, rig.ApplyText(t.Context(), "", strings.NewReplacer(edits...).Replace(example(t, "setup/test-data.yaml", ""))))
	noError(t, rigtest.Wait(t.Context(), text, 4*time.Minute, func(ctx context.Context) (_ bool, _ string, err error) {
		i, err = rig.Guest.GuestclusterV1alpha1().ClusterInstances(poolNamespace).Get(ctx, testDataPool+"-0", metav1.GetOptions{})
		c := meta.FindStatusCondition(i.Status.Conditions, condition)
		return c != nil && strings.Contains(fmt.Sprint(c.Status, " ", c.Message), text), fmt.Sprint(i.Status.Conditions), err
	}))
	return i
}

func awaitClaims(t *testing.T, i *v1alpha1.ClusterInstance, want int) {
	t.Helper()
	noError(t, rigtest.Wait(t.Context(), fmt.Sprint(want, " claims"), 2*time.Minute, func(ctx context.Context) (bool, string, error) {
		claims, err := rig.Kube.CoreV1().PersistentVolumeClaims(i.Namespace).List(ctx,
			metav1.ListOptions{LabelSelector: "guestcluster.opdev.io/instance-uid=" + string(i.UID)})
		return err == nil && len(claims.Items) == want, fmt.Sprint(claims), err
	}))
}

// writerOfTestData returns the UID that wrote to the PVC, which the setup saves in a ConfigMap of the new cluster.
func writerOfTestData(t *testing.T, i *v1alpha1.ClusterInstance) string {
	t.Helper()
	secret, err := rig.Kube.CoreV1().Secrets(i.Namespace).Get(t.Context(), i.KubeconfigSecretName(), metav1.GetOptions{})
	noError(t, err)
	user, err := rig.Exec(t.Context(), string(secret.Data["kubeconfig"]),
		"kubectl", "--kubeconfig=/dev/stdin", "get", "configmap", "test-data", "--namespace=default", "--output=jsonpath={.data.writer}")
	noError(t, err)
	return user
}

func TestSetupTasksShareAClaim(t *testing.T) {
	t.Run("the example, with Tekton's default", func(t *testing.T) {
		rig.Coschedule(t, "workspaces")
		i := awaitTestData(t, v1alpha1.ConditionReady, "True")
		if user := writerOfTestData(t, i); len(user) != len("1000000000") {
			t.Errorf("user %q has written the claim, want one that OpenShift assigns", user)
		}
		awaitClaims(t, i, 0)
	})
	t.Run("a fixed user, as git-clone has", func(t *testing.T) {
		binding := []string{"rolebinding", "setup-nonroot", "--namespace=" + poolNamespace}
		_, err := rig.Exec(t.Context(), "", append([]string{"kubectl", "create",
			"--clusterrole=system:openshift:scc:nonroot-v2", "--group=system:serviceaccounts:" + poolNamespace}, binding...)...)
		noError(t, err)
		t.Cleanup(func() {
			_, err := rig.Exec(context.Background(), "", append([]string{"kubectl", "delete"}, binding...)...)
			noError(t, err)
		})
		i := awaitTestData(t, v1alpha1.ConditionReady, "True", "runAsNonRoot: true", "runAsUser: 65532")
		if user := writerOfTestData(t, i); user != "65532" {
			t.Errorf("user %q has written the claim", user)
		}
	})
	for _, mode := range []string{"workspaces", "pipelineruns"} {
		t.Run("the instance is deleted during the run, with "+mode, func(t *testing.T) {
			rig.Coschedule(t, mode)
			i := awaitTestData(t, v1alpha1.ConditionSetupSucceeded, "is running", "        mkdir ", "        sleep 600; mkdir ")
			awaitClaims(t, i, 1)
			removePool(t, poolNamespace, testDataPool)
			awaitClaims(t, i, 0)
		})
	}
	t.Run("a quota refuses the claim", func(t *testing.T) {
		const quota = "{apiVersion: v1, kind: ResourceQuota, metadata: {name: no-claims}, spec: {hard: {persistentvolumeclaims: 0}}}"
		noError(t, rig.ApplyText(t.Context(), poolNamespace, quota))
		t.Cleanup(func() {
			noError(t, rig.Kube.CoreV1().ResourceQuotas(poolNamespace).Delete(context.Background(), "no-claims", metav1.DeleteOptions{}))
		})
		awaitTestData(t, v1alpha1.ConditionSetupSucceeded, "exceeded quota: no-claims")
	})
	t.Run("the claim does not bind", func(t *testing.T) {
		rig.Coschedule(t, "workspaces")
		awaitTestData(t, v1alpha1.ConditionSetupSucceeded, `is not bound: storageclass.storage.k8s.io "missing" not found`,
			"accessModes:", "storageClassName: missing\n            accessModes:")
	})
}
