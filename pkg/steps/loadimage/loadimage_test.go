package loadimage

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/pkg/steps/step"
)

// workspace is a directory with one file.
func workspace(t *testing.T, name, content string) string {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestInputs(t *testing.T) {
	// The registry has no image, and tells that only to those who log in.
	registry := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password == "secret" {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer registry.Close()
	host := registry.Listener.Addr().String()
	ca := "--registry-ca-dir=" + workspace(t, "ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: registry.Certificate().Raw})))
	logins, image := `{"auths":{"`+host+`":{"username":"ci","password":"secret"}}}`, "--images="+host+"/app:1"
	ended := workspace(t, "kubeconfig", string(kubeconfig.Ended("the ttl has expired")))
	for _, tt := range []struct {
		want string
		args []string
	}{
		{"images is empty", []string{"--images= \n"}},
		{`use "true" or "false"`, []string{"--plain-http=yes"}},
		{"bind the workspace source", []string{"--plain-http="}},
		{"the ttl has expired", []string{"--kubeconfig-file=" + filepath.Join(ended, "kubeconfig")}},
		{"pass the result of acquire-cluster", []string{"--kubeconfig-file=/nonexistent"}},
		{"app.tar: it is empty", []string{"--source-dir=" + workspace(t, "app.tar", "")}},
		{"bind the workspace source", nil},
		{"neither config.json nor", []string{"--dockerconfig-dir=" + t.TempDir()}},
		{"registry-ca has no file", []string{"--registry-ca-dir=" + t.TempDir()}},
		{"denied access", []string{image, ca}},
		{"denied access", []string{"--images=app:dev=docker://" + host + "/app:1", ca}},
		{"/app:1: " + host + " has no such image", []string{image, ca, "--dockerconfig-dir=" + workspace(t, ".dockerconfigjson", logins)}},
		{"/app:1: " + host + " has no such image", []string{image, ca, "--dockerconfig-dir=" + workspace(t, "config.json", logins)}},
	} {
		t.Setenv("TMPDIR", t.TempDir())
		t.Setenv("DOCKER_CONFIG", workspace(t, "config.json", "{}"))
		var out strings.Builder
		code := Command().Main(t.Context(), append([]string{"--kubeconfig-file=" + filepath.Join(workspace(t, "kubeconfig", ""), "kubeconfig"),
			"--images=app.tar", "--plain-http=false", "--source-dir=", "--dockerconfig-dir=", "--registry-ca-dir="}, tt.args...), &out)
		if code != step.ExitUser || !strings.Contains(out.String(), tt.want) {
			t.Errorf("got exit code %d and %q, want %q", code, &out, tt.want)
		}
	}
}
