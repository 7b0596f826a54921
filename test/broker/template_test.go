package broker_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

func TestInvalidTemplateHarmsNoSpare(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			crcPool(1)(s)
			s.MaxSize, s.UpdateStrategy = 2, v1alpha1.UpdateRecreate
		})
		spare := w.ready("pool-0")
		setMemory := func(value string) {
			if _, err := w.pools.Patch(t.Context(), poolName, types.MergePatchType, []byte(`{"spec":{"template":{"memory":`+value+`}}}`), metav1.PatchOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		setMemory("16384")
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInvalidTemplate, "write 16384Mi")
		w.lease("first", nil)
		if lease := w.phase("first", v1alpha1.LeaseBound); lease.Status.InstanceRef.UID != spare.UID {
			t.Error("the spare was replaced")
		}
		w.lease("second", nil)
		w.reason("second", v1alpha1.ReasonPoolNotProvisioning, "write 16384Mi", "has 1 of 2 instances")
		setMemory(`"16384Mi"`)
		w.phase("second", v1alpha1.LeaseBound)
	})
}

func TestUndoingAMisspeltPullSecretBringsTheSpareBack(t *testing.T) {
	for _, strategy := range strategies {
		runInMemory(t, string(strategy), func(t *testing.T) {
			w := runningCRC(t, nil)
			w.pool(func(s *v1alpha1.ClusterPoolSpec) {
				crcPool(1)(s)
				s.UpdateStrategy, s.Template.PullSecretRef = strategy, nil
			})
			spare := w.ready("pool-0")
			w.editPool(poolName, `{"spec": {"template": {"pullSecretRef": {"name": "pul-secret"}}}}`)
			w.poolCondition(v1alpha1.ConditionAllInstancesCurrent, v1alpha1.ReasonStaleInstances, "pull secret")
			w.editPool(poolName, `{"spec": {"template": {"pullSecretRef": null}}}`)
			w.poolCondition(v1alpha1.ConditionAllInstancesCurrent, v1alpha1.ReasonAllCurrent)
			w.available(1)
			w.survive(1, spare)
		})
	}
}

// TestUnusableSecret has a full Recreate pool, in which no new instance can report the Secret.
// The names are short, because type hcp limits that of the namespace.
func TestUnusableSecret(t *testing.T) {
	for name, row := range map[string]struct {
		hosted bool
		field  string
		reason v1alpha1.Reason
	}{
		"crc pull secret": {field: "pullSecretRef", reason: v1alpha1.ReasonInvalidPullSecret},
		"crc SSH key":     {field: "bundleSSHKeyRef", reason: v1alpha1.ReasonMissingBundleSSHKey},
		"hcp pull secret": {hosted: true, field: "pullSecretRef", reason: v1alpha1.ReasonInvalidPullSecret},
		"hcp SSH key":     {hosted: true, field: "hcpWorkerSSHKeyRef", reason: v1alpha1.ReasonInvalidSSHKey},
	} {
		runInMemory(t, name, func(t *testing.T) {
			var w crcWorld
			var ofType func(*v1alpha1.ClusterPoolSpec)
			if row.hosted {
				w, ofType = runningHCP(t, nil).crcWorld, hcpPool(1, nil)
			} else {
				w, ofType = runningCRC(t, nil), crcPool(1)
			}
			pool := w.pool(func(s *v1alpha1.ClusterPoolSpec) {
				ofType(s)
				s.UpdateStrategy = v1alpha1.UpdateRecreate
			})
			w.available(1)
			spare := w.slot(0)
			w.editPool(poolName, `{"spec": {"template": {"`+row.field+`": {"name": "misspelt"}}}}`)
			w.poolCondition(v1alpha1.ConditionReady, row.reason, "/misspelt")
			w.lease(job, nil)
			w.reason(job, v1alpha1.ReasonPoolNotProvisioning, "/misspelt")
			w.poolCondition(v1alpha1.ConditionAllInstancesCurrent, v1alpha1.ReasonStaleInstances, "missing or invalid")

			w.changePool(t, func(s *v1alpha1.ClusterPoolSpec) { s.Template = pool.Spec.Template })
			if w.phase(job, v1alpha1.LeaseBound).Status.InstanceRef.UID != spare.UID {
				t.Error("the spare was replaced")
			}
			w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonPoolReady)
		})
	}
}

