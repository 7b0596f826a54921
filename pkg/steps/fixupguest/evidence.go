package fixupguest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"opdev.io/guestcluster/pkg/steps/guest"
)

// A bundle's etcd holds healthy conditions from the day it was built, and a
// reboot keeps those from before it. The checks here need evidence of this boot.

// clock returns the guest's time and when its process 1 started. The kubelet's
// timestamps come from the same clock, which may differ from this pod's.
func (f *fixup) clock(ctx context.Context) (now, boot time.Time, err error) {
	out, err := f.link.Run(ctx, guest.Command{Doing: "read the boot time", Line: "date +%s && cut -d' ' -f1 /proc/uptime && cut -d' ' -f22 /proc/1/stat"})
	if err != nil {
		return now, boot, err
	}
	const ticksPerSecond = 100
	var seconds int64
	var uptime, startTicks float64
	if _, err := fmt.Sscan(string(out), &seconds, &uptime, &startTicks); err != nil {
		return now, boot, fmt.Errorf("read the boot time from %.100q: %w", out, err)
	}
	return time.Unix(seconds, 0), time.Unix(seconds-int64(uptime-startTicks/ticksPerSecond), 0), nil
}

type leaseSpec struct {
	RenewTime            time.Time
	LeaseDurationSeconds float64
}

func (f *fixup) checkNodeLease(ctx context.Context, node string) error {
	lease, err := get[withSpec[leaseSpec]](ctx, f, "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/"+node)
	if err != nil {
		return err
	}
	now, boot, err := f.clock(ctx)
	if renewed := lease.Spec.RenewTime; err == nil && (renewed.Before(boot) || now.Sub(renewed).Seconds() > lease.Spec.LeaseDurationSeconds) {
		return errors.New("the kubelet does not renew its Lease")
	}
	return err
}

type deploymentSpec struct {
	Replicas int
	Selector metav1.LabelSelector
}

type pod struct {
	named
	Status struct{ ContainerStatuses []corev1.ContainerStatus }
}

func (p pod) readySince(boot time.Time) bool {
	for _, c := range p.Status.ContainerStatuses {
		if !c.Ready || c.State.Running == nil || c.State.Running.StartedAt.Time.Before(boot) {
			return false
		}
	}
	return len(p.Status.ContainerStatuses) > 0 && p.DeletionTimestamp == nil
}

// waitForPods requires a Ready pod of this boot for each of OpenShift's Deployments.
func (f *fixup) waitForPods(ctx context.Context) error {
	deployments, err := get[struct{ Items []withSpec[deploymentSpec] }](ctx, f, "/apis/apps/v1/deployments")
	if err != nil {
		return err
	}
	pods, err := get[struct{ Items []pod }](ctx, f, "/api/v1/pods")
	if err != nil {
		return err
	}
	_, boot, err := f.clock(ctx)
	if err != nil {
		return err
	}
	var waiting []string
	for _, d := range deployments.Items {
		selector, err := metav1.LabelSelectorAsSelector(&d.Spec.Selector)
		if err != nil {
			return err
		}
		runs := func(p pod) bool {
			return p.Namespace == d.Namespace && selector.Matches(labels.Set(p.Labels)) && p.readySince(boot)
		}
		if strings.HasPrefix(d.Namespace, "openshift-") && d.Spec.Replicas > 0 && !slices.ContainsFunc(pods.Items, runs) {
			waiting = append(waiting, d.Namespace+"/"+d.Name)
		}
	}
	if len(waiting) > 0 {
		return fmt.Errorf("%d Deployments have no Ready pod since the guest booted: %.600s", len(waiting), strings.Join(waiting, ", "))
	}
	return nil
}

func (f *fixup) checkAPIServices(ctx context.Context) error {
	list, err := get[struct{ Items []operator }](ctx, f, "/apis/apiregistration.k8s.io/v1/apiservices")
	for _, service := range list.Items {
		if service.is("Available") != "True" {
			return fmt.Errorf("APIService %s is not Available: %s", service.Name, service.message("Available"))
		}
	}
	return err
}
