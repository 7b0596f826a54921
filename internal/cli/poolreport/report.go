// Package poolreport writes the bug report of a pool. It reads the management cluster with its caller's permissions.
package poolreport

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/cli/check"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/describe"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/diagnostics"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/redact"
)

type reporter struct {
	diagnostics.Report
	*cmdutil.Clients
	api  rest.Interface
	pool *v1alpha1.ClusterPool
}

// Write saves the report in dir. What it cannot read is listed in the Summary, and is no error.
func Write(ctx context.Context, c *cmdutil.Clients, pool *v1alpha1.ClusterPool, dir string, limits diagnostics.Limits) (diagnostics.Summary, error) {
	return diagnostics.Assemble(ctx, c.Config, dir, limits, func(ctx context.Context, report diagnostics.Report) {
		r := &reporter{Report: report, Clients: c, api: c.Core.RESTClient(), pool: pool}
		// A failed instance can be deleted at any moment, and the limits should omit the least useful parts.
		tree := r.describe(ctx)
		r.savePool()
		broken, ready := r.instances(ctx)
		r.saveInstances(ctx, broken)
		r.versions(ctx)
		r.check(ctx)
		r.controllerLog(ctx)
		r.otherRuns(ctx, tree)
		r.saveInstances(ctx, ready)
	})
}

// describe shows no live log, because those need the redaction of stepLogs.
func (r *reporter) describe(ctx context.Context) *describe.Node {
	describer := describe.Describer{Core: r.Core, Clock: r.Clock, Tail: math.MaxInt32, OnlyKeptLogs: true}
	tree, err := describer.Describe(ctx, r.pool.Namespace, "pool/"+r.pool.Name)
	if err != nil {
		r.Missing("describe.txt", err)
		return &describe.Node{}
	}
	r.Text("describe.txt", tree.Text(describe.ASCII))
	r.reportUnread(tree)
	return tree
}

func (r *reporter) reportUnread(n *describe.Node) {
	for _, unread := range n.Unread {
		r.Missing("describe.txt", errors.New(unread))
	}
	for _, child := range n.Children {
		r.reportUnread(child)
	}
}

func (r *reporter) check(ctx context.Context) {
	result, err := check.Run(ctx, r.Config, r.HTTP, check.Request{Namespace: r.pool.Namespace, Clock: r.Clock})
	r.Missing("check.txt", err)
	if err == nil {
		r.Text("check.txt", result.Text())
	}
}

// savePool omits the values of params, which can be credentials that no pattern recognizes.
func (r *reporter) savePool() {
	pool := r.pool.DeepCopy()
	pool.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind("ClusterPool"))
	hideParams(pool.Spec.Template.Params)
	if pool.Spec.Template.Setup != nil {
		hideParams(pool.Spec.Template.Setup.Params)
	}
	object, _ := json.Marshal(pool) // API objects always encode
	r.Object("pool.yaml", object)
}

func hideParams(params map[string]v1alpha1.ParamValue) {
	for name := range params {
		params[name] = redact.Mark
	}
}

// instances returns those of the pool. The failed ones are the first of those that are not Ready.
func (r *reporter) instances(ctx context.Context) (broken, ready []*v1alpha1.ClusterInstance) {
	list, err := kubeapi.List[*v1alpha1.ClusterInstance](ctx, r.api, kubeapi.Instances, r.pool.Namespace, "")
	r.Missing("instances", err)
	for _, i := range list.Items {
		switch {
		case i.Standalone() || i.Spec.PoolRef.UID != r.pool.UID:
		case i.IsFailed():
			broken = slices.Insert(broken, 0, i)
		case !i.IsReady():
			broken = append(broken, i)
		default:
			ready = append(ready, i)
		}
	}
	return broken, ready
}

func (r *reporter) saveInstances(ctx context.Context, instances []*v1alpha1.ClusterInstance) {
	for _, i := range instances {
		dir := path.Join("instances", i.Name)
		gathered, err := kubeapi.Get[corev1.ConfigMap](ctx, r.api, kubeapi.ConfigMaps, i.Namespace, i.GatherName())
		if !apierrors.IsNotFound(err) {
			r.Missing(path.Join(dir, "gathered"), err)
		}
		for key, text := range gathered.Data {
			r.Text(path.Join(dir, "gathered", key), text)
		}
		r.instanceLogs(ctx, dir, i)
		if i.Status.HyperShift != nil {
			r.Workloads(ctx, path.Join(dir, "control-plane"), i.ControlPlaneNamespace())
		}
	}
}
