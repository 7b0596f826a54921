package hostsoftware

import (
	"path"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"k8s.io/utils/ptr"
)

// HiddenBy names the settings for which HidesRegistryHosts is true.
const HiddenBy = "registry.mirrors, another registry.config_path or use_local_image_pull = false"

// hostsDir holds the files of RegistryHosts.
const hostsDir = "/etc/containerd/certs.d"

// registrySettings are those of a containerdConfig that select where images come from.
type registrySettings struct {
	ConfigPath *string `toml:"config_path"`
	Mirrors    map[string]struct{}
	// LocalPull is use_local_image_pull, which stands beside the table registry.
	LocalPull *bool `toml:"-"`
}

func registryOf(config string) (registrySettings, error) {
	var parsed struct {
		Plugins struct {
			Images struct {
				Registry  registrySettings
				LocalPull *bool `toml:"use_local_image_pull"`
			} `toml:"io.containerd.cri.v1.images"`
		}
	}
	err := toml.Unmarshal([]byte(config), &parsed)
	images := parsed.Plugins.Images
	images.Registry.LocalPull = images.LocalPull
	return images.Registry, err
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
	if !ptr.Deref(registry.LocalPull, true) { // The transfer service takes a list for the name of one directory.
		return path.Clean(ptr.Deref(registry.ConfigPath, "")) != hostsDir
	}
	if registry.ConfigPath == nil || *registry.ConfigPath == "" {
		return len(registry.Mirrors) > 0
	}
	return !slices.ContainsFunc(strings.Split(*registry.ConfigPath, ":"), func(dir string) bool { return path.Clean(dir) == hostsDir })
}
