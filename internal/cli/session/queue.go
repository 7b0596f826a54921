package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
)

const (
	taskInterval = 5 * time.Second
	// timeoutGrace lets the controller report an acquire timeout first, because it knows the cause.
	timeoutGrace = 10 * time.Second
)

// AwaitBound reports progress until all leases have a cluster, or until one cannot get or keep its own.
// It replaces each lease with its latest state, and calls onWait after it has printed a cause of the wait.
func (s *Session) AwaitBound(ctx context.Context, leases []*v1alpha1.ClusterLease, onWait func()) error {
	limit := leases[0].Spec.AcquireTimeout.Duration.Duration
	ctx, cancel := context.WithDeadline(ctx, time.Now().Add(limit).Add(timeoutGrace))
	defer cancel()
	// Only the last lease without a cluster is reported. An earlier one may still say that its group lacks members.
	var reported atomic.Pointer[v1alpha1.ClusterLease]
	reported.Store(leases[len(leases)-1])
	defer Background(ctx, func(ctx context.Context) { s.reportElapsed(ctx, reported.Load) })()
	defer Background(ctx, func(ctx context.Context) { s.reportTasks(ctx, reported.Load) })()

	var waited string
	// decide reports whether a change of a lease ends the wait, and with which error.
	decide := func(lease *v1alpha1.ClusterLease) (bool, error) {
		problem, pending := lessee.Judge(lease, waited).Problem, lastPending(leases)
		switch {
		case problem != nil:
			return true, problem
		case !lease.Wanted(), pending == nil:
			return true, RequireBound(lease)
		}
		reported.Store(pending)
		reason := pending.Status.BoundReason()
		groupIsServed := reason == v1alpha1.ReasonWaitingForGroup && pending.Status.InstanceRef != nil
		aboutToBind := reason == v1alpha1.ReasonClaiming || groupIsServed
		if reason != "" && !aboutToBind && boundCondition(pending) != waited {
			waited = boundCondition(pending)
			s.Printf("%s", waited)
			onWait()
		}
		return false, nil
	}
	var mu sync.Mutex
	var decided bool
	var outcome error
	watches, watching := errgroup.WithContext(ctx)
	for i, lease := range slices.Clone(leases) {
		watches.Go(func() error {
			_, err := s.until(watching, lease, func(l *v1alpha1.ClusterLease) bool {
				mu.Lock()
				defer mu.Unlock()
				if leases[i] = l; !decided {
					decided, outcome = decide(l)
				}
				return decided
			})
			return cmp.Or(err, context.Canceled) // Any error ends the other watches.
		})
	}
	err := watches.Wait()
	switch lease := reported.Load(); {
	case decided:
		return outcome
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("lease %s was not bound within %s: %s", LeaseKey(lease), cmdutil.ShortDuration(limit), boundCondition(lease))
	}
	return err
}

// lastPending prefers a lease without an instance, because the others wait for it. It returns nil if all are bound.
func lastPending(leases []*v1alpha1.ClusterLease) (unbound *v1alpha1.ClusterLease) {
	for _, lease := range slices.Backward(leases) {
		if lease.Status.InstanceRef == nil {
			return lease
		}
		if lease.Status.Phase != v1alpha1.LeaseBound {
			unbound = cmp.Or(unbound, lease)
		}
	}
	return unbound
}

func (s *Session) ReportBound(lease *v1alpha1.ClusterLease) {
	status := lease.Status
	s.Printf("Bound to %s/%s (%s)", status.InstanceRef.Namespace, status.InstanceRef.Name, strings.TrimSpace(status.Topology+" "+status.OCPVersion))
	if lease.Spec.PoolSelector != nil {
		s.Printf("  Pool:     %s", lease.PoolKey())
	}
	s.Printf("  API:      %s", status.APIEndpoint)
	s.reportConsole(lease)
	if status.ExpiresAt != nil {
		s.Printf("  Expires:  %s", cmdutil.Timestamp(status.ExpiresAt))
	}
	s.warnIfCapped(lease)
	catalogs := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionCatalogsReady)
	if catalogs != nil {
		s.Printf("warning: %s", catalogs.Message)
	}
}

func (s *Session) reportConsole(lease *v1alpha1.ClusterLease) {
	if lease.Status.ConsoleURL != "" {
		s.Printf("  Console:  %s\n  Password: %s --kubeadmin-password", lease.Status.ConsoleURL, s.LeaseCommand("kubeconfig", lease))
	}
}

