//go:build integration && linux

package bind

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// requests makes n objects at once, named <prefix>-0 and so on, and waits
// until a watch has shown each of them as done.
func requests[L runtime.Object](f *farm, prefix string, n int, list func(context.Context, metav1.ListOptions) (L, error),
	watcher func(context.Context, metav1.ListOptions) (watch.Interface, error),
	create func(ctx context.Context, name string, i int) error, done func(runtime.Object) bool) burst {
	f.b.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	started, ended, left, all := make([]time.Time, n), make([]time.Time, n), n, make(chan struct{})
	watching := make(chan struct{})
	listed := sync.OnceFunc(func() { close(watching) })
	announcing := func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
		defer listed()
		return watcher(ctx, options)
	}
	go broker.Follow(ctx, list, announcing, func(o runtime.Object, _ bool) {
		object, ok := o.(metav1.Object)
		if !ok || !done(o) {
			return
		}
		number, mine := strings.CutPrefix(object.GetName(), prefix+"-")
		i, err := strconv.Atoi(number)
		if !mine || err != nil || !ended[i].IsZero() {
			return
		}
		ended[i] = time.Now()
		if left--; left == 0 {
			close(all)
		}
	})
	select {
	case <-watching: // the list of earlier objects is no part of the time
	case <-ctx.Done():
	}
	f.parallel(n, func(ctx context.Context, i int) error {
		started[i] = time.Now()
		return create(ctx, fmt.Sprintf("%s-%d", prefix, i), i)
	})
	select {
	case <-all:
	case <-ctx.Done():
		f.b.Fatalf("%d of %d %ss were not served within %s", left, n, prefix, patience)
	}
	return newBurst(started, ended)
}

func bound(o runtime.Object) bool {
	l, ok := o.(*v1alpha1.ClusterLease)
	return ok && l.Status.Phase == v1alpha1.LeaseBound
}

// leases asks for n leases at once, spread over the pools.
func (f *farm) leases(prefix string, n int, pool func(i int) string) burst {
	f.b.Helper()
	client := f.server.Guest.GuestclusterV1alpha1().ClusterLeases(f.namespace)
	return requests(f, prefix, n, client.List, client.Watch, func(ctx context.Context, name string, i int) error {
		_, err := client.Create(ctx, f.lease(name, pool(i)), metav1.CreateOptions{})
		return err
	}, bound)
}

// floor makes the writes of the protocol for n leases, each when a watch has
// told of the lease, by somebody who need not look for an instance, guard
// against anybody or say anything to people: nobody can be faster.
func (f *farm) floor(n int) burst {
	f.b.Helper()
	client := f.server.Guest.GuestclusterV1alpha1().ClusterLeases(f.namespace)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	created, seen := make(chan *v1alpha1.ClusterLease, n), map[types.UID]bool{}
	go broker.Follow(ctx, client.List, client.Watch, func(o runtime.Object, _ bool) {
		if l, ok := o.(*v1alpha1.ClusterLease); ok && !seen[l.UID] {
			seen[l.UID] = true
			created <- l
		}
	})
	for range clients {
		go func() {
			for l := range created {
				if err := f.bare(ctx, l); err != nil && ctx.Err() == nil {
					f.b.Errorf("bare writes of %s: %v", l.Name, err)
				}
			}
		}()
	}
	return f.leases("floor", n, poolName)
}

// bare are the four writes of a bind.
func (f *farm) bare(ctx context.Context, l *v1alpha1.ClusterLease) error {
	leases := f.server.Guest.GuestclusterV1alpha1().ClusterLeases(f.namespace)
	number, err := strconv.Atoi(strings.TrimPrefix(l.Name, "floor-"))
	if err != nil {
		return err
	}
	i := f.ready[number]
	l.MarkClaiming(i.Reference(), metav1.Now())
	if l, err = leases.UpdateStatus(ctx, l, metav1.UpdateOptions{}); err != nil {
		return err
	}
	patch := fmt.Sprintf(`{"metadata":{"uid":%q,"resourceVersion":%q,"managedFields":[{}]},"spec":{"claimRef":{"leaseNamespace":%q,"leaseName":%q,"leaseUID":%q}}}`,
		i.UID, i.ResourceVersion, l.Namespace, l.Name, l.UID)
	if _, err := f.server.Guest.GuestclusterV1alpha1().ClusterInstances(f.namespace).Patch(ctx, i.Name, types.MergePatchType, []byte(patch), metav1.PatchOptions{}); err != nil {
		return err
	}
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: l.AccessSecretName()}, Data: map[string][]byte{"kubeconfig": f.guests.Kubeconfig(i.Status.APIEndpoint)}}
	if _, err := f.server.Kube.CoreV1().Secrets(f.namespace).Create(ctx, secret, metav1.CreateOptions{}); err != nil {
		return err
	}
	l.MarkBound(v1alpha1.BoundFacts{Secret: l.AccessSecretName(), OCPVersion: broker.Version, APIEndpoint: i.Status.APIEndpoint}, metav1.Now())
	_, err = leases.UpdateStatus(ctx, l, metav1.UpdateOptions{})
	return err
}
