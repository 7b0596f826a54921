package cluster

import (
	"context"
	"regexp"
	"time"

	"opdev.io/guestcluster/test/rig/guest/certs"
)

const regenerationDelay = 4 * time.Second

// cannotRegenerate matches the bundles whose sidecar waits for informers that it never starts.
// Upstream: openshift/cluster-kube-apiserver-operator, history of pkg/cmd/certregenerationcontroller/cmd.go, Run, in release-4.19.
var cannotRegenerate = regexp.MustCompile(`^4\.19\.(\d|1[0-3])$`)

// issueRotated issues the control plane's 30-day certificates. The one for
// localhost is left out: it simulates the long-lived recovery certificate.
// Upstream: openshift/cluster-kube-apiserver-operator, pkg/operator/certrotationcontroller/certrotationcontroller.go.
func (r Root) issueRotated(from, to time.Time) error {
	client := func(name string) string {
		return r.Path("etc/kubernetes/static-pod-resources", name+"-certs/secrets", name+"-client-cert-key")
	}
	for _, c := range []struct {
		dir, signer string
		leaf        certs.Leaf
	}{
		{r.Secret(external), servingCA, certs.Leaf{User: APIName, Names: []string{APIName}}},
		{r.Secret(internal), servingCA, certs.Leaf{User: APIIntName, Names: []string{APIIntName}}},
		{client("kube-scheduler"), controlSigner, certs.Leaf{User: "system:kube-scheduler"}},
		{client("kube-controller-manager"), controlSigner, certs.Leaf{User: "system:kube-controller-manager"}},
		{r.Secret(aggregatorClient), aggregatorSigner, certs.Leaf{User: "system:openshift-aggregator"}},
	} {
		signer, err := certs.Read(r.Signer(c.signer))
		if err != nil {
			return err
		}
		c.leaf.From, c.leaf.To = from, to
		pair, err := signer.Issue(c.leaf)
		if err != nil {
			return err
		}
		if err := pair.Write(c.dir); err != nil {
			return err
		}
	}
	return nil
}

// syncRotated simulates the API server's regeneration sidecar, which needs no Ready node.
func (c *Cluster) syncRotated(ctx context.Context) error {
	if fresh(c.root.Secret(aggregatorClient)+"/tls.crt", rotateBefore) || cannotRegenerate.MatchString(c.version()) {
		return nil
	}
	if !pause(ctx, regenerationDelay) {
		return ctx.Err()
	}
	return c.root.issueRotated(time.Now().Add(-time.Minute), time.Now().Add(30*day))
}
