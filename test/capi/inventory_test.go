//go:build e2e

package capi

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// quietPeriod is how long a test watches for something that must not happen.
const quietPeriod = 10 * time.Second

func (w world) shareInventory() {
	pool := w.c.Pool
	spec := &pool.Pool.Spec
	spec.MinSize, spec.Template.Host.ControlPlane.HostSelector, spec.Template.Host.Workers.Replicas = 0, nil, new(int32(0))
	noError(w, pool.CreatePool(w.Context()))
	leased, err := pool.Acquire(w.Context(), "first")
	noError(w, err)

	runInOrder(w.T, w.c, []testCase{
		{"a rolling replacement reuses the host", world.replaceWorker},
		{"a machine without a host says what it waits for", func(w world) {
			w.kubectl("scale", workers, "--replicas=2")
			w.contains(w.waitReason(v1alpha1.ReasonWaitingForHosts).Infrastructure().Message, "HostInventory lab", "3 InUse")
			_, err := leased.Kube.CoreV1().Nodes().List(w.Context(), metav1.ListOptions{})
			noError(w, err)
		}},
		{"a paused cluster takes no free host", func(w world) {
			w.setPaused(true)
			noError(w, pool.Release(w.Context(), leased.Lease))
			free := w.waitHost(v1alpha1.HostAvailable)
			time.Sleep(quietPeriod)
			if consumer := w.kubectl("get", "chost/"+free.Name, "--output=jsonpath={.spec.consumerRef}"); consumer != "" {
				w.Errorf("the host has the consumer %s", consumer)
			}
		}},
		{"the resumed cluster scales to two workers", func(w world) {
			w.setPaused(false)
			w.ready(3)
		}},
		{"the pool takes no host of a machine", func(w world) {
			w.patch("clusterpool/"+pool.Pool.Name, `{"minSize":1}`)
			w.kubectl("wait", "clusterpool/"+pool.Pool.Name, "--for=jsonpath={.status.provisioningInstances}=1", timeout)
			w.kubectl("wait", "clusterinstances", "--all", `--for=jsonpath={.status.conditions[?(@.type=="Ready")].reason}=WaitingForHosts`, timeout)
			w.contains(w.kubectl("get", "clusterinstances", "--output=jsonpath={..message}"), "3 InUse")
			noError(w, pool.DeletePool(w.Context()))
		}},
		{"scaling to one worker frees a host", func(w world) {
			w.kubectl("scale", workers, "--replicas=1")
			w.ready(2)
			w.waitHost(v1alpha1.HostAvailable)
		}},
	})
}

func (w world) replaceWorker() {
	old := w.ready(2)[1]
	host := w.testHost(old)
	w.on(host, "touch /var/lib/kubelet/old-machine")
	w.patch(workers, `{"rollout":{"after":"`+time.Now().UTC().Format(time.RFC3339)+`"}}`)
	if next := w.testHost(w.ready(2, old.Name)[1]); next != host {
		w.Errorf("the new worker is on %s, want %s", next.Name(), host.Name())
	}
	w.on(host, "test ! -e /var/lib/kubelet/old-machine")
}
