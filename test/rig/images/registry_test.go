package images

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

func TestRegistryKeepsImagesAcrossRestart(t *testing.T) {
	dir := t.TempDir()
	start := func() name.Tag {
		handler, err := NewRegistry(dir)
		if err != nil {
			t.Fatal(err)
		}
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		tag, err := name.NewTag(strings.TrimPrefix(server.URL, "http://") + "/some/image:v1")
		if err != nil {
			t.Fatal(err)
		}
		return tag
	}
	image, err := random.Image(10, 1)
	if err != nil {
		t.Fatal(err)
	}
	if err := remote.Write(start(), image); err != nil {
		t.Fatal(err)
	}
	if _, err := remote.Image(start()); err != nil {
		t.Errorf("pull after restart: %v", err)
	}
}

func TestAPullCanResume(t *testing.T) {
	handler, err := NewRegistry(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	sum := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte("first rest")))
	handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("POST", "/v2/image/blobs/uploads/?digest="+sum, strings.NewReader("first rest")))
	request, answer := httptest.NewRequest("GET", "/v2/image/blobs/"+sum, nil), httptest.NewRecorder()
	request.Header.Set("Range", "bytes=6-")
	handler.ServeHTTP(answer, request)
	if answer.Code != 206 || answer.Body.String() != "rest" {
		t.Errorf("got %d %q, want 206 and the rest", answer.Code, answer.Body)
	}
}

// A new program of the rig stops the registry of the old one in the midst of a push.
func TestAPushOutlivesARestartOfTheRegistry(t *testing.T) {
	handler, err := NewRegistry(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	image, err := random.Image(10, 2)
	if err != nil {
		t.Fatal(err)
	}
	var refusals atomic.Int32
	client := Client{Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		if refusals.Add(1) <= 3 {
			return nil, syscall.ECONNREFUSED
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}}
	if err := client.Push(t.Context(), image, strings.TrimPrefix(server.URL, "http://")+"/some/image:v1"); err != nil {
		t.Error(err)
	}
}

func TestPrivateRepositoriesNeedTheLogin(t *testing.T) {
	handler, err := NewRegistry(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	sum := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte("layer")))
	handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("POST", "/v2/image/blobs/uploads/?digest="+sum, strings.NewReader("layer")))
	for password, want := range map[string]int{"": 401, "wrong": 401, PrivatePassword: 200} {
		request, answer := httptest.NewRequest("GET", "/v2/private-a/image/blobs/"+sum, nil), httptest.NewRecorder()
		if password != "" {
			request.SetBasicAuth(PrivateUser, password)
		}
		if handler.ServeHTTP(answer, request); answer.Code != want {
			t.Errorf("password %q: got %d, want %d", password, answer.Code, want)
		}
	}
}
