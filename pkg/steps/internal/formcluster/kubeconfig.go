package formcluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	clientcmdv1 "k8s.io/client-go/tools/clientcmd/api/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

type credentials struct {
	ca   []byte
	user clientcmdv1.AuthInfo
}

// parseAdminConf takes only the CA, the certificate and the key, so that a host cannot pass a command to a lessee.
func parseAdminConf(text string) (*credentials, error) {
	file, err := kubeconfig.Parse([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("/etc/kubernetes/admin.conf is refused: %w", err)
	}
	ca, user := file.Cluster().CertificateAuthorityData, file.User()
	if min(len(ca), len(user.ClientCertificateData), len(user.ClientKeyData)) == 0 {
		return nil, errors.New("/etc/kubernetes/admin.conf is not a kubeconfig with a CA, a client certificate and a key")
	}
	return &credentials{ca, clientcmdv1.AuthInfo{ClientCertificateData: user.ClientCertificateData, ClientKeyData: user.ClientKeyData}}, nil
}

func (c *credentials) restConfig(server string, dial sshconn.DialFunc) *rest.Config {
	return &rest.Config{Host: server, Dial: dial, Proxy: http.ProxyURL(nil), TLSClientConfig: rest.TLSClientConfig{
		CAData: c.ca, CertData: c.user.ClientCertificateData, KeyData: c.user.ClientKeyData,
		NextProtos: []string{"http/1.1"}, // a dead connection is closed with the request that times out
	}}
}

func (c *credentials) kubeconfig(name, server string) ([]byte, error) {
	return yaml.Marshal(clientcmdv1.Config{
		APIVersion: "v1", Kind: "Config", CurrentContext: name,
		Clusters:  []clientcmdv1.NamedCluster{{Name: name, Cluster: clientcmdv1.Cluster{Server: server, CertificateAuthorityData: c.ca}}},
		AuthInfos: []clientcmdv1.NamedAuthInfo{{Name: name, AuthInfo: c.user}},
		Contexts:  []clientcmdv1.NamedContext{{Name: name, Context: clientcmdv1.Context{Cluster: name, AuthInfo: name, Namespace: metav1.NamespaceDefault}}},
	})
}

func (p *provisioner) publish(ctx context.Context) error {
	kubeconfig, err := p.admin.kubeconfig(p.instance, p.endpoint())
	if err != nil {
		return err
	}
	secrets, err := kube.NewSecrets(p.env.Config, p.namespace)
	if err != nil {
		return err
	}
	const hint = "the instance's Role must allow get and patch on it"
	version := strings.TrimPrefix(p.cluster.Version, "v")
	err = p.poll(ctx, func(ctx context.Context) error {
		secret, err := secrets.Get(ctx, p.kubeconfigSecret)
		if err != nil {
			return kube.Classify("read the kubeconfig Secret", err, hint)
		}
		if !slices.ContainsFunc(secret.OwnerReferences, func(o metav1.OwnerReference) bool { return string(o.UID) == p.instanceUID }) {
			return step.UserError("Secret %s/%s is not owned by ClusterInstance %s and was not written", p.namespace, p.kubeconfigSecret, p.instance)
		}
		return kube.Classify("write the kubeconfig Secret", secrets.SetData(ctx, secret, map[string][]byte{
			guestcluster.KubeconfigKey: kubeconfig, guestcluster.OCPVersionKey: []byte(version), guestcluster.RunUIDKey: []byte(p.runUID),
		}), hint)
	})
	if err != nil {
		return err
	}
	p.report("the cluster is ready at " + p.endpoint())
	return step.WriteResults(step.Result{Path: p.apiEndpointPath, Value: p.endpoint()}, step.Result{Path: p.ocpVersionPath, Value: version})
}
