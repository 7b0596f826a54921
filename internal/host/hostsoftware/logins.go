package hostsoftware

import (
	"encoding/base64"
	"fmt"
	"maps"
	"strings"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// FindLogin returns USER:PASSWORD for a registry or a path in one, or an empty string.
type FindLogin func(location string) string

// RegistryLogins is RegistryHosts for mirrors and an imageRepository that may need a login. The files do not
// contain the logins: AddLogins adds them.
func RegistryLogins(
	mirrors []v1alpha1.ImageMirror, imageRepository string, find FindLogin,
) (map[string]string, []hostjob.RegistryLogin, error) {
	endpoints, err := mirrorEndpoints(mirrors, find)
	if err != nil {
		return nil, nil, err
	}
	if imageRepository != "" && find(imageRepository) != "" {
		// The registry becomes its own last mirror. If this login may not read an image,
		// containerd then asks the registry again, with only the pod's own pull secrets.
		registry := registryOfImage(imageRepository)
		endpoints = append(endpoints, endpoint{registry, apiURL(registry), find(imageRepository)})
	}
	files, logins := render(endpoints)
	return files, logins, nil
}

// registryOfImage follows Docker's rule for a name that may lack a registry.
func registryOfImage(name string) string {
	first, _, _ := strings.Cut(name, "/")
	if strings.ContainsAny(first, ".:") || first == "localhost" {
		return first
	}
	return "docker.io"
}

// AddLogins returns the files of RegistryLogins with each login as a header of its table. containerd sends such a
// header to that table's server and to its token service, and not when it falls back to another table or the source.
func AddLogins(files map[string]string, logins []hostjob.RegistryLogin) map[string]string {
	files = maps.Clone(files)
	for _, login := range logins {
		// containerd does not normalize the name. In another spelling, a token would not replace this header.
		header := fmt.Sprintf("header.Authorization = \"Basic %s\"\n", base64.StdEncoding.EncodeToString(login.Data))
		table := tableHeader(login.URL)
		files[login.Registry] = strings.Replace(files[login.Registry], table, table+header, 1)
	}
	return files
}
