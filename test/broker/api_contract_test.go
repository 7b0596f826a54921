package broker_test

import (
	"context"
	"fmt"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	typed "opdev.io/guestcluster/pkg/client/clientset/versioned/typed/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

// contract is a namespace in which a case of the API contract works with a ClusterLease and Secrets named job.
type contract struct {
	*testing.T
	ctx       context.Context
	server    *server.Server
	namespace string
	leases    typed.ClusterLeaseInterface
	secrets   typedcorev1.SecretInterface
}

func checkContract(t *testing.T, check func(contract)) {
	defer func() {
		if failure := recover(); failure != nil {
			t.Fatalf("%v\n%s", failure, debug.Stack())
		}
	}()
	s := serverOf(t)
	namespace := s.Namespace(t, nil)
	config := rest.CopyConfig(s.Config)
	config.ContentType = runtime.ContentTypeProtobuf
	check(contract{t, t.Context(), s, namespace, s.Guest.GuestclusterV1alpha1().ClusterLeases(namespace),
		kubernetes.NewForConfigOrDie(server.Fast(config)).CoreV1().Secrets(namespace)})
}

func TestAPIContractInMemory(t *testing.T) {
	t.Parallel()
	for name, check := range apiContract {
		runInMemory(t, name, func(t *testing.T) { checkContract(t, check) })
	}
}

// got returns the result of a request that must succeed. checkContract reports the panic.
func got[T any](object T, err error) T {
	if err != nil {
		panic(err)
	}
	return object
}

func (c contract) equal(what, have, want string) {
	c.Helper()
	if have != want {
		c.Errorf("%s: got %q, want %q", what, have, want)
	}
}

func (c contract) answers(what string, err error, want metav1.StatusReason) {
	c.Helper()
	if reason := apierrors.ReasonForError(err); reason != want || (err == nil) != (want == "") {
		c.Errorf("%s: got %q (%v), want %q", what, reason, err, want)
	}
}

func (c contract) lease(finalizers ...string) *v1alpha1.ClusterLease {
	return got(c.leases.Create(c.ctx, &v1alpha1.ClusterLease{
		ObjectMeta: metav1.ObjectMeta{Name: job, Finalizers: finalizers},
		Spec:       v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: poolName}},
		Status:     v1alpha1.ClusterLeaseStatus{Phase: v1alpha1.LeaseFailed},
	}, metav1.CreateOptions{}))
}

func (c contract) patch(text string, subresource ...string) (*v1alpha1.ClusterLease, error) {
	return c.leases.Patch(c.ctx, job, types.MergePatchType, []byte(text), metav1.PatchOptions{}, subresource...)
}

func (c contract) secret(name string, owners ...metav1.OwnerReference) *corev1.Secret {
	return got(c.secrets.Create(c.ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name, OwnerReferences: owners}, StringData: map[string]string{"a": "b"}}, metav1.CreateOptions{}))
}

func (c contract) gone(secret *corev1.Secret) { broker.Gone(c.T, c.secrets, secret) }

// events describes the next events of a watch of leases, whose resourceVersions must grow.
func (c contract) events(w watch.Interface, count int) string {
	defer w.Stop()
	var texts []string
	for last := 0; len(texts) < count; {
		select {
		case e := <-w.ResultChan():
			l := e.Object.(*v1alpha1.ClusterLease)
			if version := got(strconv.Atoi(l.ResourceVersion)); version > last {
				last, texts = version, append(texts, fmt.Sprint(e.Type, " ", l.Labels["by"], l.Finalizers))
			} else {
				c.Fatalf("resourceVersion %d follows %d", version, last)
			}
		case <-time.After(broker.Patience):
			c.Fatalf("the events end after %q", texts)
		}
	}
	return strings.Join(texts, ", ")
}

const (
	conflict = metav1.StatusReasonConflict
	invalid  = metav1.StatusReasonInvalid
	notFound = metav1.StatusReasonNotFound
)

