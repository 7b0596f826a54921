package instance

import (
	"context"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// checkHooks keeps a cluster from being provisioned that could not be set up or deprovisioned.
func (r *Reconciler) checkHooks(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if err := r.catalog.CheckDeprovision(i.Spec.Type, i.Spec.Provisioning, &i.Spec.Template); err != nil {
		return err
	}
	return setupError(r.catalog.CheckSetup(ctx, i.Namespace, i.Spec.Type, i.Spec.Provisioning, &i.Spec.Template))
}

// withAccount creates the ServiceAccount of a setup or deprovision run, and returns the run.
func (r *Reconciler) withAccount(ctx context.Context, i *v1alpha1.ClusterInstance, run *pipelinev1.PipelineRun) (*pipelinev1.PipelineRun, error) {
	account := &corev1.ServiceAccount{ObjectMeta: i.ChildMeta(run.Spec.TaskRunTemplate.ServiceAccountName)}
	_, err := kit.EnsureOwned(ctx, r.kube.CoreV1().ServiceAccounts(i.Namespace), kit.InstanceOwner(ctx, r.client, i), "ServiceAccount", account)
	return run, err
}

// hookChildren lists what is created for setup and deprovisioning, except the runs.
func hookChildren(i *v1alpha1.ClusterInstance) (list []provider.Child) {
	accounts := corev1.SchemeGroupVersion.WithResource("serviceaccounts")
	if i.Status.SetupRun != nil {
		list = append(list, provider.Child{Resource: accounts, Kind: "ServiceAccount", Name: i.SetupName()})
	}
	if p := i.Spec.Provisioning; p != nil && p.Pipeline != "" { // its pool may have named a deprovision Pipeline for a while
		list = append(list, deprovisionStepsBinding(i))
	}
	if i.Status.Deprovision == nil && specifiedDeprovision(i) == "" {
		return list
	}
	return append(list,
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
