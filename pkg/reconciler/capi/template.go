package capi

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/configmap"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/hostrun"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// NewTemplateController creates the controller that reports the capacity of SSHMachineTemplates. It is idle while their CRD is absent.
func NewTemplateController(ctx context.Context, _ configmap.Watcher) *controller.Impl {
	r := &clusterAPI{Runner: hostrun.New(ctx)}
	impl := kit.NewImpl(ctx, "guestcluster-ssh-machine-template", r.CAPI.Templates.Informer, r.reconcileTemplate)
	enqueue := func(namespace string) {
		for _, t := range r.CAPI.Templates.In(namespace) {
			impl.Enqueue(t)
		}
	}
	kit.WatchBoth(ctx, r.CAPI.Templates.Informer, func(t *infrav1.SSHMachineTemplate) { impl.Enqueue(t) })
	kit.WatchBoth(ctx, r.CAPI.SSHClusters.Informer, func(c *infrav1.SSHCluster) { enqueue(c.Namespace) })
	kit.WatchBoth(ctx, r.Hosts.HostInformer, func(h *v1alpha1.Host) { enqueue(h.Namespace) })
	return impl
}

func (r *clusterAPI) reconcileTemplate(ctx context.Context, namespace, name string) (time.Duration, error) {
	read := r.CAPI.Templates.Cached(namespace, name)
	if read == nil || read.DeletionTimestamp != nil {
		return 0, nil
	}
	if !r.CAPI.SSHClusters.Informer.HasSynced() {
		return time.Second, nil // an empty cache would clear the capacity
	}
	var hosts []*v1alpha1.Host
	for _, inventory := range plan.TemplateInventories(read, r.CAPI.SSHClusters.In(namespace)) {
		hosts = append(hosts, r.Hosts.HostsOf(namespace, inventory)...)
	}
	t := read.DeepCopy()
	if t.Status = plan.TemplateStatus(t, hosts); t.Status == read.Status {
		return 0, nil
	}
	if _, err := r.CAPI.API.Templates(namespace).UpdateStatus(ctx, t, metav1.UpdateOptions{}); err != nil {
		return 0, fmt.Errorf("write status of %s: %w", name, err)
	}
	return 0, nil
}
