package host

import (
	"context"
	"fmt"
	"strings"

	"opdev.io/guestcluster/internal/base/logins"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/internal/inputs/secrets"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// addRegistries gives a job its mirrors, and those entries of the pull secret that are for a mirror or for the
// inventory's imageRepository. There is no default pull secret, because lessees can read what the hosts get.
func (p *Provider) addRegistries(
	ctx context.Context, job *hostjob.Provision, namespace string,
	ref *v1alpha1.LocalReference, mirrors []v1alpha1.ImageMirror,
) (err error) {
	var pullSecret secrets.Input
	if ref != nil {
		job.PullSecret = ref.Name
		pullSecret, err = p.ReadSecret(ctx, namespace, ref.Name, secrets.PullSecret)
		if err != nil {
			return err
		}
	}
	job.RegistryHosts, job.RegistryLogins, err = hostsoftware.RegistryLogins(
		mirrors, job.Software.ImageRepository, loginsOf(pullSecret.Value))
	switch {
	case err != nil:
		return invalid("%v", err)
	case ref == nil || len(job.RegistryLogins) > 0:
		return nil
	}
	return unusablePullSecret(namespace, job, pullSecret.Problem, mirrors)
}

func loginsOf(pullSecret []byte) hostsoftware.FindLogin {
	config := logins.FromPullSecret(pullSecret)
	return func(location string) string {
		key, found := config.Match(location)
		if !found {
			return ""
		}
		login := config.Auths[key]
		return login.Username + ":" + login.Password
	}
}

// unusablePullSecret makes an instance wait and not fail, because someone may be replacing the Secret.
func unusablePullSecret(namespace string, job *hostjob.Provision, problem string, mirrors []v1alpha1.ImageMirror) error {
	example := job.Software.ImageRepository
	if len(mirrors) > 0 && len(mirrors[0].Mirrors) > 0 {
		example = string(mirrors[0].Mirrors[0])
	}
	if problem == "" {
		problem = "has no login for a mirror or the imageRepository, such as " + example
	}
	// An existing Secret may have other logins, so the command does not replace it.
	advice, name := "correct it, or name a new one that you create with", "NAME"
	if problem == secrets.Missing {
		advice, name = "create it with", job.PullSecret
	}
	server, _, _ := strings.Cut(example, "/")
	message := fmt.Sprintf("Secret %s %s; %s: kubectl create secret docker-registry -n %s %s --docker-server=%s "+
		"--docker-username=USER --docker-password=PASSWORD", job.PullSecret, problem, advice, namespace, name, server)
	if example == "" {
		message = "type host uses it only for template.imageMirrors and the inventory's imageRepository; " +
			"set one of those, or remove the reference"
	}
	return &kit.WaitError{
		Reason: v1alpha1.ReasonInvalidTemplate, Message: "template.pullSecretRef: " + message,
		Denied: true, After: kit.RetryInterval,
	}
}