// reportElapsed also writes to a pipe once a minute, because CI services stop silent jobs.
func (s *Session) reportElapsed(ctx context.Context, latest func() *v1alpha1.ClusterLease) {
	defer s.Status("")
	for start, tick := time.Now(), 1; sleep.For(ctx, time.Second); tick++ {
		lease, text := latest(), "Waiting for "+cmdutil.ShortDuration(time.Since(start).Round(time.Second))
		if position := lease.Status.QueuePosition; position > 0 {
			text += fmt.Sprintf(", position %d", position)
		}
		switch {
		case tick == 15 && lease.Status.BoundReason() == "":
			s.Printf("warning: lease %s: %s", LeaseKey(lease), boundCondition(lease))
		case tick%60 == 0 && !s.Terminal:
			s.Printf("%s", text)
		}
		s.Status(text)
	}
}

// reportTasks follows the instance that the lease is likely to get, if the user may read the pool's namespace.
func (s *Session) reportTasks(ctx context.Context, latest func() *v1alpha1.ClusterLease) {
	var reported string
	for pause := time.Second; sleep.For(ctx, pause); pause = taskInterval {
		instance, err := s.nextInstance(ctx, latest())
		if apierrors.IsForbidden(err) {
			return
		}
		if instance == nil {
			continue
		}
		if text := activity(instance, s.runningTasks(ctx, instance)); text != reported && ctx.Err() == nil {
			reported = text
			s.Printf("%s", text)
		}
	}
}

// activity describes an instance in phase Provisioning, which may not have started yet.
func activity(instance *v1alpha1.ClusterInstance, tasks []string) string {
	name := instance.Namespace + "/" + instance.Name
	switch instance.Status.ReadyReason() {
	case v1alpha1.ReasonWaitingForBudget:
		return "Instance " + name + " waits for budget"
	case v1alpha1.ReasonWaitingForHosts:
		return "Instance " + name + " waits for hosts"
	}
	text := "Provisioning " + name
	if len(tasks) > 0 {
		text += ": task " + strings.Join(tasks, ", ")
	}
	if host := instance.Status.Host; host != nil && host.Stage != "" {
		text += fmt.Sprintf(" (%s)", host.Stage)
	}
	// The controller may add what a running run waits for, such as the pull of a node image.
	if ready := meta.FindStatusCondition(instance.Status.Conditions, v1alpha1.ConditionReady); ready != nil && ready.Reason == string(v1alpha1.ReasonRunRunning) {
		if _, wait, found := strings.Cut(ready.Message, "; "); found {
			text += "; " + wait
		}
	}
	return text
}

// nextInstance returns the nth oldest provisioning instance for queue position n, or nil.
func (s *Session) nextInstance(ctx context.Context, lease *v1alpha1.ClusterLease) (*v1alpha1.ClusterInstance, error) {
	position := int(lease.Status.QueuePosition)
	if position == 0 {
		return nil, nil
	}
	list, err := s.Guest.ClusterInstances(lease.PoolNamespace()).List(ctx,
		metav1.ListOptions{LabelSelector: guestcluster.PoolLabel + "=" + lease.PoolName(), ResourceVersion: "0"})
	if err != nil {
		return nil, err
	}
	instances := slices.DeleteFunc(list.Items, func(i v1alpha1.ClusterInstance) bool { return i.Status.Phase != v1alpha1.InstanceProvisioning })
	if position > len(instances) {
		return nil, nil
	}
	slices.SortFunc(instances, func(a, b v1alpha1.ClusterInstance) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	})
	return &instances[position-1], nil
}

// runningTasks returns nothing when the TaskRuns cannot be read.
func (s *Session) runningTasks(ctx context.Context, instance *v1alpha1.ClusterInstance) []string {
	run := cmp.Or(instance.Status.SetupRun, instance.Status.Run)
	if run == nil {
		return nil
	}
	list, err := s.Dynamic.Resource(schema.GroupVersionResource{Group: "tekton.dev", Version: "v1", Resource: "taskruns"}).
		Namespace(instance.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "tekton.dev/pipelineRun=" + run.Name, ResourceVersion: "0"})
	if err != nil {
		return nil
	}
	var tasks []string
	for _, task := range list.Items {
		if _, completed, _ := unstructured.NestedString(task.Object, "status", "completionTime"); !completed {
			tasks = append(tasks, task.GetLabels()["tekton.dev/pipelineTask"])
		}
	}
	slices.Sort(tasks)
	return tasks
}
