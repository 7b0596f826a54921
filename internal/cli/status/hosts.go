package status

import (
	"context"

	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// FollowHosts calls done with the Hosts of some namespaces, now and after each change, until it returns true or ctx ends.
// While unread names a failed request, the Hosts can be incomplete or out of date.
func FollowHosts(ctx context.Context, client rest.Interface, namespaces []string, done func(hosts []*v1alpha1.Host, unread []string) bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &reader{client: client, changes: make(chan struct{}, 1)}
	for ctx.Err() == nil {
		r.unread = nil
		var hosts []*v1alpha1.Host
		for _, namespace := range namespaces {
			hosts = append(hosts, r.hosts.read(ctx, r, kubeapi.Hosts, namespace, "")...)
		}
		if ctx.Err() != nil || done(hosts, r.unread) {
			return
		}
		select {
		case <-ctx.Done():
		case <-r.changes:
		}
	}
}
