package bundle

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
	"opdev.io/guestcluster/pkg/steps/step"
)

// bench is a client before a mirror.
type bench struct {
	*testing.T
	mirror *bundletest.Mirror
	source Source
	out    bytes.Buffer
}

func newBench(t *testing.T) *bench {
	b := &bench{T: t, mirror: bundletest.Start(t)}
	b.source = Source{Version: bundletest.Version, Arch: bundletest.Arch, CABundle: b.mirror.CABundle, KeysDir: b.mirror.KeysDir, MaxBundleSize: "1Gi"}
	return b
}

func (b *bench) client() *Mirror {
	b.Helper()
	if err := b.source.Validate(); err != nil {
		b.Fatal(err)
	}
	m, err := NewMirror(b.source, &b.out, wait.Backoff{Duration: time.Millisecond, Steps: 1}, time.Now, b.mirror.Dial)
	if err != nil {
		b.Fatal(err)
	}
	return m
}

func (b *bench) download() ([]byte, Stream, error) {
	b.Helper()
	download, err := b.client().Open(context.Background())
	if err != nil {
		return nil, nil, err
	}
	defer download.Close()
	got, err := io.ReadAll(download)
	return got, download, err
}

// wants checks an error's exit code and that its text has all parts.
func wants(t *testing.T, err error, code int, parts ...string) {
	t.Helper()
	if step.ExitCode(err) != code {
		t.Fatalf("exit code %d, want %d: %v", step.ExitCode(err), code, err)
	}
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%v does not contain %q", err, part)
		}
	}
}

func TestURLsAreThoseOfThePublicMirror(t *testing.T) {
	s := Source{Version: "4.20.5", Arch: "arm64"}
	const dir = "https://mirror.openshift.com/pub/cgw/crc/bundles/openshift/4.20.5/"
	if s.URL() != dir+"crc_libvirt_4.20.5_arm64.crcbundle" || s.listURL() != dir+"sha256sum.txt" {
		t.Errorf("%s, %s", s.URL(), s.listURL())
	}
	s.BundleURL = "https://files.example.com/a/b.crcbundle?token=1"
	if s.listURL() != "https://files.example.com/a/sha256sum.txt" || s.fileName() != "b.crcbundle" {
		t.Errorf("%s, %s", s.listURL(), s.fileName())
	}
}

func TestSourcesThatAreRefused(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*Source)
		text   string
	}{
		"no version":           {func(s *Source) { s.Version = "" }, "version"},
		"a path":               {func(s *Source) { s.Version = "4.22.7/../x" }, "version"},
		"a leading v":          {func(s *Source) { s.Version = "v4.22.7" }, "without a leading v"},
		"two numbers":          {func(s *Source) { s.Version = "4.22" }, "three numbers"},
		"crc's version":        {func(s *Source) { s.Version = "2.57.0" }, "version of crc itself"},
		"another arch":         {func(s *Source) { s.Arch = "s390x" }, "arch"},
		"plain http":           {func(s *Source) { s.BundleURL = "http://mirror.openshift.com/x" }, "bundle-url"},
		"a password":           {func(s *Source) { s.SHA256URL = "https://me:secret@mirror.openshift.com/x" }, "sha256-url"},
		"a list for an image":  {func(s *Source) { s.BundleURL, s.SHA256URL = imageScheme+image, "https://mirror.openshift.com/x" }, "sha256-url"},
		"an image without tag": {func(s *Source) { s.BundleURL = "oci://quay.io/crcont/openshift-bundle" }, "bundle-url"},
		"half a checksum":      {func(s *Source) { s.SHA256 = "abc" }, "sha256"},
		"no upper bound":       {func(s *Source) { s.MaxBundleSize = "" }, "max-bundle-size"},
		"a negative bound":     {func(s *Source) { s.MaxBundleSize = "-1" }, "max-bundle-size"},
	} {
		t.Run(name, func(t *testing.T) {
			s := Source{Version: "4.22.7", Arch: "amd64", MaxBundleSize: "20Gi"}
			tt.change(&s)
			wants(t, s.Validate(), step.ExitUser, tt.text)
		})
	}
}

func TestDownloadsTheBundleAndItsChecksum(t *testing.T) {
	b := newBench(t)
	got, download, err := b.download()
	if err != nil || !bytes.Equal(got, bundletest.Default()) {
		t.Fatalf("%d bytes: %v", len(got), err)
	}
	sum, err := download.Sum()
	listed, lerr := b.client().Checksum(context.Background())
	if err != nil || lerr != nil || sum != listed.SHA256 || listed.Origin == guestcluster.OriginUnsigned {
		t.Errorf("%s, listed %s: %v, %v", sum, listed, err, lerr)
	}
	if !strings.Contains(b.out.String(), "100 %") {
		t.Errorf("no progress in %q", b.out.String())
	}
}

