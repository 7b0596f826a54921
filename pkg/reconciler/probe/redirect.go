package probe

import "k8s.io/client-go/tools/clientcmd"

// Redirect returns a kubeconfig whose current cluster is dialled at endpoint and verified as serverName.
func Redirect(kubeconfig []byte, endpoint, serverName string) ([]byte, error) {
	config, err := load(kubeconfig)
	if err != nil {
		return nil, err
	}
	cluster, _, err := current(config)
	if err != nil {
		return nil, err
	}
	cluster.Server, cluster.TLSServerName = endpoint, serverName
	return clientcmd.Write(*config)
}
