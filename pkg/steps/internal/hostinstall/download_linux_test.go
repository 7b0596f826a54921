//go:build integration

package hostinstall

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// runScript runs a command on this machine, and returns all of its output.
func runScript(t *testing.T, command sshconn.Command) (string, error) {
	t.Helper()
	input, err := command.Encode()
	if err != nil {
		t.Fatal(err)
	}
	bash := exec.CommandContext(t.Context(), "bash", "--norc", "-c", sshconn.Loader)
	bash.Env, bash.Stdin = []string{"LC_ALL=C"}, strings.NewReader(input)
	out, err := bash.CombinedOutput()
	return string(out), err
}

// remoteRepository simulates a generic remote repository of Artifactory with the default of the setting
// retrieve_sha256_from_server: it has FILE.sha256 only after someone has downloaded FILE.
type remoteRepository struct {
	// content is served as /file, and the checksum is that of summed. Each is absent if it is empty.
	content, summed string

	mu        sync.Mutex
	downloads int
}

func (r *remoteRepository) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	hasChecksum := r.downloads > 0 && r.summed != ""
	switch {
	case request.URL.Path == "/file" && r.content != "":
		r.downloads++
		fmt.Fprint(w, r.content)
	case request.URL.Path == "/file.sha256" && hasChecksum:
		fmt.Fprintf(w, "%x", sha256.Sum256([]byte(r.summed)))
	default:
		http.NotFound(w, request)
	}
}

func TestHostsFillAnEmptyRemoteRepository(t *testing.T) {
	const fetchTwice = `trust_ca
		fetch first "$origin/file" "$origin/file.sha256"
		fetch second "$origin/file" "$origin/file.sha256"
		cat "$stage/first" "$stage/second"`
	for name, tt := range map[string]struct {
		content, summed, want string
		downloads, cached     int
	}{
		"the file is downloaded once": {"program", "program", "programprogram", 1, 1},
		"the file is still verified":  {"damaged", "program", "checksum mismatch", 1, 0},
		"the checksum never appears":  {"program", "", "/file.sha256: curl: (22)", 1, 0},
		"the version does not exist":  {"", "", "404; check the version", 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			repository := &remoteRepository{content: tt.content, summed: tt.summed}
			server := httptest.NewTLSServer(repository)
			ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
			cache := t.TempDir()
			out, err := runScript(t, sshconn.Command{Script: downloadScript + fetchTwice, Vars: map[string]string{
				"origin": server.URL, "trusted_ca": string(ca), "https_proxy": "", "no_proxy": "",
				"cache_dir": cache, "stage": t.TempDir(), "run_dir": t.TempDir(),
			}})
			server.Close()
			if !strings.Contains(out, tt.want) || (err == nil) != (tt.cached > 0) {
				t.Errorf("got %q, %v; want %q", out, err, tt.want)
			}
			cached, err := os.ReadDir(cache)
			if err != nil || len(cached) != tt.cached || repository.downloads != tt.downloads {
				t.Errorf("%d downloads have left %v in the cache: %v", repository.downloads, cached, err)
			}
		})
	}
}
