package podnode

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// The starts of table headers.
const (
	oldCRI      = `[plugins."` + criPlugin + `"`
	newImages   = `[plugins."` + imagesPlugin + `"`
	newRuntime  = `[plugins."` + runtimePlugin + `"`
	oldRegistry = oldCRI + ".registry"
)

const (
	runc      = ".containerd.runtimes.runc.options]\nSystemdCgroup = true\n"
	oldConfig = "version = 2\n" + oldCRI + runc
	newConfig = "version = 3\n" + newRuntime + runc
	crun      = ".containerd.runtimes.crun]\nruntime_type = 'a'\n"
	oldSyntax = oldCRI + "]\nsandbox_image = 'p'\nstream_idle_timeout = '1h'\nmax_container_log_line_size = 9\n" + oldCRI + crun
	newSyntax = oldCRI + "]\nstream_idle_timeout = '1h'\n" + newImages + ".pinned_images]\nsandbox = 'p'\n" + newRuntime + "]\nmax_container_log_line_size = 9\n" + newRuntime + crun
	mirror    = oldRegistry + ".mirrors.'localhost:5000']\nendpoint = ['http://kind-registry:5000']\n"
	certsDir  = oldRegistry + "]\nconfig_path = '" + hostsDir + "'\n"
)

func TestContainerdConfig(t *testing.T) {
	for name, tt := range map[string]struct {
		image   string
		patches []string
		added   string
	}{
		"the image's syntax":              {oldConfig, []string{oldSyntax}, oldSyntax},
		"a newer syntax":                  {oldConfig, []string{"version = 3\n" + newSyntax}, oldSyntax},
		"an older syntax":                 {newConfig, []string{oldSyntax}, newSyntax},
		"one patch for each version":      {oldConfig, []string{"version = 2\n[debug]\nlevel = 'a'", "version = 3\n[debug]\nlevel = 'b'"}, "[debug]\nlevel = 'a'"},
		"a later patch wins":              {oldConfig, []string{"[debug]\nlevel = 'a'\nuid = 1", "[debug]\nlevel = 'b'"}, "[debug]\nlevel = 'b'\nuid = 1"},
		"mirrors become files":            {oldConfig, []string{mirror}, certsDir},
		"mirrors work beside config_path": {oldConfig, []string{mirror, certsDir}, certsDir},
		"TLS settings become files":       {oldConfig, []string{oldRegistry + ".configs.r]\ntls.insecure_skip_verify = true"}, certsDir},
	} {
		job := newJob(v1alpha1.PodTemplate{ContainerdPatches: &tt.patches})
		job.RegistryHosts, _ = RegistryHosts(job)
		text, err := ContainerdConfig(job, tt.image)
		got, _ := parseTOML(text)
		want, wrong := parseTOML(tt.image + tt.added)
		if diff := cmp.Diff(want, got); err != nil || wrong != nil || diff != "" {
			t.Errorf("%s: %v, %v\n%s", name, err, wrong, diff)
		}
	}
}

func TestRegistryHosts(t *testing.T) {
	const pull = "capabilities = [\"pull\", \"resolve\"]\n"
	job := newJob(v1alpha1.PodTemplate{PlainHTTPRegistries: &[]string{"cache:5000"}, ContainerdPatches: &[]string{
		mirror, newImages + ".registry]\nmirrors.'*'.endpoint = ['lab/v2/all/']\nconfigs.lab.tls.insecure_skip_verify = true",
	}})
	job.Mirrors = []v1alpha1.ImageMirror{{Source: "docker.io", Mirrors: []v1alpha1.ImageLocation{"cache:5000/hub", "cache:50000"}}}
	got, err := RegistryHosts(job)
	if diff := cmp.Diff(map[string]string{
		"cache:5000":     "server = \"http://cache:5000\"\n",
		"docker.io":      "[host.\"http://cache:5000/v2/hub\"]\n" + pull + "override_path = true\n[host.\"https://cache:50000/v2\"]\n" + pull + "override_path = true\n",
		"localhost:5000": "[host.\"http://kind-registry:5000\"]\n" + pull + "override_path = false\n",
		"_default":       "[host.\"https://lab/v2/all\"]\n" + pull + "override_path = true\nskip_verify = true\n",
		"lab":            "skip_verify = true\n",
	}, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	if got := strings.Join(RegistryURLs(&job.Template), " "); got != "http://cache:5000 http://kind-registry:5000 https://lab https://lab/v2/all" {
		t.Errorf("got %s", got)
	}
}

func FuzzAcceptedContainerdPatchesGiveTOML(f *testing.F) {
	for _, seed := range []string{oldSyntax, newSyntax, mirror, certsDir, oldRegistry + ".configs.r.tls]\nca_file = '/a\"'", oldCRI + "]\nregistry = 1\ncontainerd = [1]"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, patch string) {
		job := newJob(v1alpha1.PodTemplate{PlainHTTPRegistries: &[]string{"r"}, ContainerdPatches: &[]string{patch}})
		if Validate(job) != nil {
			return
		}
		files, err := RegistryHosts(job)
		if err != nil {
			t.Fatal(err)
		}
		if files["config"], err = ContainerdConfig(job, oldConfig); err != nil {
			t.Fatal(err)
		}
		for name, text := range files {
			if _, err := parseTOML(text); err != nil || strings.ContainsAny(name, "/ *") {
				t.Errorf("%s: %v\n%s", name, err, text)
			}
		}
	})
}

func TestImageMirrorsGetTheTLSSettingsOfTheirHost(t *testing.T) {
	patches := []string{oldRegistry + ".configs.'cache:5000'.tls]\nca_file = '/etc/$1.crt'"}
	job := newJob(v1alpha1.PodTemplate{ContainerdPatches: &patches})
	job.Mirrors = []v1alpha1.ImageMirror{
		{Source: "docker.io", Mirrors: []v1alpha1.ImageLocation{"cache:5000/hub", "cache:50000"}},
	}
	const settings = "capabilities = [\"pull\", \"resolve\"]\noverride_path = true\n"
	want := "[host.\"https://cache:5000/v2/hub\"]\nca = \"/etc/$1.crt\"\n" + settings +
		"[host.\"https://cache:50000/v2\"]\n" + settings
	// If a node lacked the file, containerd would not even fall back to the source.
	for node, want := range map[string]string{"": want, "worker-1": strings.Replace(want, "ca = \"/etc/$1.crt\"\n", "", 1)} {
		job.Files = []podjob.File{{Node: node, Path: "/etc/$1.crt"}}
		got, err := RegistryHosts(job)
		if err != nil || got["docker.io"] != want {
			t.Errorf("with the file on node %q, got %q, %v", node, got["docker.io"], err)
		}
	}
}
