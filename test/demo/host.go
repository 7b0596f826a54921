package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	workloadNamespace = "example-workload"
	// traceScript lists what the workload puts on a host: logs, volumes, its
	// image, processes, and records in etcd and containerd.
	traceScript = `
find /etc /opt /run /tmp /var \( -name '` + workloadNamespace + `_*' -o -path '*empty-dir/www' -o -path '*/snapshots/*/busybox' \) -prune 2>/dev/null
grep -rlsF ` + workloadNamespace + ` /var/lib/{etcd,cni} /var/lib/containerd/*.bolt
grep -sx httpd /proc/[0-9]*/comm
true`
)

func setUpHosts(ctx context.Context, d *demo) (err error) {
	if d.hosts, err = d.HostPool(poolNamespace, 10, 11, 12); err != nil {
		return err
	}
	d.say("booting three hosts without a container runtime, applying examples/host")
	if err := d.hosts.Start(ctx); err != nil {
		return err
	}
	if _, err := d.hosts.WaitHosts(ctx, v1alpha1.HostInUse); err != nil {
		return err
	}
	table, err := d.Exec(ctx, "", "kubectl", "get", "chost", "-n", poolNamespace)
	fmt.Print(table)
	return err
}

func (d *demo) stopHosts(ctx context.Context) error {
	if d.cleanUp != nil {
		return d.cleanUp()
	}
	if d.hosts == nil {
		return nil
	}
	d.say("deleting the inventory and stopping the hosts")
	return d.hosts.Stop(ctx)
}

// hostDemo compares two consecutive leases of the same hosts.
type hostDemo struct {
	*demo
	// answered names the nodes that served the first lease's workload.
	answered []string
}

func hostStages(d *demo) []stage {
	h := &hostDemo{demo: d}
	return []stage{
		{"run " + d.scene.file, h.runWorkload},
		{"wait for the reset and the next cluster", d.checkReplaced},
		{"lease the same hosts again and search for the workload", h.leaseAgain},
		{"delete the pool and inspect the hosts", h.checkClean},
	}
}

func (h *hostDemo) runWorkload(ctx context.Context) (err error) {
	// The search must find the running workload, or an empty result later means nothing.
	var traces []string
	group, running := errgroup.WithContext(ctx)
	group.Go(func() error { return h.runPipeline(running) })
	group.Go(func() error {
		return rigtest.Wait(running, "the workload on the hosts", h.scene.patience, func(ctx context.Context) (done bool, _ string, err error) {
			time.Sleep(time.Second)
			traces, err = h.hosts.Lines(ctx, traceScript)
			return strings.Contains(strings.Join(traces, "\n"), ":httpd"), "no web server runs", err
		})
	})
	if err := group.Wait(); err != nil {
		return err
	}
	if h.answered, err = h.WorkloadNodes(ctx, ciNamespace, h.run); err != nil {
		return err
	}
	h.mark("first lease: " + rigtest.WorkloadService + " answered from nodes " + strings.Join(h.answered, " and "))
	h.mark(fmt.Sprintf("first lease: %d files and processes of the workload were on the hosts", len(traces)))
	return nil
}

func (h *hostDemo) leaseAgain(ctx context.Context) error {
	second, err := h.hosts.Acquire(ctx, "second")
	if err != nil {
		return err
	}
	for _, name := range h.answered {
		node, err := second.Kube.CoreV1().Nodes().Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return fmt.Errorf("the second lease is not on the same hosts: %w", err)
		}
		if !h.lease.Status.BoundTime.Before(&node.CreationTimestamp) {
			return fmt.Errorf("node %s is left from the first lease", name)
		}
	}
	traces, err := h.hosts.Lines(ctx, traceScript)
	if err != nil {
		return err
	}
	switch _, err := second.Kube.CoreV1().Namespaces().Get(ctx, workloadNamespace, metav1.GetOptions{}); {
	case err == nil:
		traces = slices.Insert(traces, 0, "namespace "+workloadNamespace)
	case !apierrors.IsNotFound(err):
		return err
	}
	if len(traces) > 0 {
		return fmt.Errorf("the first lease left:\n%s", strings.Join(traces, "\n"))
	}
	h.mark("second lease: a new cluster on the same hosts; no object, image, volume, pod log or process of the first")
	return nil
}

func (h *hostDemo) checkClean(ctx context.Context) error {
	if err := h.hosts.DeletePool(ctx); err != nil {
		return err
	}
	if err := h.hosts.WaitClean(ctx); err != nil {
		return err
	}
	h.mark("hosts: Available, without Kubernetes or a container runtime")
	return nil
}
