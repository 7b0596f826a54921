package instance

import (
	"context"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/runs"
)

// checkHooks keeps a cluster from being provisioned that could not be set up or deprovisioned.
func (r *Reconciler) checkHooks(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if err := r.catalog.CheckDeprovision(i.Spec.Type, i.Spec.Provisioning, &i.Spec.Template); err != nil {
		return waitForCatalog(err)
	}
	_, err := r.setupPipeline(ctx, i)
	return err
}

// createRun creates or adopts a setup or deprovision run and its ServiceAccount.
func (r *Reconciler) createRun(ctx context.Context, i *v1alpha1.ClusterInstance, want *pipelinev1.PipelineRun) (types.UID, error) {
	account := &corev1.ServiceAccount{ObjectMeta: i.ChildMeta(want.Spec.TaskRunTemplate.ServiceAccountName)}
	if _, err := provider.Ensure(ctx, r.kube.CoreV1().ServiceAccounts(i.Namespace), i, "ServiceAccount", account.Name, provider.IfFresh(ctx, r.client, i, account)); err != nil {
		return "", err
	}
	run, err := provider.Ensure(ctx, r.tekton.TektonV1().PipelineRuns(i.Namespace), i, "PipelineRun", want.Name, provider.IfFresh(ctx, r.client, i, want))
	if err != nil {
		return "", err
	}
	return run.UID, nil
}

// observeRun adds the state of a recorded run to facts, and diagnoses it. The run is nil if it is gone.
func (r *Reconciler) observeRun(ctx context.Context, i *v1alpha1.ClusterInstance, status *v1alpha1.RunStatus, facts *plan.RunFacts) (*pipelinev1.PipelineRun, v1alpha1.FailureStatus, error) {
	run, err := r.finder(i).Recorded(ctx, status, i)
	if run == nil {
		return nil, v1alpha1.FailureStatus{Run: status.Name}, err
	}
	taskRuns, err := r.finder(i).Stand(ctx, run, facts)
	return run, runs.Diagnose(run, taskRuns), err
}

// hookChildren lists what is created for setup and deprovisioning, except the runs.
func hookChildren(i *v1alpha1.ClusterInstance) (list []provider.Child) {
	accounts := corev1.SchemeGroupVersion.WithResource("serviceaccounts")
	if i.Status.SetupRun != nil {
		list = append(list, provider.Child{Resource: accounts, Kind: "ServiceAccount", Name: i.SetupName()})
	}
	if i.Status.Deprovision == nil && specifiedDeprovision(i) == "" {
		return list
	}
	return append(list, deprovisionStepsBinding(i),
		provider.Child{Resource: provider.RoleBindings, Kind: "RoleBinding", Name: i.DeprovisionName()},
		provider.Child{Resource: roleGVR, Kind: "Role", Name: i.DeprovisionName()},
		provider.Child{Resource: accounts, Kind: "ServiceAccount", Name: i.DeprovisionName()},
		provider.Child{Resource: provider.Secrets, Kind: "Secret", Name: i.StateSecretName()},
	)
}

// recordedRuns names the provisioning and setup runs of all attempts.
func recordedRuns(i *v1alpha1.ClusterInstance) (names []string) {
	add := func(last *v1alpha1.RunStatus, name func(int32) string) {
		for attempt := int32(0); last != nil && attempt <= last.Attempt; attempt++ {
			names = append(names, name(attempt))
		}
	}
	add(i.Status.Run, i.RunName)
	add(i.Status.SetupRun, i.SetupRunName)
	return names
}
