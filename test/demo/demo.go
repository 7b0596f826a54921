package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"knative.dev/pkg/apis"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	poolNamespace = "clusters"
	ciNamespace   = "ci"
	// examplePool is the pool that examples/runs/ci-pipeline.yaml names.
	examplePool = "crc-pool"
	// demoLabel marks the runs that the next demo deletes.
	demoLabel = "example.com/demo"
)

type demo struct {
	*rigtest.Rig
	scene scene
	// slow: machines are emulated. One at a time is made, its successor not waited for.
	slow  bool
	began time.Time
	times []string
	// run is the name of the PipelineRun that this demo created.
	run   string
	lease *v1alpha1.ClusterLease
	// hosts is nil unless the topology is host or host-ha.
	hosts *rigtest.HostPool
	// cleanUp, if set, replaces the stopping of hosts.
	cleanUp func() error
	// result, if set, is printed instead of the times.
	result fmt.Stringer
}

func (d *demo) setUp(ctx context.Context) error {
	// An interrupted run would still hold its cluster.
	err := d.Tekton.TektonV1().PipelineRuns(ciNamespace).DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{LabelSelector: demoLabel})
	if err != nil {
		return fmt.Errorf("remove the runs of earlier demos: %w", err)
	}
	if err := d.scene.setUp(ctx, d); err != nil {
		return err
	}
	if err := d.Apply(ctx, "", "examples/ci-namespace.yaml"); err != nil {
		return err
	}
	d.say("applying acquire-cluster and release-cluster in namespace " + ciNamespace)
	return d.Apply(ctx, ciNamespace, "tasks/lessee/")
}

