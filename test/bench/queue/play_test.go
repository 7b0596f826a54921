package queue

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

// grace is how long after its timeout the acquire Task still waits for a lease to fail.
const grace = time.Minute

// play lasts at least so long after the opening, and until every run has ended.
func play(t *testing.T, d day, atLeast time.Duration) (result played) {
	watchdog := time.AfterFunc(10*broker.Patience, func() {
		debug.SetTraceback("all")
		panic(t.Name() + " hangs: look for a goroutine in a bubble whose wait is not marked as durable")
	})
	defer watchdog.Stop()
	synctest.Test(t, func(bubble *testing.T) {
		t := broker.Releasing(bubble)
		s := broker.InMemory(t)
		// Every cycle of turns divides four days, so each has the same phase at the opening on any date.
		const period = 4 * 24 * 60 * 60
		opens := time.Unix((time.Now().Unix()/period+1)*period, 0).Add(opening)
		time.Sleep(time.Until(opens) - warmUp - time.Minute)

		install(t, s, d)
		tekton := broker.StartProvisioner(t, s, broker.NewGuestsInMemory(t), poolNamespace, d.script(opens))
		if d.Trial != nil && d.Trial.Hosts > 0 {
			tekton.UseLab(broker.NewLab(t))
		}
		o := observe(t.Context(), s, d, opens)
		broker.StartSet(t, s.Config, broker.SetOptions{NewProber: newHealthyGuests, Wrap: dropEvents})

		var running sync.WaitGroup
		if d.Trial != nil && d.Trial.Drained > 0 {
			running.Go(func() { drain(t, s, opens.Add(-time.Minute), opens.Add(d.Trial.Drained)) })
		}
		for n, r := range d.Runs {
			time.Sleep(time.Until(opens.Add(r.Arrival)))
			c := &client{run: r, name: fmt.Sprintf("%s-%03d", r.Job.Name, n), server: s, observer: o}
			running.Go(func() {
				if err := c.play(t.Context()); err != nil {
					t.Errorf("run %s: %v", c.name, err)
				}
			})
		}
		time.Sleep(time.Until(opens.Add(atLeast)))
		running.Wait()
		result = played{class: d.Class, figures: o.figures()}
		if !slices.ContainsFunc(result.waits, func(w wait) bool { return !w.failed }) {
			t.Error("no lease was bound")
		}
	})
	return result
}

// client plays Tekton and the Tasks of one run, or the user of an interactive lease.
type client struct {
	run
	name     string
	server   *server.Server
	observer *observer

	holder *pipelinev1.PipelineRun
	bound  []string
}

// play returns an error if the API or a controller is broken. A lease that fails is no error.
func (c *client) play(ctx context.Context) error {
	if err := c.start(ctx); err != nil {
		return err
	}
	type outcome struct {
		lease *v1alpha1.ClusterLease
		err   error
	}
	outcomes := make([]chan outcome, len(c.Job.Requests))
	acquire := func(n int, delay time.Duration) {
		time.Sleep(delay)
		l, err := c.acquire(ctx, c.lease(fmt.Sprint(c.name, "-", n), c.Job.Requests[n]))
		outcomes[n] <- outcome{l, err}
	}
	for n := range outcomes {
		outcomes[n] = make(chan outcome, 1)
		if c.Job.Group {
			// The pods of a run's tasks do not start in the same second.
			go acquire(n, time.Duration(n)*c.Setup/20)
		}
	}
	for n := range outcomes {
		if !c.Job.Group {
			acquire(n, time.Duration(min(n, 1))*c.Setup)
		}
		got := <-outcomes[n]
		l := got.lease
		if got.err != nil {
			return got.err
		}
		if c.observer.record(c.Job, n, l).failed {
			return c.finish(ctx, true)
		}
		c.bound = append(c.bound, l.Name)
	}
	time.Sleep(c.Test)
	return c.finish(ctx, c.Fails)
}

func (c *client) start(ctx context.Context) (err error) {
	if c.Job.Interactive {
		return nil
	}
	holder := &pipelinev1.PipelineRun{ObjectMeta: metav1.ObjectMeta{Name: c.name}}
	holder.Spec.PipelineRef = &pipelinev1.PipelineRef{Name: c.Job.Name}
	c.holder, err = c.server.Tekton.TektonV1().PipelineRuns(c.Job.Team).Create(ctx, holder, metav1.CreateOptions{})
	return err
}

func (c *client) lease(name string, wanted request) *v1alpha1.ClusterLease {
	spec := v1alpha1.ClusterLeaseSpec{
		Priority: c.Job.Priority, AcquireTimeout: optional(c.Job.timeout()), TTL: optional(c.Job.TTL), HoldOnFailure: optional(c.Job.Hold),
	}
	if c.holder != nil {
		spec.HolderRef = &v1alpha1.HolderReference{APIVersion: "tekton.dev/v1", Kind: "PipelineRun", Name: c.holder.Name, UID: c.holder.UID}
	}
	if c.Job.Group {
		spec.GroupSize = int32(len(c.Job.Requests))
	}
	if wanted.Pool != "" {
		spec.PoolRef = v1alpha1.PoolReference{Namespace: poolNamespace, Name: wanted.Pool}
	} else {
		spec.PoolSelector = &v1alpha1.PoolSelector{Namespace: poolNamespace, MatchLabels: map[string]v1alpha1.LabelValue{}}
		for key, value := range wanted.Selector {
			spec.PoolSelector.MatchLabels[key] = v1alpha1.LabelValue(value)
		}
	}
	return &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: spec}
}

// acquire returns the lease when it has stopped waiting.
func (c *client) acquire(ctx context.Context, l *v1alpha1.ClusterLease) (*v1alpha1.ClusterLease, error) {
	decided := c.observer.await(l.Name)
	if _, err := c.server.Guest.GuestclusterV1alpha1().ClusterLeases(c.Job.Team).Create(ctx, l, metav1.CreateOptions{}); err != nil {
		return nil, err
	}
	select {
	case l := <-decided:
		return l, nil
	case <-time.After(c.Job.timeout() + grace):
		return nil, fmt.Errorf("lease %s is still pending %s after its timeout", l.Name, grace)
	}
}

// finish releases as the release Task does, which leaves a lease that asks for a hold to the controller. It then ends the run.
func (c *client) finish(ctx context.Context, failed bool) error {
	if c.Job.Hold == 0 {
		if err := c.release(ctx); err != nil {
			return err
		}
	}
	if c.holder == nil {
		return nil
	}
	if failed {
		broker.SetRun(c.holder, corev1.ConditionFalse, pipelinev1.PipelineRunReasonFailed.String(), "a task failed")
	} else {
		broker.SetRun(c.holder, corev1.ConditionTrue, pipelinev1.PipelineRunReasonSuccessful.String(), "all tasks succeeded")
	}
	_, err := c.server.Tekton.TektonV1().PipelineRuns(c.Job.Team).UpdateStatus(ctx, c.holder, metav1.UpdateOptions{})
	return err
}

func (c *client) release(ctx context.Context) error {
	leases := c.server.Guest.GuestclusterV1alpha1().ClusterLeases(c.Job.Team)
	for _, name := range c.bound {
		_, err := leases.Patch(ctx, name, types.MergePatchType, []byte(`{"spec":{"release":true}}`), metav1.PatchOptions{})
		if err != nil && !apierrors.IsNotFound(err) { // a lease is deleted an hour after it has expired
			return err
		}
	}
	return nil
}
