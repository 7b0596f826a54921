package formcluster

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/kubeadm"
)

const secretsPath = "/api/v1/namespaces/kube-system/secrets"

// createToken creates a bootstrap token for this attempt. A join that an earlier attempt started keeps its own.
func (p *provisioner) createToken(ctx context.Context) (string, error) {
	random := strings.ToLower(rand.Text())
	id, secret := random[:6], random[6:22]
	name := "bootstrap-token-" + id
	body, err := json.Marshal(corev1.Secret{
		APIVersion: "v1", Kind: "Secret", Name: name,
		Type: corev1.SecretTypeBootstrapToken,
		StringData: map[string]string{
			"token-id": id, "token-secret": secret, "description": kubeadm.TokenDescription,
			"expiration":                     p.clock.Now().Add(p.nodes[0].ahead + p.timeout).UTC().Format(time.RFC3339),
			"usage-bootstrap-authentication": "true",
			"auth-extra-groups":              "system:bootstrappers:kubeadm:default-node-token",
		},
	})
	if err != nil {
		return "", err
	}
	return id + "." + secret, p.poll(ctx, func(ctx context.Context) error { return p.api.apply(ctx, secretsPath+"/"+name, body) })
}

// deleteTokens deletes the tokens of all attempts, and the one that kubeadm init always creates.
func (p *provisioner) deleteTokens(ctx context.Context) error {
	return p.poll(ctx, func(ctx context.Context) error {
		tokens, err := bootstrap.Read[corev1.SecretList](ctx, p.api.get(secretsPath).Param("fieldSelector", "type="+string(corev1.SecretTypeBootstrapToken)))
		for _, token := range tokens.Items {
			if err == nil && string(token.Data["description"]) == kubeadm.TokenDescription {
				err = p.api.delete(ctx, secretsPath+"/"+token.Name)
			}
		}
		return err
	})
}
