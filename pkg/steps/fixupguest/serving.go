package fixupguest

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/steps/guest"
)

const (
	servingSecret  = "guestcluster-serving"
	configSecrets  = "/api/v1/namespaces/openshift-config/secrets"
	apiServer      = "/apis/config.openshift.io/v1/apiservers/cluster"
	operatorObject = "/apis/config.openshift.io/v1/clusteroperators"
)

// serveExternalName configures the instance's certificate for the external name.
func (f *fixup) serveExternalName(ctx context.Context) error {
	if err := f.setTLSSecret(ctx, configSecrets, servingSecret, f.id.servingChain, f.id.servingKey); err != nil {
		return err
	}
	return f.within(ctx, func(api *guest.API) error { return f.addNamedCertificate(ctx, api) })
}

// waitForExternalName waits for the roll-out that a named certificate causes.
func (f *fixup) waitForExternalName(ctx context.Context) error {
	if err := f.showsBoth(ctx); err != nil {
		return err
	}
	return f.checkRevision(ctx)
}

// staticPodOperator is the part of KubeAPIServer that tracks roll-outs.
type staticPodOperator struct {
	Status struct {
		LatestAvailableRevision int
		NodeStatuses            []struct{ CurrentRevision int }
	}
}

func (f *fixup) checkRevision(ctx context.Context) error {
	seen, err := get[staticPodOperator](ctx, f, "/apis/operator.openshift.io/v1/kubeapiservers/cluster")
	for _, node := range seen.Status.NodeStatuses {
		if latest := seen.Status.LatestAvailableRevision; node.CurrentRevision != latest {
			return fmt.Errorf("kube-apiserver is at revision %d of %d", node.CurrentRevision, latest)
		}
	}
	return err
}

// namedCertificate is an entry of the API server's list.
type namedCertificate struct {
	Names   []string `json:"names,omitempty"`
	Serving struct {
		Name string `json:"name"`
	} `json:"servingCertificate"`
}

// externalNames returns api-host and the certificate's name for a node port or a load balancer, if it has one.
// The guest keeps the names that it may serve itself.
func externalNames(apiHost string, certified []string) []string {
	names := []string{apiHost}
	for _, name := range certified {
		internal := name == "localhost" || strings.HasSuffix(name, ".svc") || strings.HasSuffix(name, ".crc.testing")
		if name != apiHost && !internal {
			names = append(names, name)
		}
	}
	return names
}

// addNamedCertificate sends the whole list: a merge patch replaces it.
func (f *fixup) addNamedCertificate(ctx context.Context, api *guest.API) error {
	var seen struct {
		named
		Spec struct {
			Serving struct {
				Named []namedCertificate `json:"namedCertificates"`
			} `json:"servingCerts"`
		} `json:"spec"`
	}
	if err := api.Get(ctx, apiServer, &seen); err != nil {
		return err
	}
	ours := namedCertificate{Names: externalNames(f.APIHost, f.id.servingNames)}
	ours.Serving.Name = servingSecret
	isOurs := func(c namedCertificate) bool { return c.Serving.Name == servingSecret }
	list := seen.Spec.Serving.Named
	if i := slices.IndexFunc(list, isOurs); i >= 0 && slices.Equal(list[i].Names, ours.Names) {
		return nil
	}
	list = append(slices.DeleteFunc(list, isOurs), ours)
	return api.Patch(ctx, apiServer, seen.ObjectMeta, map[string]any{
		"spec": map[string]any{"servingCerts": map[string]any{"namedCertificates": list}},
	})
}

// showsBoth asks for both names: the external one must have our certificate,
// the guest's own name must have kept its own.
func (f *fixup) showsBoth(ctx context.Context) error {
	leaf, err := f.handshake(ctx, f.APIHost, f.id.servingCA)
	if err != nil {
		return fmt.Errorf("the API does not serve %s yet: %w", f.APIHost, err)
	}
	if !bytes.Equal(leaf, f.id.servingLeaf) {
		return fmt.Errorf("the API presents a different certificate for %s", f.APIHost)
	}
	authorities, err := f.door.Authorities(ctx)
	if err != nil {
		return err
	}
	if _, err = f.handshake(ctx, guest.APIName, authorities); err != nil {
		return fmt.Errorf("the API does not serve its own name %s: %w", guest.APIName, err)
	}
	return nil
}

// handshake returns the leaf that the API shows for a name.
func (f *fixup) handshake(ctx context.Context, name string, trust *x509.CertPool) ([]byte, error) {
	conn, err := f.link.Dial(ctx, "tcp", guest.APIAddress)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	client := tls.Client(conn, &tls.Config{MinVersion: tls.VersionTLS12, ServerName: name, RootCAs: trust})
	if err := client.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	return client.ConnectionState().PeerCertificates[0].Raw, nil
}
