package standins

import (
	"context"
	"errors"
	"net"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	listers "k8s.io/client-go/listers/core/v1"

	"opdev.io/guestcluster/test/rig/standins/loop"
)

// loadBalancers gives each LoadBalancer Service an address in 10.89.0.0/16. As with
// MetalLB, kube-proxy forwards the traffic and enforces loadBalancerSourceRanges.
type loadBalancers struct {
	changes  *loop.Changes
	client   kubernetes.Interface
	services listers.ServiceLister
}

func newLoadBalancers(client kubernetes.Interface, watch informers.SharedInformerFactory) *loadBalancers {
	services := watch.Core().V1().Services()
	l := &loadBalancers{changes: loop.NewChanges(), client: client, services: services.Lister()}
	_, _ = services.Informer().AddEventHandler(l.changes) // fails only after a stop
	return l
}

func (l *loadBalancers) reconcile(ctx context.Context) error {
	all, err := l.services.List(labels.Everything())
	for _, s := range all {
		ip := net.ParseIP(s.Spec.ClusterIP).To4()
		if s.Spec.Type != corev1.ServiceTypeLoadBalancer || ip == nil || len(s.Status.LoadBalancer.Ingress) > 0 {
			continue
		}
		s = s.DeepCopy()
		s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: net.IPv4(10, 89, ip[2], ip[3]).String()}}
		_, updateErr := l.client.CoreV1().Services(s.Namespace).UpdateStatus(ctx, s, metav1.UpdateOptions{})
		err = errors.Join(err, loop.Outdated(updateErr))
	}
	return err
}
