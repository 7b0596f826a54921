package instance

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/pkg/reconciler/probe"
	"opdev.io/guestcluster/pkg/runs"
)

const maxVersion = 63

// accept takes the kubeconfig that the run left, or fails the instance. The
// steps' rights go first: what is read here must not change afterwards.
func (r *Reconciler) accept(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if err := r.revoke(ctx, i); err != nil {
		return err
	}
	secret, err := r.readHandoff(ctx, i)
	if err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	results, err := r.runResults(ctx, i)
	if err != nil {
		return err
	}
	if err := r.removeOtherServers(ctx, i, secret); err != nil {
		return err
	}
	problem := handoffProblem(i, secret)
	if problem == "" {
		endpoint, _ := publishedEndpoint(i, secret) // handoffProblem reports the error
		i.MarkExposure(i.Status.Exposure, endpoint)
		problem = resultsProblem(i, secret, results)
	}
	if problem == "" {
		if err := r.redirectKubeconfig(ctx, i, secret); err != nil {
			return err
		}
		if problem, err = r.provider(i).Verify(ctx, i, secret); err != nil {
			return err
		}
	}
	if problem != "" {
		r.markFailed(i, v1alpha1.ReasonHandoffInvalid, v1alpha1.FailureStatus{Run: i.Status.Run.Name, Message: problem})
		return nil
	}
	i.MarkProvisioned(version(secret, results))
	warnOfCatalogs(i, string(secret.Data[topology.CatalogWarningKey]))
	return nil
}

func warnOfCatalogs(i *v1alpha1.ClusterInstance, warning string) {
	const maxWarning = 1000
	if warning == "" {
		return
	}
	meta.SetStatusCondition(&i.Status.Conditions, metav1.Condition{
		Type: v1alpha1.ConditionCatalogsReady, Status: metav1.ConditionFalse, Reason: string(v1alpha1.ReasonCatalogNotReady),
		Message: v1alpha1.Truncate(runs.Redact(printable.Line(warning)), maxWarning),
	})
}

// removeOtherServers accepts the kubeconfigs of providers that list several addresses of a cluster.
// Lessees get only the current one, which becomes the endpoint. handoffProblem reports an invalid Secret.
func (r *Reconciler) removeOtherServers(ctx context.Context, i *v1alpha1.ClusterInstance, secret *corev1.Secret) error {
	if secret == nil || !metav1.IsControlledBy(secret, i) {
		return nil
	}
	fewer := kubeconfig.OfInstance(i, secret)
	if bytes.Equal(fewer, secret.Data[guestcluster.KubeconfigKey]) {
		return nil
	}
	secret.Data[guestcluster.KubeconfigKey] = fewer
	if _, err := r.kube.CoreV1().Secrets(i.Namespace).Update(ctx, secret, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("update Secret %s: %w", secret.Name, err)
	}
	return nil
}

// revoke deletes the rights of the steps. A straggler, of a run that vanished
// say, could otherwise rewrite the kubeconfig that a lease already has.
func (r *Reconciler) revoke(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	var errs []error
	for _, c := range rights(i, r.provider(i).Teardown(i)) {
		_, err := r.remove(ctx, i, c)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// readHandoff reads the kubeconfig Secret; it is nil with a NotFound error.
func (r *Reconciler) readHandoff(ctx context.Context, i *v1alpha1.ClusterInstance) (*corev1.Secret, error) {
	secret, err := r.kube.CoreV1().Secrets(i.Namespace).Get(ctx, i.KubeconfigSecretName(), metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("read Secret %s: %w", i.KubeconfigSecretName(), err)
	}
	return secret, nil
}

// runResults are read live: the informer's transform drops them. A pruned run has none.
func (r *Reconciler) runResults(ctx context.Context, i *v1alpha1.ClusterInstance) (map[string]string, error) {
	run, err := follow.Finder{Client: r.tekton, Namespace: i.Namespace}.Live(ctx, i.Status.Run)
	if run == nil {
		return nil, err
	}
	return runs.Results(run), nil
}

// handoffProblem says why a kubeconfig Secret is refused; nothing when it is good.
func handoffProblem(i *v1alpha1.ClusterInstance, secret *corev1.Secret) string {
	name := i.KubeconfigSecretName()
	if secret == nil {
		return fmt.Sprintf("Secret %s does not exist", name)
	}
	if !metav1.IsControlledBy(secret, i) {
		return fmt.Sprintf("Secret %s is not owned by this instance", name)
	}
	wrote := string(secret.Data[guestcluster.RunUIDKey])
	if wrote == "" && i.Status.Exposure == v1alpha1.ExposureExternal {
		return fmt.Sprintf("Secret %s was not filled by the run: write the keys %s and %s, as examples/external-cluster does", name, guestcluster.KubeconfigKey, guestcluster.RunUIDKey)
	}
	if wrote == "" {
		return fmt.Sprintf("Secret %s was not filled by the run: key %s is empty; end the Pipeline with Task publish-kubeconfig", name, guestcluster.RunUIDKey)
	}
	if wrote != string(i.Status.Run.UID) {
		return fmt.Sprintf("Secret %s was written for another run: key %s is not the UID of %s", name, guestcluster.RunUIDKey, i.Status.Run.Name)
	}
	if _, err := publishedEndpoint(i, secret); err != nil {
		return fmt.Sprintf("Secret %s: %s", name, runs.Redact(err.Error()))
	}
	return ""
}

// resultsProblem compares what the run says with what it wrote.
func resultsProblem(i *v1alpha1.ClusterInstance, secret *corev1.Secret, results map[string]string) string {
	endpoint, wrote, said := results[runs.ResultAPIEndpoint], writtenVersion(secret), results[runs.ResultOCPVersion]
	switch {
	case endpoint != "" && !probe.SameEndpoint(endpoint, i.ProvisioningEndpoint()):
		return fmt.Sprintf("result %s is %q, the assigned endpoint is %q", runs.ResultAPIEndpoint, v1alpha1.Truncate(endpoint, 256), i.ProvisioningEndpoint())
	case wrote != "" && said != "" && wrote != said:
		return fmt.Sprintf("result %s is %q, key %s of the Secret is %q", runs.ResultOCPVersion, v1alpha1.Truncate(said, maxVersion), guestcluster.OCPVersionKey, v1alpha1.Truncate(wrote, maxVersion))
	case version(secret, results) == "":
		return fmt.Sprintf("Secret %s has no key %s", secret.Name, guestcluster.OCPVersionKey)
	}
	return ""
}

func version(secret *corev1.Secret, results map[string]string) string {
	return v1alpha1.Truncate(printable.Text(cmp.Or(writtenVersion(secret), results[runs.ResultOCPVersion])), maxVersion)
}

// writtenVersion returns the version in the Secret, without the newline that a copy of a Tekton result file can have.
func writtenVersion(secret *corev1.Secret) string {
	return string(bytes.TrimSpace(secret.Data[guestcluster.OCPVersionKey]))
}
