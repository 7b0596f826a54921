package cluster

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"

	"opdev.io/guestcluster/test/rig/guest/certs"
	"opdev.io/guestcluster/test/rig/guest/faults"
)

const (
	ingressOperator = "openshift-ingress-operator"
	routerNamespace = "openshift-ingress"
	routerSecret    = "router-certs-default"
)

func addIngress(add adder) {
	add(ingresses, "IngressController", ingressOperator, "default", literal(`{spec: {replicas: 1}}`))
	add(secrets, "Secret", ingressOperator, "router-ca", nil)
	add(secrets, "Secret", routerNamespace, routerSecret, nil)
	add(configMaps, "ConfigMap", configNamespace, "registry-certs", nil)
	add(configMaps, "ConfigMap", "openshift-config-managed", "default-ingress-cert", nil)
}

// parkIngressCertificate issues the two-year certificate of an installation.
// Upstream: crc-org/snc, snc.sh, copies its CA to registry-certs.
func parkIngressCertificate(ctx context.Context, client api, from time.Time) error {
	ca, err := certs.NewCA("ingress-operator")
	if err != nil {
		return err
	}
	leaf, err := ca.Issue(certs.Leaf{User: "*.apps-crc.testing", Names: []string{"*.apps-crc.testing"}, From: from, To: from.AddDate(2, 0, 0)})
	if err != nil {
		return err
	}
	const pair = `{stringData: {tls.crt: %q, tls.key: %q}}`
	return errors.Join(
		client.patch(ctx, secrets, ingressOperator, "router-ca", literal(pair, ca.Cert, ca.Key)),
		client.patch(ctx, secrets, routerNamespace, routerSecret, literal(pair, slices.Concat(leaf.Cert, ca.Cert), leaf.Key)),
		client.patch(ctx, configMaps, configNamespace, "registry-certs", literal(`{data: {default-route-openshift-image-registry.apps-crc.testing: %q}}`, ca.Cert)))
}

// syncIngress publishes the certificate in use. It never renews one.
// Upstream: openshift/cluster-ingress-operator, pkg/operator/controller/certificate/default_cert.go,
// ensureDefaultCertificateForIngress, and certificate-publisher/controller.go, Reconcile.
func (c *Cluster) syncIngress() func(context.Context) error {
	published := ""
	return func(ctx context.Context) error {
		name, err := c.api.text(ctx, ingresses, ingressOperator, "default", "spec", "defaultCertificate", "name")
		if err == nil && name == "" && published == "" && c.faults.Has(faults.IngressExpired) {
			err = parkIngressCertificate(ctx, c.api, time.Now().AddDate(-3, 0, 0))
		}
		if err != nil {
			return err
		}
		text, err := c.api.text(ctx, secrets, routerNamespace, cmp.Or(name, routerSecret), "data", "tls.crt")
		if err != nil || text == published {
			return err
		}
		chain, _ := base64.StdEncoding.DecodeString(text) // the API server encoded it
		block, _ := pem.Decode(chain)
		if block == nil {
			return fmt.Errorf("ingress: secret %q has no certificate", name)
		}
		leaf, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return err
		}
		c.set(func(s *state) { s.ingressExpired, s.loginAt = time.Now().After(leaf.NotAfter), time.Now() })
		err = c.api.patch(ctx, configMaps, "openshift-config-managed", "default-ingress-cert", literal(`{data: {ca-bundle.crt: %q}}`, chain))
		if err == nil {
			published = text
		}
		return err
	}
}
