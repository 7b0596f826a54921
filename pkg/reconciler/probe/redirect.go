package probe

import "opdev.io/guestcluster/internal/base/kubeconfig"

// Redirect returns a kubeconfig whose clusters are dialled at endpoint and verified as serverName.
func Redirect(raw []byte, endpoint, serverName string) ([]byte, error) {
	file, err := kubeconfig.Parse(raw)
	if err != nil {
		return nil, err
	}
	file.Redirect(endpoint, serverName)
	return file.Bytes()
}
