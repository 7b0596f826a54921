package hostsoftware

import (
	"fmt"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// RegistryHosts returns containerd's hosts.toml for each mirrored registry.
// containerd can put a prefix before a repository's path, but cannot replace the path.
func RegistryHosts(mirrors []v1alpha1.ImageMirror) (map[string]string, error) {
	files := map[string]string{}
	for _, entry := range mirrors {
		registry, _, _ := strings.Cut(string(entry.Source), "/")
		repository := string(entry.Source)[len(registry):]
		for _, mirror := range entry.Mirrors {
			base, ok := strings.CutSuffix(string(mirror), repository)
			if !ok {
				return nil, fmt.Errorf("template.imageMirrors: containerd cannot rename %s to %s; use a mirror whose path ends in %s", entry.Source, mirror, repository)
			}
			for _, location := range readings(base) {
				table := fmt.Sprintf("[host.%q]\ncapabilities = [\"pull\", \"resolve\"]\noverride_path = true\n", apiURL(location))
				if !strings.Contains(files[registry], table) {
					files[registry] += table
				}
			}
		}
	}
	return files, nil
}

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
