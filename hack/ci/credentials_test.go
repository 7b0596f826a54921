//go:build integration && linux

package ci

import (
	"encoding/base64"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
)

// openShiftToken has the length of a real one, at which base64 breaks its line once the user's name is added.
const openShiftToken = "sha256~0123456789012345678901234567890123456789abc"

func encodedLogin(user, password string) string {
	return base64.StdEncoding.EncodeToString([]byte(user + ":" + password))
}

// passwordOf asks the keychain that ko uses.
func passwordOf(t *testing.T, image string) string {
	repository, err := name.NewRepository(image)
	must(t, err)
	authenticator, err := authn.DefaultKeychain.Resolve(repository)
	must(t, err)
	login, err := authenticator.Authorization()
	must(t, err)
	return login.Password
}

func TestDeployOnOpenShiftStoresNoTokenAndKeepsOtherLogins(t *testing.T) {
	logins := fmt.Sprintf(`{"auths": {
		"base.test": {"auth": %q},
		"route.test": {"auth": %q}
	}}`, encodedLogin("me", "mine"), encodedLogin("unused", "expired"))
	const docker = ".docker/config.json"
	for title, c := range map[string]struct{ file, text, setting, want string }{
		"no logins":           {"unrelated", "", "", ""},
		"Docker's file":       {docker, logins, "", "mine"},
		"a credsStore":        {docker, `{"credsStore": "test"}`, "", "stored"},
		"the user's variable": {docker, "{}", "DOCKER_AUTH_CONFIG=" + logins, "mine"},
		"podman's session":    {"run/containers/auth.json", logins, "XDG_RUNTIME_DIR=~/run", "mine"},
		"podman's file":       {".config/containers/auth.json", logins, "XDG_RUNTIME_DIR=~/run", "mine"},
		"podman's folder":     {"other/containers/auth.json", logins, "XDG_CONFIG_HOME=~/other", "mine"},
		"podman's variable":   {"auth.json", logins, "REGISTRY_AUTH_FILE=~/auth.json", "mine"},
	} {
		t.Run(title, func(t *testing.T) {
			m, record := newOpenShiftMachine(t), filepath.Join(t.TempDir(), "environment")
			m.write(c.file, c.text)
			m.stub("ko", `[ "$1" != resolve ] || env -0 >`+"'"+record+"'")
			m.stub("docker-credential-test", `[ "$(cat)" = base.test ] ||
				{ echo credentials not found in native keychain; exit 1; }
				echo '{"Username": "me", "Secret": "stored"}'`)
			// The library would remember the default folder of the first subtest.
			folder := "DOCKER_CONFIG=" + m.path(".docker")
			out, err := m.makeTarget("deploy-openshift", folder, strings.ReplaceAll(c.setting, "~", m.dir))
			if err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			search := exec.Command("grep", "-rlF", "-e", "ko login", "-e", openShiftToken,
				"-e", encodedLogin("unused", openShiftToken), "--exclude=oc", m.dir)
			if found, _ := search.CombinedOutput(); len(found) > 0 || strings.Contains(out, openShiftToken) {
				t.Errorf("the token is stored or printed:\n%s\n%s", found, out)
			}

			for _, key := range strings.Fields("REGISTRY_AUTH_FILE XDG_RUNTIME_DIR XDG_CONFIG_HOME DOCKER_AUTH_CONFIG") {
				t.Setenv(key, "")
			}
			for variable := range strings.SplitSeq(strings.TrimSuffix(read(t, record), "\x00"), "\x00") {
				key, value, _ := strings.Cut(variable, "=")
				t.Setenv(key, value)
			}
			for image, want := range map[string]string{"route.test/a/b": openShiftToken, "base.test/static": c.want} {
				if got := passwordOf(t, image); got != want {
					t.Errorf("ko has the password %q for %s, want %q", got, image, want)
				}
			}
		})
	}
}

func TestBackupsAreForTheirOwnerAndIgnoredByGit(t *testing.T) {
	for page, c := range map[string]struct{ heading, before string }{
		"backup.md":          {"Back up", "mkdir backup; touch backup/4-earlier.json backup/1-system.json.new"},
		"move-or-restore.md": {"Save", ""},
	} {
		t.Run(page, func(t *testing.T) {
			m := newMachine(t)
			m.stub("kubectl", `echo '{"items": [{"kind": "Host", "spec": {"consumerRef": {"kind": "SSHMachine"}}}]}'`)
			m.stub("clusterctl", "")
			out, err := m.run(exec.Command("bash", "-ec", `block=$(./doc-block.sh "$0" "$1")
				umask 022; git init -q ~/work; cd ~/work; eval "$2"; bash -c "$block" >/dev/null; git status --short`,
				root+"/docs/operate/"+page, c.heading, c.before))
			if err != nil || out != "" {
				t.Errorf("got %v, and git shows:\n%s", err, out)
			}
			backups, _ := filepath.Glob(m.path("work/backup*"))
			if len(backups) != 1 {
				t.Fatalf("got the backups %q, want one", backups)
			}
			must(t, filepath.Walk(backups[0], func(path string, info fs.FileInfo, err error) error {
				if err == nil && info.Name() != ".gitignore" && info.Mode().Perm()&0o077 != 0 {
					t.Errorf("%s has the mode %s", path, info.Mode())
				}
				return err
			}))
		})
	}
}

func TestGitIgnoresTheManualsCredentialFiles(t *testing.T) {
	for file := range strings.FieldsSeq(`backup/1-system.json backup-vBo1wr/hosts.json kubeconfig new.kubeconfig
		registry.json pull-secret.json id_ed25519 admin.conf edited.ign crc_libvirt_4.22.14_amd64/id_ecdsa_crc
		tls/tls.key`) {
		if out, err := exec.Command("git", "-C", root, "check-ignore", file).CombinedOutput(); err != nil {
			t.Errorf("git does not ignore %s: %v %s", file, err, out)
		}
	}
}
