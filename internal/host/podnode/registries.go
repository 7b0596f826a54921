package podnode

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// hostsDir has a directory with a hosts.toml for each registry.
const hostsDir = "/etc/containerd/certs.d"

var (
	registryName = regexp.MustCompile(`^[A-Za-z0-9][-_.A-Za-z0-9]*(?::([0-9]+))?$`)
	plainPath    = regexp.MustCompile(`^/[ -~]*$`)
	// tlsTable matches the header of a mirror's table in a hosts.toml, and captures its host.
	tlsTable = regexp.MustCompile(`\[host\."https://([^/"]+).*\n`)
)

// registrySettings are those of the containerdPatches that select where images come from.
type registrySettings struct {
	ConfigPath string `toml:"config_path"`
	Mirrors    map[string]struct{ Endpoint []string }
	Configs    map[string]struct{ TLS registryTLS }
}

type registryTLS struct {
	InsecureSkipVerify bool   `toml:"insecure_skip_verify"`
	CAFile             string `toml:"ca_file"`
	CertFile           string `toml:"cert_file"`
	KeyFile            string `toml:"key_file"`
}

// lines returns the settings in the syntax of hosts.toml.
func (t registryTLS) lines() (text string) {
	if t.InsecureSkipVerify {
		text += "skip_verify = true\n"
	}
	if t.CAFile != "" {
		text += fmt.Sprintf("ca = %q\n", t.CAFile)
	}
	if t.CertFile != "" {
		text += fmt.Sprintf("client = [[%q, %q]]\n", t.CertFile, t.KeyFile)
	}
	return text
}

func registriesOf(t *v1alpha1.PodTemplate) (s registrySettings, err error) {
	patch, err := containerdPatch(ptr.Deref(t.ContainerdPatches, nil), kindVersion)
	if err != nil {
		return s, err
	}
	var wrapped struct{ Registry registrySettings }
	if registry := lookUp(patch, registryPath(kindVersion)); registry != nil {
		text, err := toml.Marshal(table{"registry": registry})
		if err != nil || toml.Unmarshal(text, &wrapped) != nil {
			return s, errors.New(`containerdPatches: registry has a value of the wrong type; write config_path = "PATH", and for a mirror endpoint = ["URL"]`)
		}
	}
	for host, config := range wrapped.Registry.Configs {
		invalid := func(file string) bool { return file != "" && !plainPath.MatchString(file) }
		if tls := config.TLS; tls != (registryTLS{}) && (!isRegistry(host) || slices.ContainsFunc([]string{tls.CAFile, tls.CertFile, tls.KeyFile}, invalid)) {
			return s, errors.New("containerdPatches: registry.configs has invalid TLS settings; name each registry as HOST or HOST:PORT, and each file by its absolute path")
		}
	}
	return wrapped.Registry, nil
}

func isRegistry(name string) bool {
	found := registryName.FindStringSubmatch(name)
	if found == nil || found[1] == "" {
		return found != nil
	}
	port, err := strconv.ParseUint(found[1], 10, 16)
	return err == nil && port > 0
}

// endpointURL adds the scheme that containerd would, or that plainHTTPRegistries asks for.
func endpointURL(t *v1alpha1.PodTemplate, endpoint string) (*url.URL, bool) {
	if !strings.Contains(endpoint, "://") {
		host, _, _ := strings.Cut(endpoint, "/")
		name, _, _ := strings.Cut(host, ":")
		scheme := "https://"
		if name == "localhost" || name == "127.0.0.1" || slices.Contains(ptr.Deref(t.PlainHTTPRegistries, nil), host) {
			scheme = "http://"
		}
		endpoint = scheme + endpoint
	}
	u, err := url.Parse(strings.TrimRight(endpoint, "/"))
	if err != nil || u.User != nil || !isRegistry(u.Host) {
		return nil, false
	}
	return &url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}, u.Scheme == "http" || u.Scheme == "https"
}

// RegistryHosts returns containerd's hosts.toml for each registry of imageMirrors, plainHTTPRegistries and the containerdPatches.
// It converts registry.mirrors, which containerd refuses beside such files, and the TLS settings, which it ignores.
func RegistryHosts(job *podjob.Job) (map[string]string, error) {
	files, err := hostsoftware.RegistryHosts(job.Mirrors)
	if err != nil {
		return nil, err
	}
	return files, addRegistryHosts(files, job)
}

