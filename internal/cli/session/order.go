package session

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/childmeta"
	"opdev.io/guestcluster/internal/base/poolselector"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
)

// requestAnnotation lets a process recognize its lease when the response to the create was lost.
const requestAnnotation = guestcluster.GroupName + "/request-id"

// OrderFlags describe the lease that run or acquire creates.
type OrderFlags struct {
	pool, selector, poolNamespace string
	Name, requestedBy             string
	ttl, AcquireTimeout           cmdutil.DurationFlag
	priority                      int32
	labels, annotations           map[string]string
}

func (f *OrderFlags) AddFlags(o *cmdutil.Options, command *cobra.Command) {
	f.AcquireTimeout.Duration = 50 * time.Minute
	flags := command.Flags()
	flags.StringVar(&f.pool, lessee.ParamPool, "", "ClusterPool to lease from, as NAME or NAMESPACE/NAME (required without --selector)")
	flags.StringVarP(&f.selector, lessee.ParamSelector, "l", "", "Lease from any ClusterPool whose labels match, such as tier=small")
	flags.StringVar(&f.poolNamespace, lessee.ParamPoolNamespace, "", "Namespace of the pools for --selector or --pool NAME (default: the lease's)")
	flags.StringVar(&f.Name, "name", "", "Name of the lease (default: generated)")
	flags.Var(&f.ttl, lessee.ParamTTL, "End the lease this long after it is bound, such as 90m or 2d (default: the pool's defaultTTL)")
	flags.Var(&f.AcquireTimeout, lessee.ParamAcquireTimeout, "How long to wait for a cluster")
	flags.Int32Var(&f.priority, lessee.ParamPriority, 0, "Leases of higher priority are served first, up to the pool's maxPriority")
	flags.StringVar(&f.requestedBy, lessee.ParamRequestedBy, "", "Who uses the cluster, such as a job's URL (default: the user of --as, or else USER@HOST)")
	flags.StringToStringVar(&f.labels, lessee.ParamLabels, nil, "Labels of the lease, as key=value,key=value")
	f.annotations = map[string]string{}
	flags.Func(lessee.ParamAnnotations, "An annotation of the lease, as `key=value`; repeatable", f.annotate)
	cmdutil.CompleteFlag(command, lessee.ParamPool, o.CompleteNames("clusterpools"))
}

// annotate keeps the value as it is. pflag's type for maps would read its commas and quotes as CSV.
func (f *OrderFlags) annotate(pair string) error {
	key, value, ok := strings.Cut(pair, "=")
	if !ok {
		return errors.New("write key=value")
	}
	f.annotations[key] = value
	return nil
}

// Lasting is the longest wait for a cluster plus the requested ttl.
func (f *OrderFlags) Lasting() time.Duration { return f.AcquireTimeout.Duration + f.ttl.Duration }

func (f *OrderFlags) Lease(c *cmdutil.Clients) (*v1alpha1.ClusterLease, error) {
	pool, err := f.target(c)
	if err != nil {
		return nil, err
	}
	if problem := childmeta.Problem(f.labels, f.annotations); problem != "" {
		return nil, errors.New("--" + problem)
	}
	order := lessee.Order{
		Holder: lessee.Holder{Namespace: c.Namespace}, Pool: pool.Name, Selector: f.selector, PoolNamespace: pool.Namespace,
		TTL: f.ttl.String(), AcquireTimeout: f.AcquireTimeout.Duration,
		Priority: int(f.priority), RequestedBy: cmp.Or(f.requestedBy, c.Config.Impersonate.UserName, localUser()),
	}
	lease, id := order.Lease(), strings.ToLower(rand.Text())
	lease.Name, lease.Labels = f.Name, f.labels
	if f.Name == "" {
		// With a name, a repeated request creates no second lease. generateName then only records that nobody chose it.
		lease.GenerateName = "cli-"
		lease.Name = lease.GenerateName + id[:8]
	}
	lease.Annotations = map[string]string{requestAnnotation: id}
	maps.Copy(lease.Annotations, f.annotations)
	return lease, nil
}

// Validate checks the flags that choose the pool. It needs no kubeconfig, and must pass before Lease is called.
func (f *OrderFlags) Validate() error {
	switch {
	case f.pool == "" && f.selector == "":
		return errors.New("--pool is missing: name a ClusterPool as NAME or NAMESPACE/NAME, or select pools with --selector")
	case f.pool != "" && f.selector != "":
		return errors.New("--pool and --selector are both set: remove one; --pool-namespace says where to select")
	case strings.Contains(f.pool, "/") && f.poolNamespace != "":
		return errors.New("--pool has a namespace: remove it, or remove --pool-namespace")
	case strings.ContainsAny(f.pool, "=!("):
		return fmt.Errorf("--pool %q is not a name: select pools by their labels with --selector", f.pool)
	case f.selector != "":
		if _, err := poolselector.Parse(f.selector); err != nil {
			return fmt.Errorf("--selector %w", err)
		}
	}
	return nil
}

