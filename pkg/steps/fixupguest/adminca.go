package fixupguest

import (
	"bytes"
	"context"
	"fmt"

	"k8s.io/client-go/tools/clientcmd/api/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/steps/guest"
)

const (
	adminCAName = "admin-kubeconfig-client-ca"
	adminCAKey  = "ca-bundle.crt"
	configMaps  = "/api/v1/namespaces/openshift-config/configmaps"
)

// replaceAdminCA revokes the bundle's public kubeconfig.
func (f *fixup) replaceAdminCA(ctx context.Context) error {
	return f.setConfig(ctx, adminCAName, adminCAKey, f.id.adminCA)
}

// waitForAdminCA rewrites the guest's kubeconfig only after its old certificate
// was refused: a step that is killed before that finds it there and checks again.
func (f *fixup) waitForAdminCA(ctx context.Context) error {
	if err := f.door.ProvesOwn(ctx); err != nil {
		return err
	}
	raw, err := f.link.Read(ctx, guest.Root, guest.Kubeconfig)
	if err != nil {
		return err
	}
	config, err := guest.ParseKubeconfig(raw)
	if err != nil {
		return err
	}
	cluster, user := guest.Current(config)
	if bytes.Equal(user.ClientCertificateData, f.id.adminCert) && bytes.Equal(user.ClientKeyData, f.id.adminKey) {
		return nil
	}
	if err := f.door.ProvesBundleDead(ctx); err != nil {
		return err
	}
	// oc login verifies the OAuth Route with the kubeconfig's CAs.
	cluster.CertificateAuthorityData = appendLine(cluster.CertificateAuthorityData, f.id.servingCAPEM)
	*user = v1.AuthInfo{ClientCertificateData: f.id.adminCert, ClientKeyData: f.id.adminKey}
	if raw, err = yaml.Marshal(config); err != nil {
		return fmt.Errorf("encode %s: %w", guest.Kubeconfig, err)
	}
	return f.link.Write(ctx, guest.Root, guest.Kubeconfig, 0o600, raw)
}
