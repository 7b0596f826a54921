package check

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpproxy"
	"golang.org/x/net/publicsuffix"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var (
	// dockerHubAliases are addresses of Docker Hub by which pods do not usually name its images.
	dockerHubAliases = []string{"index.docker.io", "registry-1.docker.io", "registry.hub.docker.com", "hub.docker.com"}
	// urlPath matches the path of a registry's API, and the URLs of a repository in Artifactory, Harbor and Nexus.
	urlPath = regexp.MustCompile(`^/(artifactory|repository|harbor/projects|ui/native|ui/repos)/|/v[12](/|$)`)
	// apiPrefix starts the paths of a registry's API.
	apiPrefix = regexp.MustCompile(`^/v[12](/|$)`)
)

// mirrors notes the settings that a pool accepts, but with which its nodes would probably fall back to the source.
func (c *checker) mirrors(ctx context.Context, pool v1alpha1.ClusterPool, use usage) {
	t := &pool.Spec.Template
	var inventory v1alpha1.HostInventory
	for _, candidate := range use.inventories {
		if t.Host != nil && candidate.Name == t.Host.InventoryRef.Name {
			inventory = candidate
		}
	}
	name := "Mirrors of " + pool.Name
	for _, mistake := range mirrorMistakes(t, inventory.Spec.Proxy) {
		c.add(Note, name, mistake, "kubectl edit clusterpool "+pool.Name+" -n "+c.Namespace)
	}
	usesRegistryHosts := len(t.ImageMirrors) > 0 || t.PullSecretRef != nil
	if usesRegistryHosts && hostsoftware.HidesRegistryHosts(inventory.Spec.ContainerdConfig) {
		c.add(Note, name, "imageMirrors and pullSecretRef have no effect, because the containerdConfig of HostInventory "+
			inventory.Name+" sets "+hostsoftware.HiddenBy, "kubectl edit hostinventory "+inventory.Name+" -n "+c.Namespace)
	}
	if t.TrustedCARef == nil {
		return
	}
	ca, err := kubeapi.Get[corev1.ConfigMap](ctx, c.client, kubeapi.ConfigMaps, c.Namespace, t.TrustedCARef.Name)
	if err != nil { // The check of the pool's inputs reports it.
		return
	}
	for _, cause := range egress.LeftOut(ca) {
		c.add(Note, "Trusted CA of "+pool.Name,
			fmt.Sprintf("ConfigMap %s has a certificate that clusters do not get: %v", t.TrustedCARef.Name, cause), "")
	}
}

// mirrorMistakes returns at most one message for each source and each mirror, and one for the logins.
func mirrorMistakes(t *v1alpha1.ClusterTemplate, inventoryProxy *v1alpha1.Proxy) (mistakes []string) {
	for _, entry := range egress.Mirrors(t) {
		mistake := sourceMistake(locationURL(entry.Source))
		if mistake != "" {
			mistakes = append(mistakes, fmt.Sprintf("the source %s %s", entry.Source, mistake))
		}
		for _, mirror := range entry.Mirrors {
			address := locationURL(mirror)
			mistake := cmp.Or(addressMistake(t, entry.Source, address), podMistake(t.Pod, address),
				proxyMistake(t, inventoryProxy, address))
			if mistake != "" {
				mistakes = append(mistakes, fmt.Sprintf("the mirror %s %s", mirror, mistake))
			}
		}
	}
	podWithLogin := t.Pod != nil && t.PullSecretRef != nil
	if podWithLogin && len(t.ImageMirrors) > 0 {
		mistakes = append(mistakes, "nodes have no login for imageMirrors, because type pod uses pullSecretRef only for "+
			"the node image; if a mirror needs one, follow docs/pools/egress.md#a-mirror-for-type-pod")
	}
	return mistakes
}

func locationURL(location v1alpha1.ImageLocation) *url.URL {
	host, _, _ := strings.Cut(string(location), "/")
	return &url.URL{Scheme: "https", Host: host, Path: string(location)[len(host):]}
}