// target returns the pool, which has no name with --selector.
func (f *OrderFlags) target(c *cmdutil.Clients) (pool types.NamespacedName, err error) {
	if f.selector == "" {
		if pool, err = c.Qualify(f.pool); err != nil {
			return pool, fmt.Errorf("--pool: %w", err)
		}
	}
	pool.Namespace = cmp.Or(f.poolNamespace, pool.Namespace, c.Namespace)
	return pool, nil
}

func localUser() string {
	host, _ := os.Hostname() // informational only
	return strings.Trim(cmp.Or(os.Getenv("USER"), os.Getenv("USERNAME"))+"@"+host, "@")
}

// AuthorizeLease finds a missing permission before it costs a cluster.
func (s *Session) AuthorizeLease(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	for _, verb := range []string{"list", "patch"} {
		err := s.authorize(ctx, "guestcluster-lessee", authorizationv1.ResourceAttributes{
			Verb: verb, Group: guestcluster.GroupName, Resource: "clusterleases", Namespace: lease.Namespace, Name: lease.Name,
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) AuthorizeSecret(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	return s.authorize(ctx, kubeconfigRole, secretAccess(lease))
}

func secretAccess(lease *v1alpha1.ClusterLease) authorizationv1.ResourceAttributes {
	return authorizationv1.ResourceAttributes{Verb: "get", Resource: "secrets", Namespace: lease.Namespace, Name: lease.AccessSecretName()}
}

// isDenied is false if the API server does not say.
func (s *Session) isDenied(ctx context.Context, request authorizationv1.ResourceAttributes) bool {
	return errors.Is(s.authorize(ctx, "", request), errNoPermission)
}

var errNoPermission = errors.New("no permission")

// authorize is a command's first request. It is not retried, so that a wrong address fails at once.
func (s *Session) authorize(ctx context.Context, role string, request authorizationv1.ResourceAttributes) error {
	ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
	defer cancel()
	review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &request}}
	review, err := s.Authorization.SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
	switch {
	case apierrors.IsForbidden(err): // the request itself may still be allowed
	case err != nil:
		return fmt.Errorf("connect to %s: %w", s.Config.Host, err)
	case !review.Status.Allowed:
		return s.refusal(role, request)
	}
	return nil
}

// refusal names a missing kubeconfig first. A role for a CI runner's ServiceAccount would serve all of its projects.
func (s *Session) refusal(role string, request authorizationv1.ResourceAttributes) error {
	refused := fmt.Errorf("%w to %s %s in namespace %s", errNoPermission, request.Verb, request.Resource, request.Namespace)
	advice := "select your CI namespace with -n, or ask an administrator for a RoleBinding to ClusterRole " + role
	if s.UsesPodAccount {
		return fmt.Errorf("the kubeconfig is missing or empty, or has no current context, "+
			"so the pod's ServiceAccount was used, which has %w. "+
			"Check KUBECONFIG, or keep that account if that is intended: %s", refused, advice)
	}
	return fmt.Errorf("%w: %s", refused, advice)
}

// Create creates the lease once, however often the request is sent.
func (s *Session) Create(ctx context.Context, wanted *v1alpha1.ClusterLease) (lease *v1alpha1.ClusterLease, err error) {
	ctx, cancel := context.WithTimeout(ctx, min(OutageLimit, wanted.Spec.AcquireTimeout.Duration.Duration))
	defer cancel()
	leases := s.Guest.ClusterLeases(wanted.Namespace)
	err = s.Retry(ctx, "create lease "+LeaseKey(wanted), func(ctx context.Context) (err error) {
		// An interrupt waits for the response, which says whether there is a lease to release.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), RequestTimeout)
		defer cancel()
		if lease, err = leases.Create(ctx, wanted, metav1.CreateOptions{}); apierrors.IsAlreadyExists(err) {
			lease, err = leases.Get(ctx, wanted.Name, metav1.GetOptions{})
		}
		return err
	})
	switch {
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf("%w; '%s check -n %s' tests the installation and the namespace", err, cmdutil.DisplayName, wanted.Namespace)
	case err != nil && transient(err):
		s.Printf("warning: the lease may have been created; to be sure, run: %s --ignore-not-found", s.LeaseCommand("release", wanted))
		return nil, err
	case err != nil:
		return nil, err
	case lease.Annotations[requestAnnotation] != wanted.Annotations[requestAnnotation]:
		if lease.Ending() {
			return nil, fmt.Errorf("lease %s already exists and has ended: choose another --name, or run 'kubectl delete clusterlease -n %s %s'",
				LeaseKey(lease), lease.Namespace, lease.Name)
		}
		return nil, fmt.Errorf("lease %s already exists: choose another --name", LeaseKey(lease))
	}
	s.Printf("Created lease %s on %s", LeaseKey(lease), poolselector.Target(lease))
	return lease, nil
}
