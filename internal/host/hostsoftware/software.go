// Package hostsoftware validates an inventory's software settings. The controller
// uses it before hosts are allocated, and the step before it installs them.
package hostsoftware

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"k8s.io/apimachinery/pkg/util/version"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	defaultContainerd = "v2.4.4"
	defaultRunc       = "v1.6.1"
	defaultCNIPlugins = "v1.10.0"
)

// Resolve validates the settings for a release of Kubernetes, and returns them normalized and with defaults.
func Resolve(s v1alpha1.HostSoftware, kubernetes v1alpha1.ReleaseVersion) (*v1alpha1.HostSoftware, error) {
	s.ContainerdVersion = cmp.Or(s.ContainerdVersion, defaultContainerd)
	s.RuncVersion = cmp.Or(s.RuncVersion, defaultRunc)
	s.CNIPluginsVersion = cmp.Or(s.CNIPluginsVersion, defaultCNIPlugins)
	s.DownloadMirror = strings.TrimRight(s.DownloadMirror, "/")
	s.ImageRepository = cmp.Or(s.ImageRepository, "registry.k8s.io")
	s.Proxy = cmp.Or(s.Proxy, &v1alpha1.Proxy{})
	err := cmp.Or(
		checkVersion("kubernetesVersion", kubernetes.Tag(), "1.0"),
		checkVersion("containerdVersion", s.ContainerdVersion.Tag(), "2.0"),
		checkVersion("runcVersion", s.RuncVersion.Tag(), "1.1"),
		checkVersion("cniPluginsVersion", s.CNIPluginsVersion.Tag(), "1.0"),
		checkURL("downloadMirror", s.DownloadMirror),
		checkURL("proxy.httpProxy", s.Proxy.HTTPProxy),
		checkURL("proxy.httpsProxy", s.Proxy.HTTPSProxy),
	)
	if err != nil {
		return nil, err
	}
	ca, err := egress.Certificates([]byte(s.TrustedCA))
	if err != nil {
		return nil, fmt.Errorf("trustedCA: %w", err)
	}
	s.TrustedCA = string(ca)
	if s.ContainerdConfig, err = dropIn(string(savedtext.Normalize([]byte(s.ContainerdConfig)))); err != nil {
		return nil, fmt.Errorf("containerdConfig: %w", err)
	}
	return &s, nil
}

func checkVersion(field, tag, oldest string) error {
	if v, err := version.ParseSemantic(tag); err != nil || v.LessThan(version.MustParseGeneric(oldest)) {
		return fmt.Errorf("%s %q is not supported; use a full version, %s or later", field, tag, oldest)
	}
	return nil
}

func checkURL(field, text string) error {
	if u, err := url.Parse(text); text != "" && (err != nil || u.Hostname() == "") {
		return fmt.Errorf("%s %q is not a URL", field, text)
	}
	return nil
}

// dropIn returns the text with a version: containerd reads a file without one in its oldest format.
func dropIn(text string) (string, error) {
	var config struct {
		Version     *int
		Root, State string
		GRPC        struct{ Address string }
		Plugins     struct {
			CRI struct{ Containerd, Registry, CNI *struct{} } `toml:"io.containerd.grpc.v1.cri"`
		}
	}
	err := toml.Unmarshal([]byte(text), &config)
	if syntax, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ := syntax.Position()
		return "", fmt.Errorf("line %d: %w", line, err)
	}
	registry, _ := registryOf(text)
	switch old := config.Plugins.CRI; {
	case err != nil:
		return "", err
	case len(registry.Mirrors) > 0 && registry.ConfigPath != nil && *registry.ConfigPath != "":
		return "", errors.New("containerd refuses registry.mirrors together with registry.config_path; remove one")
	case config.Version != nil && *config.Version != 3, cmp.Or(old.Containerd, old.Registry, old.CNI) != nil:
		return "", errors.New("not in configuration version 3; use version = 3 and the plugins io.containerd.cri.v1.runtime and io.containerd.cri.v1.images")
	case changed(config.Root, "/var/lib/containerd"), changed(config.State, "/run/containerd"), changed(config.GRPC.Address, "/run/containerd/containerd.sock"):
		return "", errors.New("root, state and grpc.address cannot change, because the reset cleans the default paths; mount another disk at /var/lib/containerd instead")
	case config.Version == nil:
		return "version = 3\n" + text, nil
	}
	return text, nil
}

func changed(value, standard string) bool { return value != "" && value != standard }
