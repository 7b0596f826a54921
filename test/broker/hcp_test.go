package broker_test

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

var routeGVR = schema.GroupVersionResource{Group: "route.openshift.io", Version: "v1", Resource: "routes"}

// hcpWorld is a world with HyperShift, in which hosted clusters can be made.
type hcpWorld struct {
	crcWorld
	shift *broker.HyperShift
}

func newHCPWorld(t testing.TB, acts script) hcpWorld {
	t.Helper()
	w := hcpWorld{crcWorld: crcWorld{newWorld(t, acts)}}
	w.shift = broker.StartHyperShift(t, w.server, w.guests, w.namespace)
	w.secret(guestcluster.DefaultPullSecret, guestcluster.DockerConfigKey, goodPullSecret)
	return w
}

func runningHCP(t testing.TB, acts script) hcpWorld {
	t.Helper()
	w := newHCPWorld(t, acts)
	w.start()
	t.Cleanup(w.world.giveBack)
	return w
}

func hcpPool(spares int32, change func(*v1alpha1.ClusterTemplate)) func(*v1alpha1.ClusterPoolSpec) {
	return func(s *v1alpha1.ClusterPoolSpec) {
		s.Type, s.MaxSize, s.WarmSpares = v1alpha1.TypeHCP, 1, spares
		s.Template = v1alpha1.ClusterTemplate{ReleaseImage: "quay.io/openshift-release-dev/ocp-release:4.20.5-multi"}
		s.Provisioning = &v1alpha1.Provisioning{RetryLimit: 1}
		if change != nil {
			change(&s.Template)
		}
	}
}

// condition writes one of HyperShift's conditions.
func (w hcpWorld) condition(gvr schema.GroupVersionResource, name, kind, status, message string) {
	w.t.Helper()
	object := w.get(gvr, name)
	condition := map[string]any{"type": kind, "status": status, "reason": "Test", "message": message, "lastTransitionTime": "2026-12-17T00:00:00Z"}
	if err := unstructured.SetNestedSlice(object.Object, []any{condition}, "status", "conditions"); err != nil {
		w.t.Fatal(err)
	}
	if _, err := w.server.Dynamic.Resource(gvr).Namespace(w.namespace).UpdateStatus(w.t.Context(), object, metav1.UpdateOptions{}); err != nil {
		w.t.Fatal(err)
	}
}

// TestHostedCluster leases one and gives it back: the Route stands beside the
// control plane, the user's Secrets are left alone, and the copy of the pull
// secret stays until HyperShift is done.
func TestHostedCluster(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHCP(t, nil)
		w.pool(hcpPool(1, nil))
		w.available(1)
		i := w.slot(0)
		if h := i.Status.HyperShift; h.HostedClusterName != i.HostedClusterName() || h.HostedClusterUID == "" {
			t.Errorf("status.hyperShift is %+v", h)
		}
		route, err := w.server.Dynamic.Resource(routeGVR).Namespace(i.ControlPlaneNamespace()).Get(t.Context(), i.DerivedName(), metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if host, _, _ := unstructured.NestedString(route.Object, "spec", "host"); "https://"+host != i.Status.APIEndpoint {
			t.Errorf("the Route is for %s", host)
		}
		serving, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), i.ServingSecretName(), metav1.GetOptions{})
		if err != nil || serving.Type != corev1.SecretTypeTLS || len(serving.Data[corev1.TLSPrivateKeyKey]) == 0 {
			t.Errorf("serving Secret: %v", err)
		}
		w.lease(job, nil)
		w.bound(job)
		w.shift.Hang(true)
		w.release(job)
		w.eventually("the deletion to say what it waits for", func(ctx context.Context) string {
			live, err := w.instances.Get(ctx, i.Name, metav1.GetOptions{})
			if err != nil {
				return err.Error()
			}
			for _, c := range live.Status.Conditions {
				if c.Type == v1alpha1.ConditionDeleting && strings.Contains(c.Message, "HostedCluster "+i.HostedClusterName()+" (kept by finalizer hypershift.openshift.io/finalizer)") {
					return ""
				}
			}
			return readyText(live)
		})
		if _, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), i.IdentitySecretName(), metav1.GetOptions{}); err != nil {
			t.Errorf("the copy of the pull secret: %v", err)
		}
		w.shift.Hang(false)
		w.destroyed(i)
		if _, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), guestcluster.DefaultPullSecret, metav1.GetOptions{}); err != nil {
			t.Errorf("the user's pull secret: %v", err)
		}
		if _, err := w.server.Kube.CoreV1().Namespaces().Get(t.Context(), i.ControlPlaneNamespace(), metav1.GetOptions{}); !apierrors.IsNotFound(err) {
			t.Errorf("the control plane's namespace: %v", err)
		}
	})
}

