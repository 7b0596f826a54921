// Package provisionpod is the step provision-pod: it waits until an instance's node pods
// have booted, checks them, and has package formcluster form the cluster through pods/exec.
package provisionpod

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/base/podlog"
	"opdev.io/guestcluster/internal/base/podrecord"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/formcluster"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "provision-pod",
		Short: "form a cluster in node pods and publish its kubeconfig",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			filter := &secretFilter{progress: progress, hide: podlog.Filter(nil)}
			bootNodes := func(ctx context.Context, attempt formcluster.Attempt) (*formcluster.Booted, error) {
				return boot(ctx, attempt, filter)
			}
			filter.Runner = formcluster.OnImage(flags, filter, bootNodes)
			return filter
		},
	}
}

func boot(ctx context.Context, attempt formcluster.Attempt, filter *secretFilter) (*formcluster.Booted, error) {
	job, booted, err := load(attempt.IdentityDir)
	if err != nil {
		return nil, step.UserError("%w", err)
	}
	filter.learn(job.Files)
	for _, warning := range podnode.Warnings(job) {
		fmt.Fprintln(attempt.Progress, "warning: template.pod."+warning)
	}
	client, err := bootstrap.NewClient(attempt.Config)
	if err != nil {
		return nil, fmt.Errorf("create a client: %w", err)
	}
	var nodes []*node
	for i, pod := range job.Pods {
		nodes = append(nodes, &node{Attempt: attempt, client: client, job: job, index: i, pod: pod})
	}
	if err := each(ctx, nodes, (*node).waitForBoot); err != nil {
		return nil, err
	}
	if err := each(ctx, nodes, func(n *node, ctx context.Context) error { return n.inspect(ctx, nodes) }); err != nil {
		return nil, err
	}
	if err := complete(booted, job, nodes); err != nil {
		return nil, step.UserError("%w", err)
	}
	warnOfNameServers(booted.Cluster, nodes)
	if err := each(ctx, nodes, func(n *node, ctx context.Context) error { return n.customize(ctx, booted.Cluster) }); err != nil {
		return nil, err
	}
	return booted, nil
}

// load reads and validates all input that needs no node.
func load(identityDir string) (*podjob.Job, *formcluster.Booted, error) {
	job := &podjob.Job{}
	raw, err := os.ReadFile(filepath.Join(identityDir, podjob.Key))
	if err == nil {
		err = json.Unmarshal(raw, job)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("read the job from the identity Secret: %w", err)
	}
	for n := range job.Files {
		if job.Files[n].Data, err = os.ReadFile(filepath.Join(identityDir, podjob.FileKey(n))); err != nil {
			return nil, nil, fmt.Errorf("read a file from the identity Secret: %w", err)
		}
	}
	if len(job.Pods) != int(job.Template.Workers)+1 {
		return nil, nil, errors.New("the job must list one pod for the control plane and one for each worker")
	}
	if err := podnode.Validate(job); err != nil {
		return nil, nil, err
	}
	booted := &formcluster.Booted{RegistryHosts: job.RegistryHosts, EnforcePolicies: job.Template.NetworkPolicies == v1alpha1.NetworkPoliciesEnforce}
	if booted.Egress, err = egress.Load(identityDir); err != nil {
		return nil, nil, err
	}
	record, err := podnode.Record(job)
	if err != nil {
		return nil, nil, err
	}
	// The record comes first, so that no webhook or policy of the manifests can refuse it.
	for _, files := range []map[string]string{{podrecord.Key: record}, job.Manifests} {
		objects, err := manifest.Parse(files)
		if err != nil {
			return nil, nil, err
		}
		booted.Manifests = append(booted.Manifests, objects...)
	}
	return job, booted, nil
}

// each works on a bounded number of nodes at once. The first error cancels the others and names its node.
func each(ctx context.Context, nodes []*node, work func(*node, context.Context) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(nodes[0].Parallel)
	for _, n := range nodes {
		group.Go(func() error {
			if err := work(n, ctx); err != nil {
				return fmt.Errorf("node %s (pod %s): %w", podnode.Name(n.index), n.pod, err)
			}
			return nil
		})
	}
	return group.Wait()
}
