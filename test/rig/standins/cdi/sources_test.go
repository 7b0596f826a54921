//go:build linux

package cdi

import (
	"context"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/crane"
	"github.com/google/go-containerregistry/pkg/registry"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/test/rig/standins/loop"
)

func TestTheClonerReadsAsQemu(t *testing.T) {
	if os.Getuid() == qemu || os.Getgid() == qemu {
		t.Skip("this user's files belong to qemu")
	}
	for name, row := range map[string]struct {
		hostPath bool
		mode     os.FileMode
		want     error
	}{
		"fsGroup opens a local volume":   {false, 0o660, nil},
		"it does not open a hostPath":    {true, 0o660, errUnreadable},
		"whose image everybody may read": {true, 0o664, nil},
	} {
		t.Run(name, func(t *testing.T) {
			from := t.TempDir()
			sparse(t, from)
			volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "pv"}}
			if row.hostPath {
				volume.Spec.HostPath = &corev1.HostPathVolumeSource{Path: from}
			} else {
				volume.Spec.Local = &corev1.LocalVolumeSource{Path: from}
			}
			store := cache.NewIndexer(cache.MetaNamespaceKeyFunc, nil)
			if err := errors.Join(store.Add(volume), os.Chmod(filepath.Join(from, diskName), row.mode)); err != nil {
				t.Fatal(err)
			}
			c := &Controller{volumes: corelisters.NewPersistentVolumeLister(store)}
			source := &corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{VolumeName: "pv"}}
			work, err := c.work(t.Context(), facts{volume: volumeIn(CloneScheduled, cloning), source: source}, t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			if err := work(t.Context(), ignore); !errors.Is(err, row.want) {
				t.Errorf("got %v, want %v", err, row.want)
			}
		})
	}
}

func TestAnEmptyVolumeIsCloned(t *testing.T) {
	to := t.TempDir()
	if err := errors.Join(clone(t.Context(), t.TempDir(), to, ignore), settleImage(to, 1<<20, true)); err != nil {
		t.Error(err)
	}
}

func TestARestartClearsTheError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newTransfers(loop.NewChanges())
		all.start(t.Context(), "uid", 0, func(context.Context, func(int64, int64)) error {
			time.Sleep(time.Minute)
			return errors.New("no route")
		})
		time.Sleep(time.Minute + firstPause/2)
		if got, want := all.state("uid"), (transferState{state: failed, message: "no route"}); got != want {
			t.Errorf("after the failure: %+v", got)
		}
		time.Sleep(firstPause)
		if got, want := all.state("uid"), (transferState{state: moving, restarts: 1}); got != want {
			t.Errorf("after the restart: %+v", got)
		}
		all.forget(nil)
		time.Sleep(time.Minute)
	})
}

func TestPull(t *testing.T) {
	images := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "ci" || password != "secret" {
			w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		images.ServeHTTP(w, r)
	}))
	defer server.Close()
	ref := server.Listener.Addr().String() + "/crc:1"
	image, err := crane.Image(map[string][]byte{"disk/crc.img": []byte("a raw disk")})
	if err == nil {
		err = crane.Push(image, ref, crane.WithTransport(server.Client().Transport), crane.WithAuth(&authn.Basic{Username: "ci", Password: "secret"}))
	}
	if err != nil {
		t.Fatal(err)
	}
	trusted := [][]byte{pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})}
	for want, d := range map[string]download{
		"a raw disk":        {roots: trusted, user: "ci", password: "secret"},
		"401":               {roots: trusted},
		"unknown authority": {user: "ci", password: "secret"},
	} {
		dir := t.TempDir()
		d.source.URL, d.limit = "docker://"+ref, 1<<20
		err := d.pull(t.Context(), dir, ignore)
		got, _ := os.ReadFile(filepath.Join(dir, diskName))
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
