package hostsoftware

import (
	"path"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// hostsDir holds the files of RegistryHosts.
const hostsDir = "/etc/containerd/certs.d"

// registrySettings are those of a containerdConfig that select where images come from.
type registrySettings struct {
	ConfigPath *string `toml:"config_path"`
	Mirrors    map[string]struct{}
}

func registryOf(config string) (registrySettings, error) {
	var parsed struct {
		Plugins struct {
			Images struct{ Registry registrySettings } `toml:"io.containerd.cri.v1.images"`
		}
	}
	err := toml.Unmarshal([]byte(config), &parsed)
	return parsed.Plugins.Images.Registry, err
}

// ConfigPath returns the config_path under a containerdConfig. It is the default of containerd 2.2, which earlier
// releases lack, or empty beside the older setting mirrors, with which containerd would refuse it.
func ConfigPath(config string) string {
	if registry, _ := registryOf(config); len(registry.Mirrors) > 0 {
		return ""
	}
	return hostsDir + ":/etc/docker/certs.d"
}

// HidesRegistryHosts reports whether a containerdConfig keeps containerd from reading the files of RegistryHosts.
func HidesRegistryHosts(config string) bool {
	registry, _ := registryOf(config)
	if registry.ConfigPath == nil || *registry.ConfigPath == "" {
		return len(registry.Mirrors) > 0
	}
	return !slices.ContainsFunc(strings.Split(*registry.ConfigPath, ":"), func(dir string) bool { return path.Clean(dir) == hostsDir })
}