// The withheld spare counts toward minSize, so the pool creates no instance in its free slot.
func TestUnusableSecretOfAPoolAtItsMinimum(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			crcPool(0)(s)
			s.MinSize, s.MaxSize, s.UpdateStrategy = 1, 2, v1alpha1.UpdateRecreate
		})
		w.available(1)
		w.editPool(poolName, `{"spec": {"template": {"pullSecretRef": {"name": "misspelt"}}}}`)
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInvalidPullSecret, "/misspelt")
		w.lease(job, nil)
		w.reason(job, v1alpha1.ReasonPoolNotProvisioning, "/misspelt")
	})
}

func TestInvalidEgressHarmsNoSpare(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			crcPool(1)(s)
			s.UpdateStrategy = v1alpha1.UpdateRecreate
		})
		spare := w.ready("pool-0")
		patch := []byte(`{"spec":{"template":{"trustedCARef":{"name":"mistyped"}}}}`)
		if _, err := w.pools.Patch(t.Context(), poolName, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
		w.poolCondition(v1alpha1.ConditionReady, v1alpha1.ReasonInvalidTemplate, "mistyped does not exist")
		if live, err := w.instances.Get(t.Context(), spare.Name, metav1.GetOptions{}); err != nil || live.DeletionTimestamp != nil {
			t.Fatalf("the spare was deleted (%v)", err)
		}
		w.lease("job", nil)
		w.phase("job", v1alpha1.LeaseBound)
	})
}

func TestInvalidTemplateStartsNoRun(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, template := runningCRC(t, nil), byHand()
		template.RootVolumeSize = new(resource.MustParse("80"))
		w.instance(template)
		i := w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonInvalidTemplate, "write 80Gi")
		if left := w.children(t.Context(), i.UID); left != "" || !i.IsFailed() {
			t.Errorf("phase %s; %s", i.Status.Phase, left)
		}
	})
}

func TestInvalidGoldenVolumeSizeCanBeCorrected(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		b := newBundleWorld(t, nil)
		b.start()
		b.create(func(s *v1alpha1.CRCBundleSpec) { s.GoldenVolumeSize = new(resource.MustParse("40")) })
		b.phase(v1alpha1.BundlePending, v1alpha1.ReasonInvalidTemplate, "write 40Gi")
		if _, err := b.bundles.Patch(t.Context(), b.name, types.MergePatchType, []byte(`{"spec":{"goldenVolumeSize":"40Gi"}}`), metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
		b.ready()
	})
}

func (w *world) wantIdentityKey(i *v1alpha1.ClusterInstance, key, want string) {
	w.t.Helper()
	secret, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(w.t.Context(), i.IdentitySecretName(), metav1.GetOptions{})
	if err != nil || string(secret.Data[key]) != want {
		w.t.Errorf("the identity's %s is %q, want %q (%v)", key, secret.Data[key], want, err)
	}
}

func TestSavedSecretsOfCRC(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, key := runningCRC(t, nil), bootKey(t)
		w.replaceSecret(guestcluster.DefaultPullSecret, "pull-secret.txt", "\ufeff"+`{"auths": {"quay.io": {"username": "user", "password": "hunter2"}}}`)
		w.replaceSecret(bootKeySecret, corev1.SSHAuthPrivateKey, "\ufeff"+strings.ReplaceAll(key, "\n", "\r\n"))
		w.pool(crcPool(1))
		i := w.ready("pool-0")
		w.wantIdentityKey(i, guestcluster.PullSecretKey, strings.ReplaceAll(goodPullSecret, " ", ""))
		w.wantIdentityKey(i, guestcluster.BootSSHPrivateKeyKey, key)
		if w.available(1).Status.InputsHash == "" {
			t.Error("the pool would not notice a change of these Secrets")
		}
	})
}

func TestSavedSecretsOfHCP(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJtT5hiNnC1W6gGbc8G1bOyOZ8jgvB1q7Cbd4tTfA2oH ci"
		w := runningHCP(t, nil)
		w.secret("nodes", guestcluster.NodeSSHKeyKey, key+"\r\n")
		w.pool(hcpPool(1, func(t *v1alpha1.ClusterTemplate) { t.HCPWorkerSSHKeyRef = &v1alpha1.LocalReference{Name: "nodes"} }))
		w.wantIdentityKey(w.ready("pool-0"), guestcluster.NodeSSHKeyKey, key+"\n")
		pool := w.available(1)
		stored := plan.PoolInputs{Hosted: true, PullSecret: []byte(goodPullSecret), NodeSSHKey: []byte(key + "\r\n")}
		if want, _ := plan.InputsHash(pool, stored); pool.Status.InputsHash != want {
			t.Error("inputsHash is not that of the stored bytes: an upgrade would replace the spares")
		}
	})
}
