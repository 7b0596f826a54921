package fakeguest

import (
	"fmt"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/steps/fakeapi"
)

const (
	proxy    = "/apis/config.openshift.io/v1/proxies/cluster"
	proxyEnv = "/etc/mco/proxy.env"
)

// configureMachine simulates openshift/machine-config-operator.
func (g *Guest) configureMachine() {
	if !g.state.ready {
		return
	}
	// Upstream: pkg/daemon/daemon.go, updateSSHKeyLocationIfNeeded, up to release-4.22.
	if !g.state.daemonStarted && g.Files[authorizedKeys].Content != nil && g.Files[ignitionKeys].Content == nil {
		g.updateKeys(g.state.keys)
	}
	g.state.daemonStarted = true
	// Upstream: crc-org/crc, pkg/crc/cluster/cluster.go, DeleteMCOLeaderLease.
	if g.MCONever || g.API.Get(leaderMap, &fakeapi.Object{}) || g.API.Get(staleLease, &fakeapi.Object{}) {
		return
	}
	var secret corev1.Secret
	g.API.Get(PullSecrets, &secret)
	g.update(nodePull, string(secret.Data[corev1.DockerConfigJsonKey]))
	var machine struct {
		Spec struct {
			Config struct {
				Passwd struct {
					Users []struct{ SSHAuthorizedKeys []string }
				}
			}
		}
	}
	g.API.Get(MachineConfig, &machine)
	if keys := strings.Join(machine.Spec.Config.Passwd.Users[0].SSHAuthorizedKeys, "\n"); keys != g.state.keys {
		g.updateKeys(keys)
	}
	g.updateRegistries()
	g.updateProxy()
}

// Upstream: pkg/daemon/update.go, updateSSHKeys.
func (g *Guest) updateKeys(keys string) {
	g.deleteOtherKeyFiles()
	g.state.keys, g.Files[ignitionKeys] = keys, File{[]byte(keys + "\n"), "0600", "core"}
}

func (g *Guest) deleteOtherKeyFiles() {
	maps.DeleteFunc(g.Files, func(path string, _ File) bool { return strings.HasPrefix(path, authorizedKeys) && path != ignitionKeys })
}

// Upstream: openshift/runtime-utils, pkg/registries/registries.go, EditRegistriesConfig.
func (g *Guest) updateRegistries() {
	conf := ""
	for by, field := range map[string]string{"digest": "imageDigestMirrors", "tag": "imageTagMirrors"} {
		var set struct {
			Spec map[string][]struct{ Mirrors []string }
		}
		g.API.Get("/apis/config.openshift.io/v1/image"+by+"mirrorsets/guestcluster", &set)
		for _, entry := range set.Spec[field] {
			for _, mirror := range entry.Mirrors {
				conf += fmt.Sprintf("[[registry.mirror]]\nlocation = %q\npull-from-mirror = %q\n", mirror, by+"-only")
			}
		}
	}
	g.update("/etc/containers/registries.conf", conf)
}

// updateProxy reboots the node for a new proxy, but not for a new CA.
// Upstream: pkg/daemon/update.go, calculatePostConfigChangeActionFromMCDiffs.
func (g *Guest) updateProxy() {
	var seen struct {
		Spec struct {
			HTTPProxy, HTTPSProxy, NoProxy string
			TrustedCA                      struct{ Name string }
		}
	}
	g.API.Get(proxy, &seen)
	var ca corev1.ConfigMap
	g.API.Get(Config+"configmaps/"+seen.Spec.TrustedCA.Name, &ca)
	g.update("/etc/pki/ca-trust/source/anchors/openshift-config-user-ca-bundle.crt", ca.Data["ca-bundle.crt"])
	env := fmt.Sprintf("HTTP_PROXY=%s\nHTTPS_PROXY=%s\nNO_PROXY=%s\n", seen.Spec.HTTPProxy, seen.Spec.HTTPSProxy, seen.Spec.NoProxy)
	if seen.Spec.HTTPProxy+seen.Spec.HTTPSProxy == "" || !g.update(proxyEnv, env) {
		return
	}
	g.reboot()
}

// Reboot restarts the guest and reports whether its cluster can resolve its own names afterwards.
func (g *Guest) Reboot() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reboot()
	return strings.Contains(g.units["dnsmasq"], "active")
}

// reboot is the worst case: logins are refused for a while, and dnsmasq starts before its address exists.
// Upstream: Fedora's dnsmasq.service waits only for network.target and has no Restart;
// crc-org/crc, pkg/crc/services/dns/dns.go, setupDnsmasq, starts it after each boot.
func (g *Guest) reboot() {
	g.state.rebooting, g.units["dnsmasq"] = 16, "enabled"
	for path, file := range g.Files {
		dropIn := strings.HasPrefix(path, "/etc/systemd/system/dnsmasq.service.d/") && strings.HasSuffix(path, ".conf")
		if dropIn && strings.Contains(string(file.Content), "\nRestart=on-failure\n") {
			g.units["dnsmasq"] = "enabled active"
		}
	}
	for _, conn := range g.conns {
		conn.Close()
	}
}

// update writes a file unless it is the stale one, and reports whether it changed.
func (g *Guest) update(path, content string) bool {
	if path == g.Stale || string(g.Files[path].Content) == content {
		return false
	}
	g.Files[path] = File{[]byte(content), "0600", "root"}
	return true
}
