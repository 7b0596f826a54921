package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/test/rig/guest/certs"
)

const (
	mcoNamespace = "openshift-machine-config-operator"
	mcoName      = "machine-config-controller"
	parkedConfig = "rendered-master-parked"
	renderDelay  = 2 * time.Second

	coreUID    = 1000
	configJSON = "/var/lib/kubelet/config.json"
	sshDir     = "/home/core/.ssh"
)

// syncMachineConfig is controller and daemon in one. Nothing moves before the
// lease of the parked leader, who is gone, is deleted.
// Upstream: crc-org/crc, pkg/crc/cluster/cluster.go, DeleteMCOLeaderLease.
func (c *Cluster) syncMachineConfig() func(context.Context) error {
	var current rendered
	started, reported := false, false
	return func(ctx context.Context) (err error) {
		if !started {
			if current, err = c.startDaemon(ctx); err != nil {
				return err
			}
			started = true
		}
		if leading, err := c.leadMachineConfig(ctx); err != nil || !leading {
			return err
		}
		wanted, err := c.render(ctx)
		if err != nil {
			return err
		}
		if wanted != current {
			if err := c.setPool(ctx, current, wanted); err != nil {
				return err
			}
			pause(ctx, renderDelay)
			if err := c.update(ctx, current, wanted); err != nil {
				return err
			}
			current, reported = wanted, false
		}
		if !reported {
			err = c.setPool(ctx, current, current)
			reported = err == nil
		}
		return err
	}
}

// rendered is the content of a rendered MachineConfig.
type rendered struct{ Keys, PullSecret, Proxy, TrustedCA, Registries string }

func (r rendered) name() string {
	return fmt.Sprintf("rendered-master-%.16x", sha256.Sum256(fmt.Append(nil, r)))
}

func (c *Cluster) render(ctx context.Context) (rendered, error) {
	keys, keysErr := c.coreKeys(ctx, "99-master-ssh")
	pull, pullErr := c.pullSecret(ctx)
	ca, caErr := c.trustedCA(ctx)
	registries, err := c.registries(ctx)
	return rendered{string(keys), string(pull), c.now().proxy, ca, registries}, errors.Join(keysErr, pullErr, caErr, err)
}

func renderedObject(name, keys string) map[string]any {
	list, _ := json.Marshal(strings.Split(strings.TrimSpace(keys), "\n")) // strings always encode
	return literal(`{apiVersion: machineconfiguration.openshift.io/v1, kind: MachineConfig, metadata: {name: %s},
		spec: {config: {ignition: {version: 3.2.0}, passwd: {users: [{name: core, sshAuthorizedKeys: %s}]}}}}`, name, list)
}

func (c *Cluster) leadMachineConfig(ctx context.Context) (bool, error) {
	lock, err := c.api.get(ctx, configMaps, mcoNamespace, mcoName)
	if err != nil || lock != nil {
		return false, err
	}
	lease, err := c.api.get(ctx, leases, mcoNamespace, mcoName)
	if err != nil {
		return false, err
	}
	if lease == nil {
		return true, c.api.create(ctx, leases, mcoNamespace, leaseObject(mcoName, "machine-config-controller-5c9d8f7b6d-live", time.Now()))
	}
	holder, _, _ := unstructured.NestedString(lease.Object, "spec", "holderIdentity")
	return holder != StaleOwner, nil
}

func leaseObject(name, holder string, at time.Time) map[string]any {
	stamp := at.UTC().Format("2006-01-02T15:04:05.000000Z")
	return map[string]any{
		"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": map[string]any{"name": name},
		"spec": map[string]any{"holderIdentity": holder, "leaseDurationSeconds": int64(137), "acquireTime": stamp, "renewTime": stamp},
	}
}

// pullSecret returns nothing for one that does not validate.
func (c *Cluster) pullSecret(ctx context.Context) ([]byte, error) {
	secret, err := c.api.get(ctx, secrets, configNamespace, "pull-secret")
	if err != nil || secret == nil {
		return nil, err
	}
	text, _, _ := unstructured.NestedString(secret.Object, "data", ".dockerconfigjson")
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, fmt.Errorf("decode the pull secret: %w", err)
	}
	var content struct {
		Auths map[string]struct{ Auth, CredsStore string } `json:"auths"`
	}
	if json.Unmarshal(data, &content) != nil || len(content.Auths) == 0 {
		return nil, nil
	}
	for _, auth := range content.Auths {
		if auth.Auth == "" && auth.CredsStore == "" {
			return nil, nil
		}
	}
	return data, nil
}

// coreKeys are the keys of all users named core in a MachineConfig.
func (c *Cluster) coreKeys(ctx context.Context, name string) ([]byte, error) {
	config, err := c.api.get(ctx, machineConfigs, "", name)
	if err != nil || config == nil {
		return nil, err
	}
	users, _, _ := unstructured.NestedSlice(config.Object, "spec", "config", "passwd", "users")
	var lines []string
	for _, item := range users {
		user, _ := item.(map[string]any)
		keys, _, _ := unstructured.NestedStringSlice(user, "sshAuthorizedKeys")
		lines = append(lines, keys...)
	}
	return []byte(strings.Join(lines, "\n") + "\n"), nil
}

// writeCoreKeys is what the daemon does to core's keys: a directory that core
// does not own is removed with all that is in it.
// Upstream: openshift/machine-config-operator, pkg/daemon/update.go, atomicallyWriteSSHKey.
func writeCoreKeys(keys []byte) error {
	owned, err := ownedByCore(sshDir)
	if err != nil {
		return err
	}
	if !owned {
		if err := os.RemoveAll(sshDir); err != nil {
			return fmt.Errorf("remove core's ssh directory: %w", err)
		}
	}
	for _, dir := range []string{sshDir, sshDir + "/authorized_keys.d"} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("make core's ssh directory: %w", err)
		}
		if err := os.Chown(dir, coreUID, coreUID); err != nil {
			return err
		}
	}
	return errors.Join(certs.Replace(ignitionKeys, keys, 0o600), os.Chown(ignitionKeys, coreUID, coreUID))
}

func ownedByCore(dir string) (bool, error) {
	var stat syscall.Stat_t
	err := syscall.Stat(dir, &stat)
	if errors.Is(err, syscall.ENOENT) {
		return true, nil
	}
	return stat.Uid == coreUID, err
}

// setPool names the wanted config in the spec at once, and in the status only when the node runs it.
// Upstream: openshift/machine-config-operator, pkg/controller/node/status.go, calculateStatus.
func (c *Cluster) setPool(ctx context.Context, current, wanted rendered) error {
	return errors.Join(
		c.api.create(ctx, machineConfigs, "", renderedObject(wanted.name(), wanted.Keys)),
		c.api.patch(ctx, pools, "", "master", literal(`{spec: {configuration: {name: %s}}}`, wanted.name())),
		c.api.patch(ctx, pools, "", "master", map[string]any{"status": poolStatus(current.name(), wanted.name())}, "status"))
}

func poolStatus(current, wanted string) map[string]any {
	return map[string]any{"configuration": literal(`{name: %s}`, current), "conditions": []any{
		condition("Updated", current == wanted, "", ""), condition("Updating", current != wanted, "", ""), condition("Degraded", false, "", ""),
	}}
}
