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
			host, _, _ := strings.Cut(base, "/")
			table := fmt.Sprintf("[host.%q]\ncapabilities = [\"pull\", \"resolve\"]\noverride_path = true\n", "https://"+host+"/v2"+base[len(host):])
			if !strings.Contains(files[registry], table) {
				files[registry] += table
			}
		}
	}
	return files, nil
}
