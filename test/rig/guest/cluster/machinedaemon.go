package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"

	"opdev.io/guestcluster/test/rig/guest/certs"
)

const (
	currentConfig = "/etc/machine-config-daemon/currentconfig"
	legacyKeys    = sshDir + "/authorized_keys"
	ignitionKeys  = sshDir + "/authorized_keys.d/ignition"
)

// startDaemon returns the config that the node runs, and restores its keys if only the legacy file exists.
// Upstream: openshift/machine-config-operator, pkg/daemon/daemon.go, updateSSHKeyLocationIfNeeded, up to release-4.22.
func (c *Cluster) startDaemon(ctx context.Context) (rendered, error) {
	keys, err := c.coreKeys(ctx, parkedConfig)
	if err != nil {
		return rendered{}, err
	}
	current := rendered{Keys: string(keys)}
	if data, err := os.ReadFile(currentConfig); err == nil {
		if err := json.Unmarshal(data, &current); err != nil {
			return current, err
		}
	}
	_, legacyErr := os.Stat(legacyKeys)
	if _, err := os.Stat(ignitionKeys); err == nil || legacyErr != nil {
		return current, nil
	}
	return current, c.updateKeys(current.Keys)
}

// update writes a config to the node. Of these files only the proxy's needs a reboot.
// Upstream: openshift/machine-config-operator, templates/common/_base/files and
// pkg/daemon/update.go, calculatePostConfigChangeActionFromMCDiffs.
func (c *Cluster) update(ctx context.Context, current, wanted rendered) error {
	if current.Keys != wanted.Keys {
		if err := c.updateKeys(wanted.Keys); err != nil {
			return err
		}
	}
	state, _ := json.Marshal(wanted) // strings always encode
	for _, file := range []struct{ path, content string }{
		{configJSON, wanted.PullSecret},
		{"/etc/mco/proxy.env", wanted.Proxy},
		{"/etc/pki/ca-trust/source/anchors/openshift-config-user-ca-bundle.crt", wanted.TrustedCA},
		{"/etc/containers/registries.conf", wanted.Registries},
		{currentConfig, string(state)},
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(file.path), 0o755), certs.Replace(file.path, []byte(file.content), 0o600)); err != nil {
			return err
		}
	}
	if current.Proxy == wanted.Proxy {
		return nil
	}
	if err := exec.CommandContext(ctx, "/usr/bin/systemctl", "reboot").Run(); err != nil {
		return err
	}
	<-ctx.Done()
	return ctx.Err()
}

// updateKeys leaves the ignition file as the only key file.
// Upstream: openshift/machine-config-operator, pkg/daemon/update.go, cleanSSHKeyPaths and removeNonIgnitionKeyPathFragments, up to release-4.22.
func (c *Cluster) updateKeys(keys string) error {
	files, err := filepath.Glob(filepath.Dir(ignitionKeys) + "/*")
	for _, file := range append(files, legacyKeys) {
		if file != ignitionKeys {
			err = errors.Join(err, os.RemoveAll(file))
		}
	}
	return errors.Join(err, writeCoreKeys([]byte(keys)))
}
