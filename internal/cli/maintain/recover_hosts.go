package maintain

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/recovery"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxConflicts bounds the patches of a Host that keeps changing.
const maxConflicts = 5

// load reads the selected hosts and decides what to do with each.
func (r *recoverer) load(ctx context.Context, args []string) error {
	if err := kubeapi.Installed(ctx, r.Core.RESTClient()); err != nil {
		return err
	}
	hosts, err := r.selectHosts(ctx, args)
	if err != nil {
		return err
	}
	inventories := map[types.NamespacedName]*v1alpha1.HostInventory{}
	for _, h := range hosts {
		key := types.NamespacedName{Namespace: h.Namespace, Name: h.Spec.InventoryRef.Name}
		if inventories[key] == nil {
			// Without the inventory, the Host reports a pause after the retry.
			inventories[key], _ = kubeapi.Get[v1alpha1.HostInventory](ctx, r.Core.RESTClient(), kubeapi.Inventories, key.Namespace, key.Name)
		}
		f := r.withDifferences(ctx, recovery.Facts{Host: h, Inventory: inventories[key]})
		r.cases = append(r.cases, &hostCase{f, r.decide(f)})
	}
	return nil
}

func (r *recoverer) selectHosts(ctx context.Context, args []string) (selected []*v1alpha1.Host, err error) {
	switch {
	case len(args) > 0:
	case r.Request.Change != "":
		return r.matchingHosts(ctx)
	default:
		return r.hostsOutOfService(ctx)
	}
	keys, err := r.QualifyAll(args)
	if err != nil {
		return nil, err
	}
	listed := map[string][]*v1alpha1.Host{}
	for _, key := range keys {
		if listed[key.Namespace] == nil {
			if listed[key.Namespace], err = r.listHosts(ctx, key.Namespace); err != nil {
				return nil, err
			}
		}
		h, err := findHost(listed[key.Namespace], key)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(selected, h) {
			selected = append(selected, h)
		}
	}
	return selected, nil
}

func (r *recoverer) scope() string {
	if r.AllNamespaces {
		return metav1.NamespaceAll
	}
	return r.Namespace
}

// matchingHosts returns the hosts of --all or --selector, and an error if there are none.
func (r *recoverer) matchingHosts(ctx context.Context) ([]*v1alpha1.Host, error) {
	hosts, err := r.listHosts(ctx, r.scope())
	switch {
	case err != nil || len(hosts) > 0:
		return hosts, err
	case r.selector != "":
		return nil, fmt.Errorf("no host in namespace %s matches %q; 'kubectl get chost --show-labels -n %[1]s' lists the labels", r.Namespace, r.selector)
	}
	return nil, fmt.Errorf("no hosts in %s; '%s status -A' lists all", kubeapi.Scope(r.scope()), cmdutil.DisplayName)
}

func (r *recoverer) hostsOutOfService(ctx context.Context) ([]*v1alpha1.Host, error) {
	hosts, err := r.matchingHosts(ctx)
	if err != nil {
		return nil, err
	}
	hosts = slices.DeleteFunc(hosts, func(h *v1alpha1.Host) bool { return !recovery.Facts{Host: h}.OutOfService() })
	if len(hosts) == 0 {
		r.Printf("No host in %s is Quarantined or Unavailable.", kubeapi.Scope(r.scope()))
	}
	return hosts, nil
}

func (r *recoverer) listHosts(ctx context.Context, namespace string) ([]*v1alpha1.Host, error) {
	list, err := kubeapi.List[*v1alpha1.Host](ctx, r.Core.RESTClient(), kubeapi.Hosts, namespace, r.selector)
	if apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("no permission to list hosts in %s: select the inventory's namespace with -n, or ask an administrator for the role view", kubeapi.Scope(namespace))
	}
	return list.Items, err
}

