package fetchbundle

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
	"opdev.io/guestcluster/pkg/steps/step"
)

func isBundle(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, ".crcbundle") }

func TestCutsAtEveryTenth(t *testing.T) {
	length := len(bundletest.Default())
	for tenth := range 10 {
		t.Run(fmt.Sprint(tenth), func(t *testing.T) {
			b, cut := newBench(t), false
			b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
				if isBundle(r) && !cut {
					cut = true
					b.mirror.Cut(w, r.URL.Path, 0, length*tenth/10)
				}
				return false
			})
			b.run(0)
			b.full()
		})
	}
	t.Run("each time", func(t *testing.T) {
		b := newBench(t)
		b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
			from := 0
			_, _ = fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &from)
			if isBundle(r) && from+length/10 < length {
				b.mirror.Cut(w, r.URL.Path, from, length/10)
			}
			return false
		})
		b.run(0)
		b.full()
	})
}

func TestServersThatMisbehave(t *testing.T) {
	whole := bundletest.Default()
	tells := func(length int) func(*bench, http.ResponseWriter, *http.Request) bool {
		return func(_ *bench, w http.ResponseWriter, r *http.Request) bool {
			if r.Header.Get("Range") != "" {
				return false
			}
			w.Header().Set("Content-Length", fmt.Sprint(length))
			_, _ = w.Write(whole[:min(length, len(whole))])
			return true
		}
	}
	busy := 0
	for name, tt := range map[string]struct {
		answer func(*bench, http.ResponseWriter, *http.Request) bool
		code   int
		parts  []string
	}{
		"tells too long a length":  {tells(len(whole) + 1000), step.ExitInfra, []string{"gave up after 10 tries", "download interrupted after"}},
		"tells too short a length": {tells(len(whole) - 1000), step.ExitUser, []string{bundletest.SHA256(whole), bundletest.SHA256(whole[:len(whole)-1000])}},
		"is busy for a second": {func(_ *bench, w http.ResponseWriter, _ *http.Request) bool {
			if busy++; busy == 1 {
				w.Header().Set("Retry-After", "1")
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			return busy == 1
		}, 0, nil},
		"sends round in circles": {func(_ *bench, w http.ResponseWriter, r *http.Request) bool {
			http.Redirect(w, r, "https://developers.redhat.com"+r.URL.Path, http.StatusFound)
			return true
		}, step.ExitInfra, []string{"more than 5 redirects"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool { return isBundle(r) && tt.answer(b, w, r) })
			b.run(tt.code, tt.parts...)
			if tt.code == 0 {
				b.full()
			} else {
				b.empty()
			}
		})
	}
}

// alone starts the step as a process that works in dir.
func (b *bench) alone(dir string, more ...string) (*exec.Cmd, *bytes.Buffer) {
	out := &bytes.Buffer{}
	command := exec.Command(os.Args[0], "-test.run=^TestAlone$")
	command.Env = append(append(os.Environ(), "ALONE_MIRROR=https://"+b.mirror.Address()+bundletest.Dir+bundletest.FileName,
		"ALONE_SHA256="+b.step.SHA256, "ALONE_CA="+b.mirror.CABundle, "ALONE_KEYS="+b.mirror.KeysDir, "ALONE_DIR="+dir), more...)
	command.Stdout, command.Stderr = out, out
	return command, out
}

// The tunnel is all that leads to the public mirror here.
func TestAProxyIsUsed(t *testing.T) {
	b := newBench(t)
	b.step.SHA256 = bundletest.SHA256(bundletest.Default())
	asked := make(chan string, 10)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked <- r.Method + " " + r.Host
		ahead, err := net.Dial("tcp", b.mirror.Address())
		if err != nil {
			return
		}
		defer ahead.Close()
		w.WriteHeader(http.StatusOK)
		back, buffered, err := w.(http.Hijacker).Hijack()
		if err != nil {
			return
		}
		defer back.Close()
		go func() { _, _ = io.Copy(ahead, buffered) }()
		_, _ = io.Copy(back, ahead)
	}))
	t.Cleanup(proxy.Close)
	command, out := b.alone(b.step.VolumeDir, "ALONE_MIRROR="+publicMirror, "HTTPS_PROXY="+proxy.URL)
	if err := command.Run(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got := <-asked; got != "CONNECT mirror.openshift.com:443" {
		t.Errorf("the proxy was asked for %q", got)
	}
}

func TestAKilledStepIsDoneAgain(t *testing.T) {
	b := newBench(t)
	members, noise := bundletest.Members(bundletest.Info()), make([]byte, 4<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	members[4].Data = noise // behind the disk, and hardly packed
	whole := bundletest.Zstd(bundletest.Tar(bundletest.Top, members...))
	b.mirror.Publish(whole)
	b.step.SHA256 = bundletest.SHA256(whole)
	half := make(chan struct{})
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if isBundle(r) {
			w.Header().Set("Content-Length", fmt.Sprint(len(whole)))
			_, _ = w.Write(whole[:len(whole)/2])
			w.(http.Flusher).Flush()
			close(half)
			<-r.Context().Done()
		}
		return isBundle(r)
	})
	command, out := b.alone(b.step.VolumeDir)
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	<-half
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if begun, _ := filepath.Glob(filepath.Join(b.step.VolumeDir, partialName)); len(begun) > 0 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("no disk was begun: %s", out)
		}
	}
	if err := command.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = command.Wait()
	if _, err := os.Stat(filepath.Join(b.step.VolumeDir, diskName)); err == nil {
		t.Error("the volume has a disk although the step was killed")
	}
	b.mirror.Before(nil)
	b.run(0)
	b.full()
}