func addRegistryHosts(files map[string]string, job *podjob.Job) error {
	t := &job.Template
	s, err := registriesOf(t)
	if err != nil {
		return err
	}
	for _, host := range ptr.Deref(t.PlainHTTPRegistries, nil) {
		if !isRegistry(host) {
			return fmt.Errorf("plainHTTPRegistries: %.80q is not a registry; write HOST or HOST:PORT", host)
		}
		for registry, text := range files {
			files[registry] = strings.ReplaceAll(text, `"https://`+host+"/", `"http://`+host+"/")
		}
	}
	s.addTLS(files, job)
	if err := s.addMirrors(files, t); err != nil {
		return err
	}
	// The settings of the registry itself precede the tables of its mirrors.
	for host, config := range s.Configs {
		if lines := config.TLS.lines(); lines != "" {
			files[host] = lines + files[host]
		}
	}
	for _, host := range slices.Compact(slices.Sorted(slices.Values(ptr.Deref(t.PlainHTTPRegistries, nil)))) {
		files[host] = fmt.Sprintf("server = %q\n", "http://"+host) + files[host]
	}
	readsFiles := s.ConfigPath == "" || slices.ContainsFunc(strings.Split(s.ConfigPath, ":"), func(dir string) bool { return path.Clean(dir) == hostsDir })
	if len(files) > 0 && !readsFiles {
		return fmt.Errorf("containerdPatches: registry.config_path is %.80q, so mirrors and plainHTTPRegistries would have no effect; set it to %s", s.ConfigPath, hostsDir)
	}
	return nil
}

// addTLS gives the tables of imageMirrors the TLS settings of their host, which containerd reads from no other file.
// It omits settings whose files some node may lack, because containerd would then fail every pull from the source.
func (s registrySettings) addTLS(files map[string]string, job *podjob.Job) {
	missing := func(path string) bool {
		onAllNodes := func(f podjob.File) bool { return f.Node == "" && f.Path == path }
		return path != "" && !slices.ContainsFunc(job.Files, onAllNodes)
	}
	for registry, text := range files {
		files[registry] = tlsTable.ReplaceAllStringFunc(text, func(header string) string {
			tls := s.Configs[tlsTable.FindStringSubmatch(header)[1]].TLS
			if slices.ContainsFunc([]string{tls.CAFile, tls.CertFile, tls.KeyFile}, missing) {
				return header
			}
			return header + tls.lines()
		})
	}
}

func (s registrySettings) addMirrors(files map[string]string, t *v1alpha1.PodTemplate) error {
	for _, name := range slices.Sorted(maps.Keys(s.Mirrors)) {
		registry := name
		if name == "*" {
			registry = "_default"
		} else if !isRegistry(name) {
			return fmt.Errorf("containerdPatches: registry.mirrors has %.80q, which is not a registry; write HOST or HOST:PORT", name)
		}
		for _, endpoint := range s.Mirrors[name].Endpoint {
			u, valid := endpointURL(t, endpoint)
			if !valid {
				return fmt.Errorf("containerdPatches: an endpoint of registry.mirrors.%q is invalid; write a URL without a login, such as http://registry.example.com:5000", name)
			}
			if header := fmt.Sprintf("[host.%q]\n", u); !strings.Contains(files[registry], header) {
				files[registry] += fmt.Sprintf("%scapabilities = [\"pull\", \"resolve\"]\noverride_path = %t\n%s", header, u.Path != "", s.Configs[u.Host].TLS.lines())
			}
		}
	}
	return nil
}

// RegistryURLs returns the addresses of plainHTTPRegistries and of the registries that the containerdPatches name.
func RegistryURLs(t *v1alpha1.PodTemplate) (urls []string) {
	for _, host := range ptr.Deref(t.PlainHTTPRegistries, nil) {
		urls = append(urls, "http://"+host)
	}
	s, _ := registriesOf(t) // an invalid template gets no nodes
	for _, mirror := range s.Mirrors {
		for _, endpoint := range mirror.Endpoint {
			if u, valid := endpointURL(t, endpoint); valid {
				urls = append(urls, u.String())
			}
		}
	}
	for host, config := range s.Configs {
		if config.TLS != (registryTLS{}) {
			urls = append(urls, "https://"+host)
		}
	}
	slices.Sort(urls)
	return urls
}