// TestHostedClusterAils: what is no longer well is not handed out, and is well
// again when HyperShift says so.
func TestHostedClusterAils(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHCP(t, nil)
		w.pool(hcpPool(1, nil))
		w.available(1)
		name := w.slot(0).HostedClusterName()
		w.condition(broker.NodePoolGVR, name, "AllNodesHealthy", "False", "1 of 1 nodes is not ready")
		w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonNodesNotReady, "1 of 1 nodes")
		w.available(0)
		w.condition(broker.NodePoolGVR, name, "AllNodesHealthy", "True", "")
		w.available(1)
		w.condition(broker.HostedGVR, name, "Available", "False", "etcd has no quorum")
		w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonControlPlaneUnavailable, "etcd has no quorum")
		w.condition(broker.HostedGVR, name, "Available", "True", "")
		w.available(1)
	})
}

// TestLostHostedClusters are deleted by hand: a lease is told, a spare replaced.
func TestLostHostedClusters(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHCP(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { hcpPool(1, nil)(s); s.Provisioning.RetryLimit = 3 })
		w.available(1)
		spare := w.slot(0)
		w.remove(broker.HostedGVR, spare.HostedClusterName())
		w.destroyed(spare)
		w.available(1)
		w.lease(job, nil)
		w.bound(job)
		leased := w.slot(0)
		w.remove(broker.NodePoolGVR, leased.HostedClusterName())
		w.reason(job, v1alpha1.ReasonInstanceLost, "its cluster is lost")
		w.destroyed(leased)
	})
}

// TestHostedInputs fails instances before anything exists. The rows' names are
// short because the namespaces' must be.
func TestHostedInputs(t *testing.T) {
	t.Parallel()
	ref := func(name string) *v1alpha1.LocalReference { return &v1alpha1.LocalReference{Name: name} }
	for _, row := range []struct {
		name   string
		change func(*v1alpha1.ClusterTemplate)
		reason v1alpha1.Reason
		text   string
	}{
		{"no pull secret", func(t *v1alpha1.ClusterTemplate) { t.PullSecretRef = ref("none") }, v1alpha1.ReasonInvalidPullSecret, "/none"},
		{"no key", func(t *v1alpha1.ClusterTemplate) { t.HCPWorkerSSHKeyRef = ref("none") }, v1alpha1.ReasonInvalidSSHKey, "/none does not exist"},
		{"private key", func(t *v1alpha1.ClusterTemplate) { t.HCPWorkerSSHKeyRef = ref(bootKeySecret) }, v1alpha1.ReasonInvalidSSHKey, "has no SSH public key under key id_rsa.pub"},
		{"no mirrors", func(t *v1alpha1.ClusterTemplate) { t.IDMSRef = ref("none") }, v1alpha1.ReasonInvalidMirrors, "neither an ImageDigestMirrorSet nor"},
	} {
		runInMemory(t, row.name, func(t *testing.T) {
			w := runningHCP(t, nil)
			w.secret(bootKeySecret, guestcluster.NodeSSHKeyKey, bootKey(t))
			w.pool(hcpPool(1, row.change))
			i := w.instanceCondition("pool-0", v1alpha1.ConditionReady, row.reason, row.text)
			if i.Status.Phase != v1alpha1.InstanceFailed || i.Status.Run != nil {
				t.Errorf("phase %s, run %v", i.Status.Phase, i.Status.Run)
			}
			if left := w.children(t.Context(), i.UID); left != "" {
				t.Error(left)
			}
		})
	}
}

