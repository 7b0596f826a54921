package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/kind"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// allowEdit answers whether kind may replace or remove a context, and records an edit that it allows.
func (k *kindServer) allowEdit(ctx context.Context, request kind.Request) error {
	err := k.requireFreeContext(ctx, request)
	switch {
	case request.Verb == kind.VerbCheckEdit:
	case err != nil:
		k.forgoHolds(request.Taken)
	default:
		k.journal.NoteEdit(request.Path, cmdutil.KindPrefix+request.Name, request.Previous)
	}
	if err != nil {
		return errors.New(k.target.Rewrite(err.Error()))
	}
	return nil
}

// requireFreeContext reads the lease of a context, because a killed run leaves its contexts just as a running one does.
func (k *kindServer) requireFreeContext(ctx context.Context, request kind.Request) error {
	k.mu.Lock()
	own := slices.ContainsFunc(k.tenancies, func(t *tenancy) bool { return session.LeaseKey(t.lease) == request.Lease })
	k.mu.Unlock()
	if own || request.Lease == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, session.RequestTimeout)
	defer cancel()
	var lease *v1alpha1.ClusterLease
	err := k.Retry(ctx, "get lease "+request.Lease, func(ctx context.Context) (err error) {
		namespace, name, _ := strings.Cut(request.Lease, "/")
		lease, err = k.Guest.ClusterLeases(namespace).Get(ctx, name, metav1.GetOptions{})
		return err
	})
	key := cmdutil.KindPrefix + request.Name
	switch {
	case apierrors.IsNotFound(err):
	case err != nil:
		return fmt.Errorf("the context %s in %s may belong to another run: %w\nIf no run uses it, remove it with: "+
			"kubectl --kubeconfig %[4]s config delete-context %[1]s; kubectl --kubeconfig %[4]s config delete-cluster %[1]s",
			key, request.Path, err, shellword.Printable(request.Path))
	case lease.Wanted() && !lease.Held():
		return fmt.Errorf("the context %s in %s belongs to another run, whose suite would get the wrong cluster: "+
			"give each run its own --kubeconfig\nThat run was requested by %q. If it was killed, its lease ends after "+
			"its heartbeat timeout. To end the lease now, which also stops a run that is alive, run: %s",
			key, request.Path, lease.Spec.RequestedBy, k.LeaseCommand("release", lease))
	}
	return nil
}
