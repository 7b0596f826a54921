package podnode

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/internal/host/podjob"
)

// containerd's plugins for the CRI. Version 2 of its configuration has only the first.
const (
	criPlugin     = "io.containerd.grpc.v1.cri"
	imagesPlugin  = "io.containerd.cri.v1.images"
	runtimePlugin = "io.containerd.cri.v1.runtime"

	// kindVersion is that of the configuration in kind's images.
	kindVersion = 2
)

// table is a table of TOML. A patch can hold the settings of any plugin, so it has no closer type.
type table = map[string]any

// imageSettings maps the settings that version 3 moved from criPlugin to their path in imagesPlugin.
// The others moved to runtimePlugin, except for serverSettings. See migrateConfig in containerd's plugins/cri.
var (
	imageSettings = map[string]string{
		"registry": "registry", "image_decryption": "image_decryption", "max_concurrent_downloads": "max_concurrent_downloads",
		"image_pull_progress_timeout": "image_pull_progress_timeout", "image_pull_with_sync_fs": "image_pull_with_sync_fs",
		"stats_collect_period": "stats_collect_period", "sandbox_image": "pinned_images.sandbox", "containerd.snapshotter": "snapshotter",
		"containerd.disable_snapshot_annotations": "disable_snapshot_annotations", "containerd.discard_unpacked_layers": "discard_unpacked_layers",
	}
	serverSettings = []string{"disable_tcp_service", "stream_server_address", "stream_server_port", "stream_idle_timeout", "enable_tls_streaming", "x509_key_pair_streaming"}
)

// ContainerdConfig merges a job's patches into a node's config.toml. It leaves out what RegistryHosts has turned into files.
func ContainerdConfig(job *podjob.Job, current string) (string, error) {
	config, err := parseTOML(current)
	if err != nil {
		return "", fmt.Errorf("containerdPatches: the image's /etc/containerd/config.toml: %w", err)
	}
	version, _ := config["version"].(int64)
	if version < kindVersion {
		return "", errors.New("containerdPatches: the image's /etc/containerd/config.toml is not of version 2 or later; use a kindest/node image")
	}
	patch, err := containerdPatch(ptr.Deref(job.Template.ContainerdPatches, nil), version)
	if err != nil {
		return "", err
	}
	mergeTables(config, patch)
	registry := registryPath(version)
	cut(config, append(registry, "mirrors"))
	configs, _ := lookUp(config, append(registry, "configs")).(table)
	for host := range configs {
		cut(config, append(registry, "configs", host, "tls"))
	}
	path, _ := lookUp(config, append(registry, "config_path")).(string)
	switch {
	case path != "":
	case len(job.RegistryHosts) > 0:
		put(config, append(registry, "config_path"), hostsDir)
	case hasFilesIn(job, hostsDir) && hasFilesIn(job, "/etc/docker/certs.d"):
		put(config, append(registry, "config_path"), hostsoftware.ConfigPath(""))
	case hasFilesIn(job, hostsDir): // The transfer service would take a list for the name of one directory.
		put(config, append(registry, "config_path"), hostsDir)
	}
	text, err := toml.Marshal(config)
	return string(text), err
}

// ChangesContainerdConfig reports whether the nodes of a job need the result of ContainerdConfig.
// containerd reads hostsDir by default only since 2.2.
func ChangesContainerdConfig(job *podjob.Job) bool {
	return len(ptr.Deref(job.Template.ContainerdPatches, nil)) > 0 || hasFilesIn(job, hostsDir)
}

func hasFilesIn(job *podjob.Job, dir string) bool {
	return slices.ContainsFunc(job.Files, func(f podjob.File) bool { return strings.HasPrefix(f.Path, dir+"/") })
}

func registryPath(version int64) []string {
	if version == kindVersion {
		return pluginPath(criPlugin, "registry")
	}
	return pluginPath(imagesPlugin, "registry")
}

func pluginPath(plugin, setting string) []string {
	return slices.Clip(append([]string{"plugins", plugin}, strings.Split(setting, ".")...))
}

// containerdPatch returns all patches as one, in the syntax of a version. As in kind, a patch that
// names this version is an alternative to those that name another. Otherwise those are converted.
func containerdPatch(texts []string, version int64) (table, error) {
	var patches []table
	for i, text := range texts {
		patch, err := parseTOML(text)
		if err == nil {
			err = checkContainerdPatch(patch)
		}
		if err != nil {
			return nil, fmt.Errorf("containerdPatches[%d]: %w", i, err)
		}
		patches = append(patches, patch)
	}
	hasOwn := slices.ContainsFunc(patches, func(patch table) bool { return patch["version"] == version })
	merged := table{}
	for _, patch := range patches {
		if named := cut(patch, []string{"version"}); hasOwn && named != nil && named != version {
			continue
		}
		convertPlugins(patch, version)
		mergeTables(merged, patch)
	}
	return merged, nil
}