func (d *demo) waitForSpare(ctx context.Context) error {
	last := ""
	return rigtest.Wait(ctx, "a Ready cluster in pool "+d.scene.pool, d.scene.patience, func(ctx context.Context) (bool, string, error) {
		pool, err := d.Guest.GuestclusterV1alpha1().ClusterPools(d.scene.poolNamespace()).Get(ctx, d.scene.pool, metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		s := pool.Status
		text := fmt.Sprintf("pool: %d available, %d provisioning, %d failed", s.AvailableInstances, s.ProvisioningInstances, s.FailedInstances)
		if s.LastFailure != nil {
			text += "; last failure: " + s.LastFailure.Message
		}
		for _, c := range s.Conditions {
			if c.Type == v1alpha1.ConditionReady && c.Status == metav1.ConditionFalse {
				text += "; " + c.Reason + ": " + c.Message
			}
		}
		if text != last {
			d.say(text)
			last = text
		}
		return s.AvailableInstances > 0, text, d.noteTimes(ctx, s.AvailableInstances > 0)
	})
}

func (d *demo) runPipeline(ctx context.Context) error {
	if err := d.startRun(ctx); err != nil {
		return err
	}
	d.mark("PipelineRun " + d.run + " created")
	seen := map[string]string{}
	return rigtest.Wait(ctx, "the end of PipelineRun "+d.run, 15*time.Minute, func(ctx context.Context) (bool, string, error) {
		return d.follow(ctx, seen)
	})
}

// startRun applies the scene's Pipeline and creates its run.
func (d *demo) startRun(ctx context.Context) error {
	pipeline, pipelineErr := os.ReadFile(filepath.Join(d.Root, d.scene.file))
	runFile := cmp.Or(d.scene.run, filepath.Join("examples", "runs", filepath.Base(d.scene.file)))
	text, runErr := os.ReadFile(filepath.Join(d.Root, runFile))
	site := strings.NewReplacer("value: "+examplePool, "value: "+d.scene.pool, rigtest.ExampleApp, rigtest.RigApp,
		exampleRepositories, rigRepositories)
	run := &pipelinev1.PipelineRun{}
	if err := errors.Join(pipelineErr, runErr, yaml.UnmarshalStrict([]byte(site.Replace(string(text))), run)); err != nil {
		return err
	}
	if err := d.ApplyText(ctx, "", string(pipeline)); err != nil {
		return err
	}
	metav1.SetMetaDataLabel(&run.ObjectMeta, demoLabel, "true")
	created, err := d.Tekton.TektonV1().PipelineRuns(ciNamespace).Create(ctx, run, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	d.run = created.Name
	return nil
}

// follow marks every change of the lease and of the run's tasks.
func (d *demo) follow(ctx context.Context, seen map[string]string) (bool, string, error) {
	run, err := d.Tekton.TektonV1().PipelineRuns(ciNamespace).Get(ctx, d.run, metav1.GetOptions{})
	if err != nil {
		return false, "", err
	}
	note := func(what, state string) {
		if state != "" && seen[what] != state {
			seen[what] = state
			d.mark(what + ": " + state)
		}
	}
	if err := d.followLease(ctx, run.UID, note); err != nil {
		return false, "", err
	}
	tasks, err := d.Tekton.TektonV1().TaskRuns(ciNamespace).List(ctx, metav1.ListOptions{LabelSelector: "tekton.dev/pipelineRun=" + d.run})
	if err != nil {
		return false, "", err
	}
	for _, t := range tasks.Items {
		note("task "+t.Labels["tekton.dev/pipelineTask"], stateOf(t.Status.GetCondition(apis.ConditionSucceeded)))
	}
	condition := run.Status.GetCondition(apis.ConditionSucceeded)
	if !run.IsDone() {
		return false, "running", nil
	}
	note("PipelineRun", stateOf(condition))
	d.noteTasks(tasks.Items)
	if !run.IsSuccessful() {
		return false, "", fmt.Errorf("the run %w: %s: %s", rigtest.ErrFailed, condition.Reason, condition.Message)
	}
	return true, "", d.checkRun(run)
}

func (d *demo) followLease(ctx context.Context, holder types.UID, note func(what, state string)) error {
	leases, err := d.Guest.GuestclusterV1alpha1().ClusterLeases(ciNamespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for i := range leases.Items {
		l := &leases.Items[i]
		if l.Spec.HolderRef == nil || l.Spec.HolderRef.UID != holder {
			continue
		}
		d.lease = l
		if l.Status.Phase != "" {
			note("lease", string(l.Status.Phase)+" ("+string(l.Status.BoundReason())+")")
		}
	}
	return nil
}

func (d *demo) checkRun(run *pipelinev1.PipelineRun) error {
	if d.lease == nil || d.lease.Status.InstanceRef == nil {
		return errors.New("no lease of the run was ever bound")
	}
	d.say(fmt.Sprintf("tested on %s (version %s) at %s", d.lease.Status.InstanceRef.Name, d.lease.Status.OCPVersion, d.lease.Status.APIEndpoint))
	return nil
}

func (d *demo) checkReplaced(ctx context.Context) error {
	old := d.lease.Status.InstanceRef
	instances := d.Guest.GuestclusterV1alpha1().ClusterInstances(old.Namespace)
	err := rigtest.Wait(ctx, "deletion of instance "+old.Name, 3*time.Minute, func(ctx context.Context) (bool, string, error) {
		i, err := instances.Get(ctx, old.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) || (err == nil && i.UID != old.UID) {
			return true, "", nil
		}
		return false, "it still exists", err
	})
	if err != nil {
		return err
	}
	d.mark(fmt.Sprintf("instance %s (UID %s): deleted", old.Name, old.UID))
	if !d.slow {
		if err := d.waitForSpare(ctx); err != nil {
			return err
		}
	}
	return rigtest.Wait(ctx, "a replacement instance", time.Minute, func(ctx context.Context) (bool, string, error) {
		list, err := d.instances(ctx)
		if err != nil {
			return false, "", err
		}
		for _, i := range list.Items {
			if i.Spec.ClaimRef == nil && (i.IsReady() || d.slow) {
				d.mark(fmt.Sprintf("instance %s (UID %s): %s for the next lease", i.Name, i.UID, i.Status.Phase))
				return true, "", nil
			}
		}
		return false, "none exists", nil
	})
}

func stateOf(c *apis.Condition) string {
	if c == nil {
		return ""
	}
	return c.Reason
}

func (d *demo) mark(text string) {
	d.say(fmt.Sprintf("at %.1f s: %s", time.Since(d.began).Seconds(), text))
}

func (d *demo) say(text string) {
	fmt.Println("           " + text)
}
