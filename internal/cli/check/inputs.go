package check

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/internal/host/sshcreds"
	"opdev.io/guestcluster/internal/inputs/secrets"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// inputs checks the Secrets of a template with the controller's parsers, and that its ConfigMaps exist.
func (c *checker) inputs(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	secret := func(name, key string, parse func(*corev1.Secret) secrets.Input) {
		c.secret(ctx, name, "--from-file="+key+"=FILE", func(s *corev1.Secret) string {
			if problem := parse(s).Problem; problem != "" {
				return "it " + problem
			}
			return ""
		})
	}
	t := spec.Template
	if (spec.Type == v1alpha1.TypeCRC || spec.Type == v1alpha1.TypeHCP) && t.NeedsPullSecret() {
		secret(t.PullSecretName(), guestcluster.DockerConfigKey, secrets.PullSecret)
	}
	if spec.Type == v1alpha1.TypeCRC && !preparesBundle(spec) && t.BundleSSHKeyRef != nil {
		secret(t.BundleSSHKeyRef.Name, guestcluster.BootKeyKey, secrets.BootKey)
	}
	if spec.Type == v1alpha1.TypeHCP && t.HCPWorkerSSHKeyRef != nil {
		secret(t.HCPWorkerSSHKeyRef.Name, guestcluster.NodeSSHKeyKey, secrets.AuthorizedKeys)
	}
	c.configMap(ctx, t.TrustedCARef, egress.TrustedCAKey+"=FILE")
	if t.Host != nil {
		c.configMap(ctx, t.Host.ManifestsRef, "FILE")
	}
	if t.Pod != nil {
		c.configMap(ctx, t.Pod.ManifestsRef, "FILE")
		c.nodeFiles(ctx, t.Pod)
	}
}

// nodeFiles checks that each source exists. The pool's condition names a missing key.
func (c *checker) nodeFiles(ctx context.Context, t *v1alpha1.PodTemplate) {
	configMaps, secrets := sets.New[string](), sets.New[string]()
	for _, s := range podnode.Sources(t) {
		if ref := s.ConfigMapRef; ref != nil {
			configMaps.Insert(ref.Name)
		} else if ref := s.SecretRef; ref != nil {
			secrets.Insert(ref.Name)
		}
	}
	for _, name := range sets.List(configMaps) {
		c.configMap(ctx, &v1alpha1.LocalReference{Name: name}, "FILE")
	}
	for _, name := range sets.List(secrets) {
		c.secret(ctx, name, "--from-file=FILE", func(*corev1.Secret) string { return "" })
	}
}

func (c *checker) sshCredentials(ctx context.Context, inventory v1alpha1.HostInventorySpec) {
	names := sets.New[string]()
	for _, host := range inventory.Hosts {
		names.Insert(cmp.Or(host.CredentialsRef, &inventory.CredentialsRef).Name)
	}
	if bastion := inventory.Bastion; bastion != nil && bastion.CredentialsRef != nil {
		names.Insert(bastion.CredentialsRef.Name)
	}
	for _, name := range sets.List(names) {
		c.secret(ctx, name, "--from-literal=sshUser=USER --from-file=sshKey=KEY_FILE", func(s *corev1.Secret) string {
			if _, problem := sshcreds.Parse(name, s.Data, c.clock.Now()); problem != nil {
				return problem.Message
			}
			return ""
		}, "sshCertificate", "known_hosts")
	}
}

// secret's fix also replaces those of the optional keys that the Secret has.
func (c *checker) secret(ctx context.Context, name, source string, validate func(*corev1.Secret) string, optional ...string) {
	secret, err := kubeapi.Get[corev1.Secret](ctx, c.client, kubeapi.Secrets, c.Namespace, name)
	target := shellword.Printable(name) + " -n " + c.Namespace
	problem, fix := "it does not exist", "kubectl create secret generic "+target+" "+source
	if err == nil {
		// A merge patch keeps the Secret's other keys, such as sshPassword. kubectl apply can remove them.
		problem = validate(secret)
		for _, key := range optional {
			if len(secret.Data[key]) > 0 {
				fix += " --from-file=" + key + "=FILE"
			}
		}
		fix += " --dry-run=client -o yaml | kubectl patch secret " + target + " --type=merge --patch-file=/dev/stdin"
	}
	c.require("Secret "+name, problem == "", err, problem, fix)
}

func (c *checker) configMap(ctx context.Context, ref *v1alpha1.LocalReference, source string) {
	if ref != nil {
		c.require("ConfigMap "+ref.Name, true, c.exists(ctx, kubeapi.ConfigMaps, c.Namespace, ref.Name), "it does not exist",
			fmt.Sprintf("kubectl create configmap %s -n %s --from-file=%s", shellword.Printable(ref.Name), c.Namespace, source))
	}
}