func parseTOML(text string) (table, error) {
	parsed := table{}
	err := toml.Unmarshal([]byte(text), &parsed)
	if syntax, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ := syntax.Position()
		return nil, fmt.Errorf("line %d: %w", line, err)
	}
	return parsed, err
}

func checkContainerdPatch(patch table) error {
	if version, _ := patch["version"].(int64); patch["version"] != nil && version < kindVersion {
		return errors.New("version must be 2 or later, without quotes")
	}
	for _, setting := range []string{"root", "state", "grpc.address"} {
		if lookUp(patch, strings.Split(setting, ".")) != nil {
			return fmt.Errorf("%s is managed by Guestcluster; remove it", setting)
		}
	}
	if disabled := fmt.Sprint(patch["disabled_plugins"]); strings.Contains(disabled, "cri") {
		return errors.New("disabled_plugins has a plugin of the CRI, which the kubelet needs; remove it")
	}
	if hasLogin(patch, pluginPath(criPlugin, "registry")) || hasLogin(patch, pluginPath(imagesPlugin, "registry")) {
		return errors.New("registry has a login, which belongs in a Secret; remove it, and give the nodes Docker's config.json as /var/lib/kubelet/config.json through files")
	}
	plugins, isTable := patch["plugins"].(table)
	if !isTable && patch["plugins"] != nil {
		return errors.New("plugins must be a table")
	}
	for _, name := range slices.Sorted(maps.Keys(plugins)) {
		if _, isTable := plugins[name].(table); !isTable || strings.Count(name, ".") < 3 {
			return fmt.Errorf("plugins.%.80s is not the table of a plugin; write its whole name in quotes, as in [plugins.%q]", name, criPlugin)
		}
	}
	return nil
}

// hasLogin reports whether the table of the registries at a path holds credentials.
func hasLogin(patch table, path []string) bool {
	registry, _ := lookUp(patch, path).(table)
	configs, _ := registry["configs"].(table)
	for host := range configs {
		if lookUp(configs, []string{host, "auth"}) != nil {
			return true
		}
	}
	headers, _ := registry["headers"].(table)
	isAuthorization := func(name string) bool { return strings.EqualFold(name, "Authorization") }
	return registry["auths"] != nil || slices.ContainsFunc(slices.Collect(maps.Keys(headers)), isAuthorization)
}

// convertPlugins moves a patch's settings to where a version has them. containerd would take
// a table of the newer syntax, such as that of the runtimes, in place of the image's whole table.
func convertPlugins(patch table, version int64) {
	move := func(old, current []string) {
		if version == kindVersion {
			old, current = current, old
		}
		if value := cut(patch, old); value != nil {
			put(patch, current, value)
		}
	}
	for old, current := range imageSettings {
		move(pluginPath(criPlugin, old), pluginPath(imagesPlugin, current))
	}
	source := criPlugin
	if version == kindVersion {
		source = runtimePlugin
	}
	settings, _ := lookUp(patch, []string{"plugins", source}).(table)
	for name := range settings {
		if !slices.Contains(serverSettings, name) {
			move([]string{"plugins", criPlugin, name}, []string{"plugins", runtimePlugin, name})
		}
	}
}

// mergeTables merges tables by key, and replaces all other values.
func mergeTables(into, patch table) {
	for key, value := range patch {
		old, hasTable := into[key].(table)
		if given, isTable := value.(table); hasTable && isTable {
			mergeTables(old, given)
		} else {
			into[key] = value
		}
	}
}

func lookUp(t table, path []string) any {
	for _, key := range path[:len(path)-1] {
		t, _ = t[key].(table)
	}
	return t[path[len(path)-1]]
}

// cut removes and returns a value. It also removes the tables that it leaves empty.
func cut(t table, path []string) any {
	value := t[path[0]]
	if len(path) == 1 {
		delete(t, path[0])
		return value
	}
	below, _ := value.(table)
	if value = cut(below, path[1:]); value != nil && len(below) == 0 {
		delete(t, path[0])
	}
	return value
}

func put(t table, path []string, value any) {
	for _, key := range slices.Backward(path[1:]) {
		value = table{key: value}
	}
	mergeTables(t, table{path[0]: value})
}
