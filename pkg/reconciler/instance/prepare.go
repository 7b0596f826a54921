package instance

import (
	"context"
	"fmt"

	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/runs"
)

// authorise asks for the namespace's label and the admin's RoleBinding.
func (r *Reconciler) authorise(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	ns, err := r.namespaces.Get(i.Namespace)
	if err != nil {
		return fmt.Errorf("read namespace %s: %w", i.Namespace, err)
	}
	if optIn := plan.NamespaceOptedIn(ns); !optIn.OK {
		return &provider.WaitError{Reason: optIn.Reason, Message: optIn.Message, Denied: true}
	}
	command, ok, err := r.access.Instances(ctx, i.Namespace, i.Spec.Type)
	if err != nil {
		return err
	}
	if !ok {
		return &provider.WaitError{Reason: v1alpha1.ReasonAccessMissing, Denied: true, After: provider.RetryInterval, Message: plan.AccessMissing(i.Namespace, command)}
	}
	i.MarkAllowed()
	return nil
}

// assign fixes the endpoint; it is written before anything is made.
func (r *Reconciler) assign(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if err := r.authorise(ctx, i); err != nil {
		return err
	}
	if problem := plan.TemplateProblem(i.Spec.Type, &i.Spec.Template); problem != "" {
		return &provider.RefusedError{Reason: v1alpha1.ReasonInvalidTemplate, Message: problem}
	}
	if fits := r.provider(i).CheckNamespace(i.Namespace); !fits.OK {
		return &provider.RefusedError{Reason: fits.Reason, Message: fits.Message}
	}
	if err := r.provider(i).Admit(ctx, i); err != nil {
		return err
	}
	exposure, err := r.chooseExposure(ctx, i)
	if err != nil {
		return err
	}
	endpoint, err := r.assignedEndpoint(ctx, i, exposure)
	if err != nil {
		return err
	}
	i.MarkAssigned(endpoint, i.KubeconfigSecretName())
	i.MarkExposure(exposure, endpoint)
	if exposure == v1alpha1.ExposureClusterIP {
		i.MarkExposure(exposure, i.ProvisioningEndpoint())
	}
	i.MarkProvisioning(v1alpha1.ReasonPreparing, "the endpoint is assigned")
	return nil
}

// prepare makes the children and starts the run of the current attempt.
func (r *Reconciler) prepare(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if err := r.authorise(ctx, i); err != nil {
		return err
	}
	if err := r.catalog.CheckVirtualization(i.Spec.Type, r.clock.Now()); err != nil {
		return waitForCatalog(err)
	}
	if i.Status.Exposure.IsService() && i.Status.APIEndpoint == "" {
		return r.reserveEndpoint(ctx, i)
	}
	setup, err := r.provider(i).Prepare(ctx, i)
	if err != nil {
		return err
	}
	pipeline, tasks, err := r.catalog.Lookup(v1alpha1.PipelineName(i.Spec.Type, i.Spec.Provisioning))
	if err != nil {
		return waitForCatalog(err)
	}
	if err := r.checkHooks(ctx, i); err != nil {
		return err
	}
	in := runs.Input{Instance: i, Pipeline: pipeline, Tasks: tasks, Timeout: runs.Timeout(i.Spec.Provisioning), Now: r.clock.Now()}
	if last := i.Status.Run; last != nil {
		in.Attempt = last.Attempt
		if last.StartedAt != nil {
			in.Timeout = plan.TimeLeft(last.StartedAt.Time, r.clock.Now(), in.Timeout)
		}
	}
	run, err := runs.Build(in)
	if err != nil {
		return waitForCatalog(err)
	}
	if len(setup.Credentials) > 0 {
		runs.BindCredentials(run, setup.Credentials)
	}
	if err := provider.CheckFresh(ctx, r.client, i); err != nil {
		return err
	}
	if err := r.makeChildren(ctx, i, pipeline.Annotations[guestcluster.StepRoleAnnotation], setup); err != nil {
		return err
	}
	if name := specifiedDeprovision(i); name != "" && i.Status.Deprovision == nil {
		i.MarkDeprovisionRequired(name) // stored before the run exists, so no crash can hide a run
		return nil
	}
	return r.startRun(ctx, i, run, in.Attempt)
}

func waitForCatalog(err error) error {
	reason := catalog.Reason(err)
	switch reason {
	case "":
		return err
	case v1alpha1.ReasonVirtualizationMissing, v1alpha1.ReasonHyperShiftMissing:
		return &provider.WaitError{Reason: reason, Message: err.Error(), After: catalog.VirtualizationPause}
	}
	return &provider.WaitError{Reason: reason, Message: err.Error()}
}