func TestCutConnectionsAreResumed(t *testing.T) {
	for name, etag := range map[string]bool{"by a range": true, "from the start if the server knows no ranges": false} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			cuts := 0
			b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
				if !etag {
					r.Header.Del("Range")
				}
				if cuts++; cuts == 1 {
					b.mirror.Cut(w, r.URL.Path, 0, 2000)
				}
				if cuts == 2 && etag {
					b.mirror.Cut(w, r.URL.Path, 2000, 500)
				}
				return false
			})
			got, _, err := b.download()
			if err != nil || !bytes.Equal(got, bundletest.Default()) {
				t.Fatalf("%d bytes: %v", len(got), err)
			}
			if calls := b.mirror.Calls(); etag && !strings.Contains(calls[len(calls)-1], "bytes=2500-") {
				t.Errorf("%q", calls)
			}
		})
	}
}

// Tries that share one connection fail together when that is dead.
func TestNoTrySharesAConnection(t *testing.T) {
	b := newBench(t)
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.ProtoMajor != 1 {
			t.Errorf("%s: %s", r.URL.Path, r.Proto)
		}
		return false
	})
	if _, _, err := b.download(); err != nil {
		t.Error(err)
	}
}

func TestARangeOfUnknownLength(t *testing.T) {
	b, whole := newBench(t), bundletest.Default()
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("Range") == "" {
			b.mirror.Cut(w, r.URL.Path, 0, 2000)
		}
		w.Header().Set("Content-Range", fmt.Sprintf("bytes 2000-%d/*", len(whole)-1))
		w.WriteHeader(http.StatusPartialContent)
		_, _ = w.Write(whole[2000:])
		return true
	})
	if got, _, err := b.download(); err != nil || !bytes.Equal(got, whole) {
		t.Errorf("%d bytes: %v", len(got), err)
	}
}

func TestAServerThatKeepsCuttingIsGivenUp(t *testing.T) {
	b := newBench(t)
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool { b.mirror.Cut(w, r.URL.Path, 0, 0); return true })
	_, _, err := b.download()
	wants(t, err, step.ExitInfra, "gave up after 10 tries")
	if n := len(b.mirror.Calls()); n > 2*maxTries { // the transport repeats a request once by itself
		t.Errorf("%d requests", n)
	}
}

func TestWhatMirrorsAnswer(t *testing.T) {
	status := func(code int) func(*bench) {
		return func(b *bench) {
			b.mirror.Before(func(w http.ResponseWriter, _ *http.Request) bool { w.WriteHeader(code); return true })
		}
	}
	redirect := func(to string) func(*bench) {
		return func(b *bench) {
			b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
				if r.Host == "mirror.openshift.com" {
					http.Redirect(w, r, to, http.StatusFound)
				}
				return r.Host == "mirror.openshift.com"
			})
		}
	}
	const file = bundletest.Dir + bundletest.FileName
	for name, tt := range map[string]struct {
		arrange func(*bench)
		code    int
		parts   []string
	}{
		"a version that is not there": {func(b *bench) { b.source.Version = "4.16.0" }, step.ExitUser,
			[]string{"openshift/4.16.0/crc_libvirt_4.16.0_amd64.crcbundle: 404", "no such bundle", "listed at https://mirror.openshift.com/pub/cgw/crc/bundles/openshift/"}},
		"an error that stays":           {status(503), step.ExitInfra, []string{"503", "gave up after 10 tries"}},
		"too much":                      {func(b *bench) { b.source.MaxBundleSize = "1Ki" }, step.ExitUser, []string{"larger than 1024 bytes"}},
		"a redirect to a host we know":  {redirect("https://developers.redhat.com" + file), 0, nil},
		"a redirect to another host":    {redirect("https://elsewhere.example.com" + file), 0, nil},
		"a redirect to plain http":      {redirect("http://developers.redhat.com" + file), step.ExitInfra, []string{"only https"}},
		"redirects without end":         {redirect("https://mirror.openshift.com" + file), step.ExitInfra, []string{"more than 5 redirects"}},
		"a host that the author named":  {func(b *bench) { b.source.BundleURL = "https://mirror.example.com" + file }, 0, nil},
		"a certificate of somebody":     {func(b *bench) { b.source.CABundle = "" }, step.ExitUser, []string{"certificate", "trusted-ca"}},
		"a CA bundle that is not there": {func(b *bench) { b.source.CABundle += ".missing" }, step.ExitUser, []string{"trusted-ca"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			tt.arrange(b)
			_, _, err := b.download()
			wants(t, err, tt.code, tt.parts...)
		})
	}
}

