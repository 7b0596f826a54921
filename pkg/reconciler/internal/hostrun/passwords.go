package hostrun

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/objectname"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/passwordlog"
	"opdev.io/guestcluster/internal/host/sshcreds"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// PasswordLogRule lets a run keep the password log with this name.
func PasswordLogRule(name string) rbacv1.PolicyRule {
	return rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get", "patch"}, ResourceNames: []string{name}}
}

// ensurePasswordLog creates the inventory's log before the first run that has a password.
func (r Runner) ensurePasswordLog(ctx context.Context, inventory *v1alpha1.HostInventory, target hostjob.Target) error {
	for _, name := range hostjob.Secrets(target) {
		credentials, err := r.credentials(ctx, inventory.Namespace, name)
		if err != nil {
			return err
		}
		if credentials.Password != "" {
			log := &corev1.Secret{ObjectMeta: childMeta(inventory, inventory.OwnerReference(), target.PasswordLog)}
			_, err := kit.EnsureOwned(ctx, r.Kube.CoreV1().Secrets(log.Namespace), kit.Owner{Object: inventory}, "Secret", log)
			return err
		}
	}
	return nil
}

// credentials returns a HostProblem for a Secret that is missing or unusable.
func (r Runner) credentials(ctx context.Context, namespace, name string) (*sshcreds.Credentials, error) {
	malformed := objectname.Problem("credentialsRef", name)
	if malformed != "" {
		return nil, &v1alpha1.HostProblem{Reason: v1alpha1.ReasonCredentialsMissing, Message: malformed}
	}
	secret, err := index.FindSecret(ctx, r.Kube, namespace, name)
	if err != nil {
		return nil, err
	}
	credentials, problem := sshcreds.Parse(name, cmp.Or(secret, &corev1.Secret{}).Data, r.Clock.Now())
	if problem != nil {
		return nil, problem
	}
	return credentials, nil
}

// Withheld returns those hosts of an inventory to which, or to whose bastion, a run would not send the current password.
func (r Runner) Withheld(ctx context.Context, inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host) ([]*v1alpha1.Host, error) {
	if len(hosts) == 0 {
		return nil, nil
	}
	secret, err := index.FindSecret(ctx, r.Kube, inventory.Namespace, hostjob.PasswordLogName(inventory))
	if secret == nil {
		return nil, err
	}
	log, digests := passwordlog.Parse(secret.Data[passwordlog.Key]), map[string]string{}
	blocked := func(login passwordlog.Login) bool {
		if _, read := digests[login.Secret]; !read {
			// The check reports a Secret that cannot be read, and its step consults the log too.
			digests[login.Secret] = ""
			if credentials, err := r.credentials(ctx, inventory.Namespace, login.Secret); err == nil {
				digests[login.Secret] = credentials.Digest()
			}
		}
		login.Digest = digests[login.Secret]
		return log.Of(login).Blocker(login) != ""
	}
	return slices.DeleteFunc(slices.Clone(hosts), func(h *v1alpha1.Host) bool {
		return !slices.ContainsFunc(passwordlog.Logins(hostjob.NewTarget(inventory, h)), blocked)
	}), nil
}

// RetryPassword lets the next run send a withheld password to a host and its bastion once more. The inventory may be nil.
func (r Runner) RetryPassword(ctx context.Context, inventory *v1alpha1.HostInventory, h *v1alpha1.Host) error {
	if inventory == nil {
		return nil
	}
	target := hostjob.NewTarget(inventory, h)
	secret, err := index.FindSecret(ctx, r.Kube, h.Namespace, target.PasswordLog)
	if apierrors.IsForbidden(err) {
		return nil // no run can start either, which the inventory reports
	}
	if secret == nil {
		return err
	}
	log := passwordlog.Parse(secret.Data[passwordlog.Key])
	before := string(log.Encode())
	for _, login := range passwordlog.Logins(target) {
		if record, found := log[login.Account()]; found {
			record.Retry(login)
			log[login.Account()] = record
		}
	}
	if string(log.Encode()) == before {
		return nil
	}
	secret.Data[passwordlog.Key] = log.Encode()
	if _, err := r.Kube.CoreV1().Secrets(h.Namespace).Update(ctx, secret, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("update Secret %s: %w", secret.Name, err)
	}
	return nil
}
