package publishkubeconfig

import (
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"net"
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/appsroutes"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt/hosted"
)

// Secrets is what the step does with Secrets.
type Secrets interface {
	Get(ctx context.Context, name string) (*corev1.Secret, error)
	SetData(ctx context.Context, seen *corev1.Secret, data map[string][]byte) error
}

// Publisher is the step.
type Publisher struct {
	Options
	Secrets  Secrets
	Clusters *kube.Objects[hyperv1.HostedCluster]
	Progress io.Writer
	// Pause is the back-off between tries.
	Pause wait.Backoff
	// Dial reaches the guest; nil is the network.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// now is the clock; nil is the real one.
	now func() time.Time
}

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "publish-kubeconfig",
		Short: "wait for the guest API and publish its kubeconfig",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			p := &Publisher{Progress: progress, Pause: step.Backoff()}
			p.Bind(flags)
			return kube.Connected(p, p.connect)
		},
	}
}

func (p *Publisher) connect(config *rest.Config) (err error) {
	if p.Secrets, err = kube.NewSecrets(config, p.Namespace); err != nil {
		return err
	}
	clients, err := hosted.NewClients(config, p.Namespace)
	p.Clusters = clients.Clusters
	return err
}

// Run waits for the guest, fills the Secret and writes the results.
func (p *Publisher) Run(ctx context.Context) error {
	if err := p.validate(); err != nil {
		return err
	}
	id, err := p.readIdentity()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	id, version, err := p.waitForGuest(ctx, id)
	if err != nil {
		return err
	}
	fmt.Fprintf(p.Progress, "guest API answers at %s, version %s\n", p.endpoint(), version)
	warning, err := p.waitForCatalogs(ctx, id)
	if err != nil {
		return err
	}
	if err := p.publish(ctx, id, version, warning); err != nil {
		return err
	}
	fmt.Fprintf(p.Progress, "wrote Secret %s/%s\n", p.Namespace, p.KubeconfigSecret)
	return step.WriteResults(
		step.Result{Path: p.APIEndpointPath, Value: p.endpoint()},
		step.Result{Path: p.OCPVersionPath, Value: version},
	)
}

// waitForGuest returns the identity to which the guest answered: HyperShift may
// make new credentials while it is asked.
func (p *Publisher) waitForGuest(ctx context.Context, id *identity) (proven *identity, version string, err error) {
	if p.now == nil {
		p.now = time.Now
	}
	hostedWait := hosted.NewWait(p.Progress, p.now)
	hostedWait.Timeout = p.Timeout
	err = step.Retry(ctx, p.Pause, p.Progress, func(ctx context.Context) (err error) {
		defer func() { err = p.withHostedFault(ctx, hostedWait, err) }()
		if proven, err = p.admin(ctx, id); err != nil {
			return err
		}
		guest, err := newGuest(proven, p.endpoint(), p.Dial)
		if err != nil {
			return err
		}
		defer guest.client.CloseIdleConnections()
		if version, err = guest.version(ctx); err != nil {
			return err
		}
		proven.consoleURL, err = p.consoleURL(ctx, guest, proven)
		return err
	})
	return proven, version, hostedWait.Explain(ctx, err)
}

func (p *Publisher) publish(ctx context.Context, id *identity, version, warning string) error {
	kubeconfig, err := id.kubeconfig(p.endpoint())
	if err != nil {
		return err
	}
	data := map[string][]byte{
		guestcluster.KubeconfigKey: kubeconfig,
		guestcluster.OCPVersionKey: []byte(version),
		guestcluster.RunUIDKey:     []byte(p.RunUID),
	}
	if len(id.password) > 0 {
		data[guestcluster.KubeadminPasswordKey] = id.password
	}
	if id.consoleURL != "" {
		data[appsroutes.ConsoleURLKey] = []byte(id.consoleURL)
	}
	maps.Copy(data, id.origin)
	return step.Retry(ctx, p.Pause, p.Progress, func(ctx context.Context) error {
		secret, err := p.Secrets.Get(ctx, p.KubeconfigSecret)
		if err != nil {
			return p.classify("read Secret", err)
		}
		if !ownedBy(secret, p.Instance) {
			return step.UserError("Secret %s/%s is not owned by ClusterInstance %s and was not written", p.Namespace, p.KubeconfigSecret, p.Instance)
		}
		if warning != string(secret.Data[topology.CatalogWarningKey]) { // an earlier attempt may have left one
			data[topology.CatalogWarningKey] = []byte(warning)
		}
		return p.classify("write Secret", p.Secrets.SetData(ctx, secret, data))
	})
}

// ownedBy says whether an object was made for the instance, and is not one that
// happens to have its name.
func ownedBy(object metav1.Object, instance string) bool {
	for _, owner := range object.GetOwnerReferences() {
		if owner.APIVersion == v1alpha1.SchemeGroupVersion.String() && owner.Kind == "ClusterInstance" && owner.Name == instance {
			return true
		}
	}
	return false
}

func (p *Publisher) classify(doing string, err error) error {
	return kube.Classify(doing, err, "the instance's ServiceAccount needs get and patch on its own Secrets: check its Role")
}