// TestHostedClustersNeedANamespaceWithAShortName: that of this test, which is
// called after it, is too long, and the pool says so before it makes anything.
func TestHostedClustersNeedANamespaceWithAShortName(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHCP(t, nil)
		w.pool(hcpPool(1, nil))
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonNamespaceNameTooLong, "at most 37")
	})
}

// TestMirrorsOfHostedClusters merges a set and a policy of one name, after the template's imageMirrors.
func TestMirrorsOfHostedClusters(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHCP(t, nil)
		name := w.server.Name("mirrors")
		for _, o := range []struct {
			gvr               schema.GroupVersionResource
			kind, list, entry string
		}{
			{schema.GroupVersionResource{Group: "config.openshift.io", Version: "v1", Resource: "imagedigestmirrorsets"}, "ImageDigestMirrorSet", "imageDigestMirrors", "quay.io/a"},
			{schema.GroupVersionResource{Group: "operator.openshift.io", Version: "v1alpha1", Resource: "imagecontentsourcepolicies"}, "ImageContentSourcePolicy", "repositoryDigestMirrors", "quay.io/b"},
		} {
			mirrors := map[string]any{"source": o.entry, "mirrors": []any{"mirror.test/x"}}
			if o.kind == "ImageDigestMirrorSet" {
				mirrors["mirrorSourcePolicy"] = "NeverContactSource"
			}
			object := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{o.list: []any{mirrors}}}}
			object.SetAPIVersion(o.gvr.GroupVersion().String())
			object.SetKind(o.kind)
			object.SetName(name)
			if _, err := w.server.Dynamic.Resource(o.gvr).Create(t.Context(), object, metav1.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
		}
		w.pool(hcpPool(1, func(t *v1alpha1.ClusterTemplate) {
			t.IDMSRef = &v1alpha1.LocalReference{Name: name}
			t.ImageMirrors = []v1alpha1.ImageMirror{{Source: "quay.io/a", Mirrors: []v1alpha1.ImageLocation{"first.test/x"}}}
		}))
		w.available(1)
		identity, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), w.slot(0).IdentitySecretName(), metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		const want = `[{"source":"quay.io/a","mirrors":["first.test/x","mirror.test/x"]},{"source":"quay.io/b","mirrors":["mirror.test/x"]}]`
		if got := string(identity.Data[guestcluster.ImageContentSourcesKey]); got != want {
			t.Errorf("image content sources are %s, want %s", got, want)
		}
		w.event("pool-0", v1alpha1.ReasonMirrorPolicyLost)
	})
}

// TestNewCredentials: a kubeconfig that HyperShift made anew is told on the
// lease that has the old one.
func TestNewCredentials(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHCP(t, nil)
		w.pool(hcpPool(0, nil))
		w.lease(job, nil)
		w.bound(job)
		i := w.slot(0)
		secrets := w.server.Kube.CoreV1().Secrets(w.namespace)
		secret, err := secrets.Get(t.Context(), broker.AdminKubeconfig(i.HostedClusterName()), metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		secret.Data[guestcluster.KubeconfigKey] = w.guests.Kubeconfig("https://another.test")
		if _, err := secrets.Update(t.Context(), secret, metav1.UpdateOptions{}); err != nil {
			t.Fatal(err)
		}
		w.guests.Silence("api-", true) // the old credentials are refused: that makes the controller look
		w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonCredentialsChanged, "rotated the admin kubeconfig")
		lease := broker.Await(t, w.leases, job, func(l *v1alpha1.ClusterLease, _ bool) string {
			for _, c := range l.Status.Conditions {
				if c.Reason == string(v1alpha1.ReasonCredentialsChanged) {
					return ""
				}
			}
			return "the lease does not say so"
		})
		if lease.Status.Phase != v1alpha1.LeaseBound {
			t.Errorf("the lease is %s", lease.Status.Phase)
		}
	})
}