func sourceMistake(source *url.URL) string {
	switch {
	case slices.Contains(dockerHubAliases, source.Hostname()):
		return "does not apply to images such as nginx or docker.io/library/nginx; write docker.io"
	case source.Port() == "443":
		return "applies only to images that are named with that port; write " + source.Hostname() + source.Path
	case apiPrefix.MatchString(source.Path):
		return "looks like the URL of an API; write the start of the images' names"
	}
	return ""
}

func addressMistake(t *v1alpha1.ClusterTemplate, source v1alpha1.ImageLocation, mirror *url.URL) string {
	port, err := strconv.ParseUint(cmp.Or(mirror.Port(), "443"), 10, 16)
	// A mirror ends in the path of its source, which is no mistake of the mirror's.
	path := strings.TrimSuffix(mirror.Path, locationURL(source).Path)
	// For containerd, the controller also tries the path without the prefix of the API.
	hasContainerd := t.Host != nil || t.Pod != nil
	corrected := hasContainerd && strings.HasPrefix(path+"/", "/v2/")
	inLibrary := strings.HasSuffix(path, "/library") && path != "/library"
	switch {
	case err != nil || port == 0:
		return "has " + mirror.Port() + ", which is not a port"
	case port == 80 && t.Pod == nil:
		return "has port 80, but is reached with TLS; write the port on which it serves HTTPS"
	case urlPath.MatchString(path) && !corrected:
		return "looks like the URL of an API or a web page; write what precedes an image's path in docker pull"
	case source == "docker.io" && inLibrary:
		return "is asked for library/library/nginx in place of nginx; remove /library"
	}
	return ""
}

func podMistake(t *v1alpha1.PodTemplate, mirror *url.URL) string {
	if t == nil {
		return ""
	}
	address, _ := netip.ParseAddr(mirror.Hostname()) // A name gives the zero address.
	if mirror.Hostname() == "localhost" || address.IsLoopback() {
		return "is the node itself, and not the machine that runs it; write an address that pods can reach"
	}
	plain := ptr.Deref(t.PlainHTTPRegistries, nil)
	sameName := func(host string) bool { return strings.EqualFold((&url.URL{Host: host}).Hostname(), mirror.Hostname()) }
	looksPlain := mirror.Port() == "80" || slices.ContainsFunc(plain, sameName)
	if looksPlain && !slices.Contains(plain, mirror.Host) {
		return "is reached with TLS; if it has none, add " + mirror.Host + " to pod.plainHTTPRegistries"
	}
	return ""
}

// proxyMistake finds a private mirror that containerd would ask the proxy for.
func proxyMistake(t *v1alpha1.ClusterTemplate, inventoryProxy *v1alpha1.Proxy, mirror *url.URL) string {
	proxy := cmp.Or(t.Proxy, inventoryProxy)
	hasContainerd := t.Host != nil || t.Pod != nil
	if proxy == nil || !hasContainerd {
		return ""
	}
	config := httpproxy.Config{
		HTTPProxy: proxy.HTTPProxy, HTTPSProxy: proxy.HTTPSProxy, NoProxy: egress.Config{Proxy: *proxy}.NoProxy(),
	}
	request := *mirror
	if t.Pod != nil {
		config.NoProxy += "," + egress.ServiceDomains
		if slices.Contains(ptr.Deref(t.Pod.PlainHTTPRegistries, nil), mirror.Host) {
			request.Scheme = "http"
		}
	}
	through, _ := config.ProxyFunc()(&request) // The pool's condition reports an invalid proxy.
	if through == nil || !isPrivateHost(mirror.Hostname()) {
		return ""
	}
	return "looks private, but nodes ask the proxy for it; unless the proxy reaches it, add " +
		mirror.Hostname() + " to noProxy"
}

// isPrivateHost recognizes a private address, the name of a Service, and a name outside the public top-level domains.
func isPrivateHost(host string) bool {
	address, err := netip.ParseAddr(host)
	if err == nil {
		return address.IsPrivate()
	}
	_, topLevel, hasDot := strings.CutLast(host, ".")
	_, public := publicsuffix.PublicSuffix("name." + topLevel)
	isService := !hasDot || strings.Contains(host, ".svc.")
	return isService || !public
}