// findHost returns the Host with a name, or else the only one with that address.
func findHost(hosts []*v1alpha1.Host, key types.NamespacedName) (found *v1alpha1.Host, err error) {
	var names []string
	for _, h := range hosts {
		if h.Name == key.Name {
			return h, nil
		}
		if canonicalAddress(h.Spec.Address) == canonicalAddress(key.Name) {
			found, names = h, append(names, h.Name)
		}
	}
	switch {
	case len(names) == 0:
		return nil, fmt.Errorf("no Host in namespace %s has the name or address %q; '%s status -n %[1]s' lists them", key.Namespace, key.Name, cmdutil.DisplayName)
	case len(names) > 1:
		return nil, fmt.Errorf("several Hosts have the address %s: name %s", key.Name, strings.Join(names, " or "))
	}
	return found, nil
}

func canonicalAddress(address string) string {
	if ip, err := netip.ParseAddr(address); err == nil {
		return ip.String()
	}
	return strings.TrimSuffix(strings.ToLower(address), ".")
}

func (r *recoverer) withDifferences(ctx context.Context, f recovery.Facts) recovery.Facts {
	if f.DifferencesID() == "" {
		return f
	}
	state, err := kubeapi.Get[corev1.ConfigMap](ctx, r.Core.RESTClient(), kubeapi.ConfigMaps, f.Host.Namespace, f.Host.StateName())
	switch {
	case apierrors.IsForbidden(err):
		f.Unread = err.Error() + "; the list of differences needs the role view"
	case err != nil && !apierrors.IsNotFound(err):
		f.Unread = err.Error()
	default:
		return f.WithReport(state.Data[hostjob.ReportKey])
	}
	return f
}

// apply patches the hosts. One that cannot be patched does not stop the others.
func (r *recoverer) apply(ctx context.Context) error {
	for _, c := range r.where(func(c *hostCase) bool { return c.Annotation != "" || c.Change != "" }) {
		switch err := r.annotate(ctx, c); {
		case errors.Is(err, errCannotAnnotate) && !r.AllNamespaces:
			return err
		case err != nil:
			c.Decision = recovery.Refuse(err.Error())
			r.Printf("%s: %v", r.name(c), err)
		}
	}
	return nil
}

// annotate acts only on the Host that was shown. After a conflict, it continues if the decision is still the same.
func (r *recoverer) annotate(ctx context.Context, c *hostCase) error {
	ctx, cancel := context.WithTimeout(ctx, session.OutageLimit)
	defer cancel()
	for conflicts := 1; ; conflicts++ {
		err := r.patchHost(ctx, c, false)
		if !apierrors.IsConflict(err) || conflicts == maxConflicts {
			return err
		}
		now := c.Facts
		if now.Host, err = kubeapi.Get[v1alpha1.Host](ctx, r.Core.RESTClient(), kubeapi.Hosts, c.Host.Namespace, c.Host.Name); err != nil {
			return err
		}
		switch d := recovery.Decide(now, r.Request); {
		case now.Host.UID == c.Host.UID && d == c.Decision:
			c.Facts = now
		case (now.InService() || (d.Annotation == "" && d.Wait)) && !d.Refused: // someone was faster, or a response was lost
			c.Facts, c.Decision = c.WithHost(now.Host), recovery.Decision{Wait: true, Text: c.Text}
			return nil
		default:
			return errors.New("it changed after it was shown; run the command again")
		}
	}
}

var errCannotAnnotate = errors.New("no permission to patch hosts")

func (r *recoverer) patchHost(ctx context.Context, c *hostCase, dryRun bool) error {
	h := c.Host
	body := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q,"annotations":{%q:%q}}}`, h.ResourceVersion, c.Annotation, c.Value)
	var options metav1.PatchOptions
	if c.Change != "" {
		// This applies in any state of the Host.
		body = fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"drain":%t}}`, h.UID, c.Change == recovery.Drain)
	}
	if dryRun {
		options.DryRun = []string{metav1.DryRunAll}
	}
	err := r.Retry(ctx, "patch Host "+r.name(c), func(ctx context.Context) error {
		_, err := r.Dynamic.Resource(kubeapi.Hosts).Namespace(h.Namespace).Patch(ctx, h.Name, types.MergePatchType, body, options)
		return err
	})
	// An admission policy also answers with Forbidden, and says why.
	if apierrors.IsForbidden(err) && strings.Contains(err.Error(), "cannot patch resource") {
		return fmt.Errorf("%w in namespace %s: ask an administrator for the role admin", errCannotAnnotate, h.Namespace)
	}
	return err
}
