// Package management connects the Tasks for CI to the management cluster, which need not be the one in which they run,
// and explains why a request to it has failed.
package management

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/url"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/citoken"
	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/internal/base/serverstart"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// RoleAdvice follows an error about a missing permission in the cluster of the run.
const RoleAdvice = "edit the release's remote-role.yaml as its comments say, and apply it in this namespace"

// Source says where the kubeconfig of the management cluster is.
type Source struct {
	// Local is the cluster of the run, in which Namespace has Secret.
	Local             *rest.Config
	Namespace, Secret string
	// Patience limits the wait for the first answer, and Pause is the backoff within it.
	Patience time.Duration
	Pause    wait.Backoff
	Clock    clock.PassiveClock
}

// Cluster is a management cluster other than that of the run.
type Cluster struct {
	Config *rest.Config
	// Namespace has the leases.
	Namespace string

	secret string
	clock  clock.PassiveClock
}

// Connect reads the kubeconfig, and returns once the management cluster has accepted a request.
func (s Source) Connect(ctx context.Context, progress io.Writer) (*Cluster, error) {
	secrets, err := kube.NewSecrets(s.Local, s.Namespace)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.Patience)
	defer cancel()
	var cluster *Cluster
	var guard serverstart.Guard
	err = step.Retry(ctx, s.Pause, progress, func(ctx context.Context) error {
		secret, err := secrets.Get(ctx, s.Secret)
		if err != nil {
			return kube.Classify("read the Secret that param management-secret names", err, RoleAdvice)
		}
		cluster, err = fromSecret(secret)
		if err != nil {
			return step.UserError("Secret %s/%s: %w; to write one, run this on the management cluster: "+
				"kubectl guestcluster ci-kubeconfig -n NAMESPACE", s.Namespace, s.Secret, err)
		}
		cluster.clock = s.Clock
		cluster.Config.Wrap(guard.Wrap)
		return cluster.check(ctx)
	})
	return cluster, err
}

// fromSecret takes the key kubeconfig, or the only key: kubectl create secret names a key after its file.
func fromSecret(secret *corev1.Secret) (*Cluster, error) {
	raw, found := secret.Data[guestcluster.KubeconfigKey]
	if !found && len(secret.Data) != 1 {
		return nil, errors.New("it has no key " + guestcluster.KubeconfigKey)
	}
	for _, value := range secret.Data {
		if !found {
			raw = value
		}
	}
	file, err := kubeconfig.Parse(savedtext.Normalize(raw))
	if err != nil {
		return nil, err
	}
	if file.Namespace() == "" {
		return nil, errors.New("the current context of the kubeconfig names no namespace for the leases")
	}
	return &Cluster{Config: file.RESTConfig(), Namespace: file.Namespace(), secret: secret.Name}, nil
}

func (c *Cluster) check(ctx context.Context) error {
	leases, err := kube.Leases(c.Config, c.Namespace)
	if err != nil {
		return err
	}
	_, err = leases.List(ctx, metav1.ListOptions{Limit: 1})
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case untrusted:
		return step.UserError("the kubeconfig in Secret %s does not trust the management cluster: %w; %s", c.secret, err, c.renewal())
	case apierrors.IsNotFound(err):
		return step.UserError("Guestcluster is not installed at %s: Secret %s must have a kubeconfig for the cluster with the pools",
			c.Config.Host, c.secret)
	}
	return c.classify("list leases", err)
}

func (c *Cluster) classify(doing string, err error) error {
	_, unanswered := errors.AsType[*url.Error](err)
	expired := citoken.Parse(c.Config.BearerToken).Expired(c.clock.Now())
	switch {
	case unanswered:
		return fmt.Errorf("%s: this pod cannot reach the management cluster at %s: %w", doing, c.Config.Host, err)
	case apierrors.IsUnauthorized(err) && expired != "":
		return step.UserError("%s: the token in Secret %s %s; %s", doing, c.secret, expired, c.renewal())
	case apierrors.IsUnauthorized(err): // An API server that starts can refuse a valid token for a moment.
		return fmt.Errorf("%s: the management cluster refuses the credentials in Secret %s, which may be revoked; %s",
			doing, c.secret, c.renewal())
	}
	return kube.Classify(doing, err, "on the management cluster, run: kubectl guestcluster init --ci "+c.Namespace)
}

// WarnOfExpiry prints a warning if the token expires within a week, or before a lease that lasts so long can be released.
func (c *Cluster) WarnOfExpiry(lasting time.Duration, progress io.Writer) {
	expiring := citoken.Parse(c.Config.BearerToken).Expiring(c.clock.Now(), lasting)
	if expiring != "" {
		fmt.Fprintf(progress, "warning: the token in Secret %s %s; %s\n", c.secret, expiring, c.renewal())
	}
}

func (c *Cluster) renewal() string {
	return "replace it with the file that this writes on the management cluster: kubectl guestcluster ci-kubeconfig -n " + c.Namespace
}
