package probe

import "opdev.io/guestcluster/internal/base/kubeconfig"

// Credentials are what is taken from a kubeconfig.
type Credentials struct {
	// CA verifies the server, if the guest has one of its own.
	CA []byte
	// Cert and Key, or Token, authenticate the client.
	Cert, Key []byte
	Token     string
	// ServerName is the name to verify; default is the endpoint's host.
	ServerName string
}

// Parse takes the credentials from a kubeconfig whose server must be the
// assigned endpoint. The error says what is refused and holds no secret.
func Parse(kubeconfig []byte, endpoint string) (*Credentials, error) {
	return ParseNamed(kubeconfig, endpoint, "")
}

// ParseNamed is Parse for a kubeconfig that may have serverName as its tls-server-name.
func ParseNamed(raw []byte, endpoint, serverName string) (*Credentials, error) {
	file, err := kubeconfig.ParseFor(raw, endpoint, serverName)
	if err != nil {
		return nil, err
	}
	cluster, user := file.Cluster(), file.User()
	return &Credentials{
		CA: cluster.CertificateAuthorityData, Cert: user.ClientCertificateData,
		Key: user.ClientKeyData, Token: user.Token, ServerName: cluster.TLSServerName,
	}, nil
}

// SameEndpoint says whether two https URLs lead to the same host, port and path.
func SameEndpoint(a, b string) bool { return kubeconfig.SameServer(a, b) }
