package acquire

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/pkg/steps/internal/management"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// probeTimeout limits one request to the leased cluster. A firewall drops packets without an answer.
const probeTimeout = 10 * time.Second

// connectRemote turns the clients and the holder to the management cluster, if the pod runs in another.
func (a *Acquirer) connectRemote(ctx context.Context) (err error) {
	if !a.Holder.Remote {
		return nil
	}
	source := management.Source{
		Local: a.local.Config, Namespace: a.local.Namespace, Secret: a.managementSecret,
		Patience: a.Grace, Pause: a.Pause, Clock: clock.RealClock{},
	}
	a.remote, err = source.Connect(ctx, a.Progress)
	if err != nil {
		return err
	}
	ttl, _ := lessee.ParseDuration(a.TTL) // validate has seen it.
	a.remote.WarnOfExpiry(a.AcquireTimeout+ttl, a.Progress)
	a.Holder.Namespace = a.remote.Namespace
	// Nothing else tells the pool's owner whose lease it is.
	a.RequestedBy = cmp.Or(a.RequestedBy, a.local.Namespace+"/"+a.owner().Name)
	return a.connectLeases(a.remote.Config)
}

// owner is the run that the local Secret is deleted with.
func (a *Acquirer) owner() metav1.OwnerReference {
	h := a.Holder
	if h.Bare() {
		return metav1.OwnerReference{APIVersion: "tekton.dev/v1", Kind: "TaskRun", Name: h.RunName, UID: types.UID(h.RunUID)}
	}
	return metav1.OwnerReference{
		APIVersion: "tekton.dev/v1", Kind: "PipelineRun", Name: h.PipelineRun, UID: types.UID(h.PipelineRunUID),
	}
}

// boundInVain reports whether this task has got a cluster from another management cluster, but cannot deliver it.
func (a *Acquirer) boundInVain(lease *v1alpha1.ClusterLease) bool {
	return a.Holder.Remote && lease.Status.Phase == v1alpha1.LeaseBound && a.ofThisTask(lease)
}

// deliverRemote writes the results, which name a local copy of the lease's Secret.
func (a *Acquirer) deliverRemote(ctx context.Context, lease *v1alpha1.ClusterLease) (err error) {
	defer func() {
		if err != nil && !a.expectsRetry() {
			a.abandon()
		}
	}()
	err = a.writeKubeconfig(ctx, lease)
	if err != nil {
		return err
	}
	a.say("%s", a.Holder.BoundMessage(lease))
	name, err := a.copySecret(ctx, lease)
	if err != nil {
		return err
	}
	a.say("copied its Secret to %s/%s in this cluster", a.local.Namespace, name)
	local := lease.DeepCopy()
	local.Status.KubeconfigSecretRef = &v1alpha1.LocalReference{Name: name}
	return step.WriteResults(a.results(local)...)
}

// copySecret returns the name of the copy. That name has the lease's UID, so a Secret that exists
// has the same content, and the step needs no permission to read or replace it.
func (a *Acquirer) copySecret(ctx context.Context, lease *v1alpha1.ClusterLease) (string, error) {
	var source *corev1.Secret
	err := step.Retry(ctx, a.Pause, a.Progress, func(ctx context.Context) (err error) {
		source, err = a.Secrets.Get(ctx, lease.AccessSecretName())
		return a.classify("read the lease's Secret", err)
	})
	if err != nil {
		return "", err
	}
	content, err := kubeconfig.OfLease(lease, source)
	if err != nil {
		return "", step.InfraError("%w", err)
	}
	err = a.probe(ctx, lease, content)
	if err != nil {
		return "", err
	}
	source.Data[guestcluster.KubeconfigKey] = content
	secret := &corev1.Secret{
		Name:   fmt.Sprintf("%s-%.8s", source.Name, lease.UID),
		Labels: source.Labels, Annotations: source.Annotations, OwnerReferences: []metav1.OwnerReference{a.owner()},
		Data: source.Data,
	}
	secrets, err := kube.NewObjects[corev1.Secret](a.local.Config, corev1.SchemeGroupVersion.WithResource("secrets"), a.local.Namespace)
	if err != nil {
		return "", err
	}
	return secret.Name, step.Retry(ctx, a.Pause, a.Progress, func(ctx context.Context) error {
		_, err := secrets.Create(ctx, secret)
		if apierrors.IsAlreadyExists(err) {
			return nil
		}
		return kube.Classify("create Secret "+secret.Name, err, management.RoleAdvice)
	})
}

// probe fails unless the leased cluster's API server answers this pod. Any answer counts.
func (a *Acquirer) probe(ctx context.Context, lease *v1alpha1.ClusterLease, content []byte) error {
	file, err := kubeconfig.Parse(content)
	if err != nil {
		return step.InfraError("%w", err)
	}
	config := file.RESTConfig()
	config.Timeout = probeTimeout
	endpoint, _ := url.Parse(config.Host) // Parse has checked it
	if strings.HasSuffix(endpoint.Hostname(), ".svc") {
		return step.UserError("the endpoint %s of pool %s exists only inside the management cluster: %s",
			config.Host, lease.PoolKey(), topology.ExposeAdvice(v1alpha1.ClusterType(lease.Status.Topology)))
	}
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return step.InfraError("create a client for the leased cluster: %w", err)
	}
	patience, cancel := context.WithTimeout(ctx, a.Grace)
	defer cancel()
	err = step.Retry(patience, a.Pause, a.Progress, func(context.Context) error {
		response, err := client.Get(config.Host + "/version")
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
	if step.ExitCode(err) == step.ExitTimeout {
		return step.InfraError("this cluster cannot reach the endpoint %s of pool %s: "+
			"check the pool's template.exposure and allowedSourceRanges, and the firewalls: %w", config.Host, lease.PoolKey(), err)
	}
	return err
}
