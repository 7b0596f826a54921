package hostsoftware

import (
	"cmp"
	"fmt"
	"strings"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// endpoint is a server that containerd asks for the images of a registry, before the registry itself.
type endpoint struct {
	registry, url string
	// login is USER:PASSWORD, or empty.
	login string
}

// RegistryHosts returns containerd's hosts.toml for each mirrored registry.
// containerd can put a prefix before a repository's path, but cannot replace the path.
func RegistryHosts(mirrors []v1alpha1.ImageMirror) (map[string]string, error) {
	endpoints, err := mirrorEndpoints(mirrors, func(string) string { return "" })
	if err != nil {
		return nil, err
	}
	files, _ := render(endpoints)
	return files, nil
}

func mirrorEndpoints(mirrors []v1alpha1.ImageMirror, find FindLogin) (endpoints []endpoint, err error) {
	for _, entry := range mirrors {
		registry, _, _ := strings.Cut(string(entry.Source), "/")
		repository := string(entry.Source)[len(registry):]
		for _, mirror := range entry.Mirrors {
			base, ok := strings.CutSuffix(string(mirror), repository)
			if !ok {
				return nil, fmt.Errorf("template.imageMirrors: containerd cannot rename %s to %s; use a mirror whose path ends in %s", entry.Source, mirror, repository)
			}
			for _, location := range readings(base) {
				login := cmp.Or(find(location+repository), find(string(mirror)))
				endpoints = append(endpoints, endpoint{registry, apiURL(location), login})
			}
		}
	}
	return endpoints, nil
}

// render returns the hosts.toml of each registry, and separately the logins of its tables.
func render(endpoints []endpoint) (files map[string]string, logins []hostjob.RegistryLogin) {
	files, seen := map[string]string{}, map[endpoint]bool{}
	for _, e := range endpoints {
		if seen[e] {
			continue
		}
		seen[e] = true
		// Two repositories of one server can have different logins. Their tables need different names,
		// and containerd ignores the slashes at the end of a name.
		for strings.Contains(files[e.registry], tableHeader(e.url)) {
			e.url += "/"
		}
		files[e.registry] += tableHeader(e.url) + "capabilities = [\"pull\", \"resolve\"]\noverride_path = true\n"
		if e.login != "" {
			logins = append(logins, hostjob.RegistryLogin{Registry: e.registry, URL: e.url, Data: []byte(e.login)})
		}
	}
	return files, logins
}

func tableHeader(url string) string { return fmt.Sprintf("[host.%q]\n", url) }

// readings returns the locations that a mirror can mean. Users of containerd write a project of Harbor with the prefix
// of the API, as in harbor.example.com/v2/hub, but a project can also have the name v2. No reading leaves the API,
// because Harbor answers other paths with a web page, after which containerd would not fall back to the source.
func readings(mirror string) []string {
	host, path, _ := strings.Cut(mirror, "/")
	first, rest, _ := strings.Cut(path, "/")
	if first != "v2" {
		return []string{mirror}
	}
	return []string{mirror, strings.TrimSuffix(host+"/"+rest, "/")}
}

// apiURL returns the URL below which a registry serves the repositories of a location.
func apiURL(location string) string {
	host, _, _ := strings.Cut(location, "/")
	path := location[len(host):]
	if host == "docker.io" { // containerd knows Docker Hub's real address only when it is the source.
		host = "registry-1.docker.io"
	}
	return "https://" + host + "/v2" + path
}