func TestOnlyThePublicMirrorIsAskedAgainAfterA403(t *testing.T) {
	const (
		file   = "4.20.5/" + bundletest.FileName
		own    = "https://mirror.example.com/" + file
		former = "https://mirror.openshift.com/pub/openshift-v4/clients/crc/bundles/openshift/" + file
	)
	for name, tt := range map[string]struct {
		url, redirect  string
		code, refusals int
	}{
		"the public mirror":          {code: step.ExitInfra, refusals: maxTries},
		"its former path":            {url: former, code: step.ExitInfra, refusals: maxTries},
		"a host that it leads to":    {redirect: own, code: step.ExitInfra, refusals: maxTries},
		"a user's server":            {url: own, code: step.ExitUser, refusals: 1},
		"a user's redirect to there": {url: own, redirect: former, code: step.ExitUser, refusals: 1},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.source.BundleURL = tt.url
			refusals := 0
			b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
				if tt.redirect != "" && !strings.Contains(tt.redirect, r.Host) {
					http.Redirect(w, r, tt.redirect, http.StatusFound)
					return true
				}
				refusals++
				w.WriteHeader(http.StatusForbidden)
				return true
			})

			_, _, err := b.download()
			wants(t, err, tt.code, "403")
			if refusals != tt.refusals {
				t.Errorf("got %d refusals, want %d", refusals, tt.refusals)
			}
		})
	}
}

func TestErrorsThatPassAreTriedAgain(t *testing.T) {
	b := newBench(t)
	n := 0
	b.mirror.Before(func(w http.ResponseWriter, _ *http.Request) bool {
		if n++; n < 4 {
			w.WriteHeader(http.StatusBadGateway)
		}
		return n < 4
	})
	if _, _, err := b.download(); err != nil {
		t.Error(err)
	}
}

func TestChecksumsComeFromTheExactLine(t *testing.T) {
	sum := bundletest.SHA256(nil)
	other := bundletest.SHA256([]byte("x"))
	for name, tt := range map[string]struct {
		list, text string
	}{
		"among neighbours": {other + "  x_" + bundletest.FileName + "\n" + sum + "  " + bundletest.FileName + "\n" + other + "  " + bundletest.FileName + ".sig\n", ""},
		"in binary mode":   {sum + " *" + bundletest.FileName + "\n", ""},
		"no line":          {other + "  x_" + bundletest.FileName + "\n", "no line for " + bundletest.FileName},
		"no checksum":      {"abc  " + bundletest.FileName + "\n", "malformed"},
		"two checksums":    {sum + "  " + bundletest.FileName + "\n" + other + "  " + bundletest.FileName + "\n", "ambiguous"},
		"a whole page":     {strings.Repeat("<html>\n", 200<<10), "not a list"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.mirror.PutList(tt.list)
			got, err := b.client().Checksum(context.Background())
			if tt.text == "" {
				if err != nil || got.SHA256 != sum {
					t.Errorf("%+v: %v", got, err)
				}
				return
			}
			wants(t, err, step.ExitUser, tt.text)
		})
	}
}

func TestAGivenChecksumAsksNobody(t *testing.T) {
	b := newBench(t)
	b.source.SHA256 = bundletest.SHA256(nil)
	if got, err := b.client().Checksum(context.Background()); got != (Checksum{b.source.SHA256, guestcluster.OriginSpec}) || err != nil || len(b.mirror.Calls()) > 0 {
		t.Errorf("%+v, %v, %q", got, err, b.mirror.Calls())
	}
}

func TestAFileThatChangesUnderwayIsNotJoined(t *testing.T) {
	b := newBench(t)
	n := 0
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if n++; n == 1 {
			b.mirror.Cut(w, r.URL.Path, 0, 2000)
		}
		b.mirror.Put(r.URL.Path, bytes.Repeat([]byte("new"), 5000))
		return false
	})
	_, _, err := b.download()
	wants(t, err, step.ExitInfra, "changed while it was read")
}

func TestADownloadEndsWithItsContext(t *testing.T) {
	b := newBench(t)
	ctx, cancel := context.WithCancel(context.Background())
	b.mirror.Before(func(_ http.ResponseWriter, r *http.Request) bool { cancel(); <-r.Context().Done(); return true })
	download, err := b.client().Open(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer download.Close()
	_, err = io.ReadAll(download)
	wants(t, err, step.ExitInterrupted, "interrupted")
	if fmt.Sprint(download.Err()) != err.Error() {
		t.Errorf("%v", download.Err())
	}
}

// drip sends one byte at a time, and a clock goes on by a second for each.
type drip struct{ at time.Time }

func (d *drip) Read(p []byte) (int, error) {
	d.at = d.at.Add(time.Second)
	return copy(p[:1], "x"), nil
}
func (d *drip) Close() error { return nil }

func TestAServerThatDripsIsCut(t *testing.T) {
	slow := &drip{}
	b := watch(slow, func() {}, func() time.Time { return slow.at })
	for second := 1; ; second++ {
		n, err := b.Read(make([]byte, 10))
		if n != 1 || second > 60 {
			t.Fatalf("read %d bytes in second %d", n, second)
		}
		if err != nil {
			if second != 60 {
				t.Errorf("cut after %d seconds: %v", second, err)
			}
			return
		}
	}
}
