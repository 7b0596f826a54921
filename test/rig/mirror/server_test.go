//go:build integration && linux

package mirror

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const testFile = "crc_libvirt_4.22.7_amd64.crcbundle"

// serve publishes some bytes as version 4.22.7.
func serve(t *testing.T) (*httptest.Server, []byte) {
	t.Helper()
	dir, published := t.TempDir(), t.TempDir()
	content := bytes.Repeat([]byte("0123456789abcdef"), 8<<10)
	for name, data := range map[string][]byte{testFile: content, listName: []byte("sums\n"), DiskName: []byte("disk"), KeyName: []byte("secret")} {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := Publish(published, "4.22.7", dir); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(&Server{Published: published, Made: t.TempDir()})
	t.Cleanup(server.Close)
	return server, content
}

// get does not follow redirects.
func get(t *testing.T, url string, header ...string) (*http.Response, []byte, error) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(header); i += 2 {
		request.Header.Set(header[i], header[i+1])
	}
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response, body, err
}

func TestTheMirrorsLayout(t *testing.T) {
	server, content := serve(t)
	for path, want := range map[string]int{
		tree + "4.22.7/" + testFile:             200,
		otherTree + tree + "4.22.7/" + testFile: 200,
		tree + "4.22.7/sha256sum.txt":           200,
		tree + "4.22.7/":                        200,
		tree:                                    200,
		"/crc-4.22.7.qcow2":                     200,
		"/crc-4.22.8.qcow2":                     404,
		tree + "4.22.7/id_ecdsa_crc":            404,
		tree + "4.22.7/sha256sum.txt.sig":       404,
		tree + "4.22.8/" + testFile:             404,
		tree + "4.22.8/":                        404,
		tree + "../4.22.7/" + testFile:          404,
		"/":                                     404,
	} {
		if response, _, err := get(t, server.URL+path); response.StatusCode != want || err != nil {
			t.Errorf("%s: %d, %v", path, response.StatusCode, err)
		}
	}
	url := server.URL + tree + "4.22.7/" + testFile
	whole, body, err := get(t, url)
	if err != nil || !bytes.Equal(body, content) {
		t.Errorf("got %d bytes, %v", len(body), err)
	}
	part, body, err := get(t, url, "Range", "bytes=100-", "If-Range", whole.Header.Get("ETag"))
	if part.StatusCode != 206 || !bytes.Equal(body, content[100:]) || err != nil {
		t.Errorf("a range: %d with %d bytes, %v", part.StatusCode, len(body), err)
	}
	if other, _, _ := get(t, url, "Range", "bytes=100-", "If-Range", `"other"`); other.StatusCode != 200 {
		t.Errorf("a range of another content: %d", other.StatusCode)
	}
}

func TestPublicDownloadsEndOnAThirdHost(t *testing.T) {
	server, _ := serve(t)
	ask := func(url string) *httptest.ResponseRecorder {
		answer := httptest.NewRecorder()
		server.Config.Handler.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, url, nil))
		return answer
	}
	o := Options{Version: "4.22.7"}
	last := ask(ask(URL(o)).Header().Get("Location")).Header().Get("Location")
	if !strings.HasPrefix(last, directURL(o)+"?expires=") {
		t.Fatalf("the second redirect leads to %q", last)
	}
	for url, want := range map[string]int{
		last: 200, directURL(o): 200, directURL(o) + "?expires=1": 403,
		strings.Replace(URL(o), "cgw", "openshift-v4/clients", 1): 404,
	} {
		if got := ask(url).Code; got != want {
			t.Errorf("%s: %d, want %d", url, got, want)
		}
	}
}

// directURL serves the same file as URL without a redirect.
func directURL(o Options) string { return strings.Replace(URL(o), publicHost, rigHost, 1) }
