//go:build integration && linux

package mirror_test

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/steps/bundle"
	"opdev.io/guestcluster/test/rig/mirror"
	"opdev.io/guestcluster/test/rig/pki"
)

// The unit tests of prepare-bundle make their bundles in Go. These are made by tar, zstd and qemu-img.
func TestTheProductFetchesOddBundles(t *testing.T) {
	made := t.TempDir()
	address, authority := listen(t, made)
	keys := trustedKeys(t, made)
	for _, odd := range mirror.Odds {
		t.Run(odd.Version+" "+odd.What, func(t *testing.T) {
			t.Parallel()
			arch := odd.Arch
			if arch == "" {
				arch = "amd64"
			}
			source := bundle.Source{Version: odd.Version, Arch: arch, CABundle: authority, KeysDir: keys, MaxBundleSize: "1Gi"}
			client, err := bundle.NewMirror(source, io.Discard, wait.Backoff{Duration: time.Millisecond, Steps: 10}, time.Now,
				func(ctx context.Context, network, _ string) (net.Conn, error) {
					return new(net.Dialer).DialContext(ctx, network, address)
				})
			if err != nil {
				t.Fatal(err)
			}
			err = fetch(t, client)
			if refused := odd.Fault == "503"; (err != nil) != refused {
				t.Errorf("refused is to be %v: %v", refused, err)
			}
		})
	}
}

func TestTheProductFetchesOKDFromTheRegistry(t *testing.T) {
	const version = "4.22.0-okd-scos.6"
	made := t.TempDir()
	address, authority := listen(t, made)
	dir, err := mirror.Odd{Version: version}.Make(t.Context(), made)
	if err == nil {
		err = mirror.Publish(filepath.Join(made, "published"), version, dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	keys := trustedKeys(t, made)
	for _, tt := range []struct{ version, keys, refused string }{
		{version, keys, ""}, {version, "", "is not signed with crc's key"}, {"4.22.0-okd-scos.7", keys, "no bundle of this version"},
	} {
		source := bundle.Source{Preset: "okd", Version: tt.version, Arch: "amd64", CABundle: authority, KeysDir: tt.keys, MaxBundleSize: "1Gi"}
		client, err := bundle.NewMirror(source, io.Discard, wait.Backoff{Duration: time.Millisecond, Steps: 10}, time.Now,
			func(ctx context.Context, network, _ string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, network, address)
			})
		if err == nil {
			err = fetch(t, client)
		}
		if (err == nil) != (tt.refused == "") || (err != nil && !strings.Contains(err.Error(), tt.refused)) {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}

// trustedKeys returns a folder with the public key of the bundles below made.
func trustedKeys(t *testing.T, made string) string {
	t.Helper()
	dir, err := mirror.Odds[0].Make(t.Context(), made)
	if err != nil {
		t.Fatal(err)
	}
	keys := t.TempDir()
	if err := os.Symlink(filepath.Join(dir, mirror.PublicKeyName), filepath.Join(keys, "rig.asc")); err != nil {
		t.Fatal(err)
	}
	return keys
}

// listen serves odd bundles with a certificate for the public names.
func listen(t *testing.T, made string) (address, authority string) {
	t.Helper()
	dir := t.TempDir()
	ca, err := pki.NewCA(dir, "ca")
	if err != nil {
		t.Fatal(err)
	}
	if err := ca.Ensure("mirror", pki.Subject{User: "mirror", Names: mirror.Hosts}); err != nil {
		t.Fatal(err)
	}
	pair, err := tls.LoadX509KeyPair(ca.File("mirror.crt"), ca.File("mirror.key"))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(&mirror.Server{Published: filepath.Join(made, "published"), Made: made})
	server.TLS, server.EnableHTTP2 = &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}}, true
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String(), ca.CertFile()
}

// fetch does what the step fetch-bundle does up to the conversion of the disk.
func fetch(t *testing.T, client *bundle.Mirror) error {
	t.Helper()
	want, err := client.Checksum(t.Context())
	if err != nil {
		return err
	}
	download, err := client.Open(t.Context())
	if err != nil {
		return err
	}
	defer download.Close()
	archive, err := bundle.OpenArchive(download)
	if err != nil {
		return err
	}
	defer archive.Close()
	_, err = bundle.Unpack(archive, &client.Source, func(_ bundle.Disk, image io.Reader) error {
		_, err := io.Copy(io.Discard, image)
		return err
	})
	if err != nil {
		return err
	}
	sum, err := download.Sum()
	if err != nil {
		return err
	}
	if want.SHA256 != "" && sum != want.SHA256 {
		return bundle.Mismatch(download.URL(), sum, want.SHA256)
	}
	return nil
}