// apiContract is what the tests in memory rely on. Both APIs must pass it.
var apiContract = map[string]func(contract){
	"create": func(c contract) {
		l := c.lease()
		c.equal("a new lease", fmt.Sprint(l.Generation, l.Status.Phase == "", l.UID != "", l.CreationTimestamp.IsZero()), "1 true true false")
		l.ResourceVersion = ""
		_, err := c.leases.Create(c.ctx, l, metav1.CreateOptions{})
		c.answers("the same name", err, metav1.StatusReasonAlreadyExists)
		_, err = c.server.Kube.CoreV1().Secrets("absent").Create(c.ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: job}}, metav1.CreateOptions{})
		c.answers("an absent namespace", err, notFound)
		got(c.server.Kube.CoreV1().Namespaces().Get(c.ctx, metav1.NamespaceSystem, metav1.GetOptions{}))
	},
	"defaults": func(c contract) {
		c.answers("apply", c.server.Apply(c.ctx, got(server.Parse(`{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterPool,
  metadata: {name: pool, namespace: `+c.namespace+`}, spec: {type: custom, maxSize: 1, template: {}, provisioning: {pipeline: a}}}`))), "")
		pool := got(c.server.Guest.GuestclusterV1alpha1().ClusterPools(c.namespace).Get(c.ctx, poolName, metav1.GetOptions{}))
		c.equal("a pool", fmt.Sprint(pool.Spec.UpdateStrategy, " ", pool.Spec.Provisioning.RetryLimit), "OnReplenish 3")
		secret := c.secret(job)
		c.equal("a Secret that was sent as protobuf", fmt.Sprintf("%s %s %d", secret.Type, secret.Data["a"], len(secret.StringData)), "Opaque b 0")
		service := got(c.server.Kube.CoreV1().Services(c.namespace).Create(c.ctx, &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: job},
			Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeNodePort, Ports: []corev1.ServicePort{{Port: 443}}}}, metav1.CreateOptions{}))
		pod := got(c.server.Kube.CoreV1().Pods(c.namespace).Create(c.ctx, podThatMounts(job, job), metav1.CreateOptions{}))
		c.equal("a pod", string(pod.Status.Phase), "Pending")
		c.equal("a Service has a node port", fmt.Sprint(service.Spec.Ports[0].NodePort > 0), "true")
	},
	"status and generation": func(c contract) {
		c.lease()
		const both = `{"spec":{"release":%t},"status":{"phase":%q}}`
		text := func(l *v1alpha1.ClusterLease) string {
			return fmt.Sprintf("%d %t %s", l.Generation, l.Spec.Release, l.Status.Phase)
		}
		c.equal("a write of the status", text(got(c.patch(fmt.Sprintf(both, true, "Pending"), "status"))), "1 false Pending")
		c.equal("a write of the object", text(got(c.patch(fmt.Sprintf(both, true, "Failed")))), "2 true Pending")
		labelled := got(c.patch(`{"metadata":{"labels":{"a":"b"}}}`))
		c.equal("a write of a label", text(labelled), "2 true Pending")
		c.equal("the resourceVersion after no change", got(c.leases.Update(c.ctx, labelled, metav1.UpdateOptions{})).ResourceVersion, labelled.ResourceVersion)
	},
	"preconditions": func(c contract) {
		old, other := c.lease(), types.UID("another")
		current := got(c.patch(`{"spec":{"release":true}}`))
		update := func(change func(*v1alpha1.ClusterLease)) error {
			l := current.DeepCopy()
			change(l)
			_, err := c.leases.Update(c.ctx, l, metav1.UpdateOptions{})
			return err
		}
		patch := func(metadata string, subresource ...string) error {
			_, err := c.patch(`{"metadata":{`+metadata+`}}`, subresource...)
			return err
		}
		remove := func(p metav1.Preconditions) error {
			return c.leases.Delete(c.ctx, job, metav1.DeleteOptions{Preconditions: &p})
		}
		_, err := c.leases.UpdateStatus(c.ctx, old, metav1.UpdateOptions{})
		c.answers("an outdated status", err, conflict)
		c.answers("an outdated update", update(func(l *v1alpha1.ClusterLease) { l.ResourceVersion = old.ResourceVersion }), conflict)
		c.answers("an update without a resourceVersion", update(func(l *v1alpha1.ClusterLease) { l.ResourceVersion = "" }), invalid)
		c.answers("an update with another UID", update(func(l *v1alpha1.ClusterLease) { l.UID = other }), conflict)
		c.answers("an outdated patch", patch(`"resourceVersion":"`+old.ResourceVersion+`"`), conflict)
		c.answers("a patch with another UID", patch(`"uid":"another"`), invalid)
		c.answers("a patch of the status with another UID", patch(`"uid":"another"`, "status"), "")
		dryRun := metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}}
		tried := got(c.leases.Patch(c.ctx, job, types.MergePatchType, []byte(`{"metadata":{"labels":{"a":"b"}}}`), dryRun))
		stored := got(c.leases.Get(c.ctx, job, metav1.GetOptions{}))
		c.equal("a dry run and the stored lease", fmt.Sprint(tried.Labels, stored.Labels), "map[a:b] map[]")
		c.answers("an outdated deletion", remove(metav1.Preconditions{ResourceVersion: &old.ResourceVersion}), conflict)
		c.answers("a deletion with another UID", remove(metav1.Preconditions{UID: &other}), conflict)
		_ = c.leases.Delete(c.ctx, job, metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}}) // in memory it is refused, and must not delete either
		c.answers("a deletion with its UID", remove(metav1.Preconditions{UID: &old.UID}), "")
		c.answers("an update after that", update(func(*v1alpha1.ClusterLease) {}), notFound)
	},
	"finalizers": func(c contract) {
		w := got(c.leases.Watch(c.ctx, metav1.ListOptions{ResourceVersion: c.lease("example.com/a").ResourceVersion}))
		for range 2 {
			c.answers("delete", c.leases.Delete(c.ctx, job, metav1.DeleteOptions{}), "")
		}
		l := got(c.leases.Get(c.ctx, job, metav1.GetOptions{}))
		c.equal("a deleted lease", fmt.Sprint(l.Generation, l.DeletionTimestamp != nil), "2 true")
		_, err := c.patch(`{"metadata":{"finalizers":["example.com/a","example.com/b"]}}`)
		c.answers("another finalizer", err, invalid)
		got(c.patch(`{"metadata":{"finalizers":[]}}`))
		c.equal("events", c.events(w, 2), "MODIFIED [example.com/a], DELETED [example.com/a]")
	},
	"watches and lists": func(c contract) {
		first := c.lease()
		for _, by := range []string{"a", "b", "c"} {
			got(c.patch(fmt.Sprintf(`{"metadata":{"labels":{"by":%q}}}`, by)))
		}
		watching := func(o metav1.ListOptions) watch.Interface { return got(c.leases.Watch(c.ctx, o)) }
		c.equal("a watch from the past", c.events(watching(metav1.ListOptions{ResourceVersion: first.ResourceVersion}), 3), "MODIFIED a[], MODIFIED b[], MODIFIED c[]")
		c.equal("a watch from now", c.events(watching(metav1.ListOptions{}), 1), "ADDED c[]")
		c.equal("a watch by label", c.events(watching(metav1.ListOptions{ResourceVersion: first.ResourceVersion, LabelSelector: "by=b"}), 2), "ADDED b[], DELETED b[]")
		past := got(c.leases.List(c.ctx, metav1.ListOptions{ResourceVersion: first.ResourceVersion, ResourceVersionMatch: metav1.ResourceVersionMatchExact}))
		c.equal("an exact list", fmt.Sprint(past.ResourceVersion == first.ResourceVersion, len(past.Items[0].Labels)), "true 0")
		for selector, want := range map[string]string{"metadata.name=job": "1", "metadata.name=other": "0"} {
			c.equal(selector, fmt.Sprint(len(got(c.leases.List(c.ctx, metav1.ListOptions{FieldSelector: selector})).Items)), want)
		}
	},
	"garbage collection": func(c contract) {
		reference := func(s *corev1.Secret) metav1.OwnerReference {
			return metav1.OwnerReference{APIVersion: "v1", Kind: "Secret", Name: s.Name, UID: s.UID}
		}
		owner, other := c.secret("owner"), c.secret("other")
		twice, child := c.secret("twice", reference(owner), reference(other)), c.secret("child", reference(owner))
		grandchild := c.secret("grandchild", reference(child))
		c.answers("delete", c.secrets.Delete(c.ctx, owner.Name, metav1.DeleteOptions{}), "")
		c.gone(grandchild)
		c.gone(c.secret("late", reference(owner)))
		got(c.secrets.Get(c.ctx, twice.Name, metav1.GetOptions{}))
		c.answers("delete the namespace", c.server.Kube.CoreV1().Namespaces().Delete(c.ctx, c.namespace, metav1.DeleteOptions{}), "")
		c.gone(other)
	},
	"what is absent": func(c contract) {
		_, object := c.leases.Get(c.ctx, job, metav1.GetOptions{})
		absent := schema.GroupVersionResource{Group: "absent.example.com", Version: "v1", Resource: "things"}
		_, kind := c.server.Dynamic.Resource(absent).Get(c.ctx, job, metav1.GetOptions{})
		c.equal("an object, and a kind", fmt.Sprint(catalog.ObjectNotFound(object), catalog.NotServed(kind)), "true true")
		discovery := c.server.Kube.Discovery()
		c.equal("discovery", fmt.Sprint(got(catalog.Serves(discovery, routeGVR)), got(catalog.Serves(discovery, absent))), "true false")
	},
}
