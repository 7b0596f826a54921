package imageload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	corev1 "k8s.io/api/core/v1"
	"pgregory.net/rapid"
)

func TestSendsOnlyWhatANodeLacks(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "amd64", "amd64")
	first, second := sample("linux/amd64", "base", "one"), sample("linux/amd64", "base", "two")
	check(w.load(Sources{Args: []string{save(t, dockerSave(first, "app:dev").tar())}}, "n0"))
	if names := keys(w.node("n1"), "images"); len(names) > 0 {
		t.Errorf("n1 was not chosen, and has %q", names)
	}

	// The base is compressed this time, so only its content is the same.
	archive := save(t, craneSave(map[string]v1.Image{"app:dev": second}))
	for _, want := range []string{"[false true] [true true]", "[false false] [false false]"} {
		w.mustLoad(archive)
		if got := fmt.Sprint(w.received("n0", second), w.received("n1", second)); got != want {
			t.Errorf("the nodes received the layers %s, want %s", got, want)
		}
		w.wantImage("n0", appName, second)
		w.wantImage("n1", appName, second)
	}
	if want := "Loaded " + appName + " on 2 nodes\nSent no layers: the nodes have them\n"; w.output.String() != want {
		t.Errorf("got the output %q, want %q", &w.output, want)
	}
}

func TestABrokenConnectionIsRepeated(t *testing.T) {
	t.Parallel()
	w, image := newWorld(t, "amd64"), sample("linux/amd64", "base", "one")
	var imports atomic.Int32
	w.onExec = func(stdin bool) bool { return !stdin || imports.Add(1) > 1 }
	if err := w.load(Sources{Args: []string{"-"}, Stdin: bytes.NewReader(dockerSave(image, "app:dev").tar())}); err != nil {
		t.Fatal(err)
	}
	w.wantImage("n0", appName, image)
	if got := w.output.String(); strings.Count(got, "trying again") != 1 {
		t.Errorf("got the output %q", got)
	}
}

// After a change of network, an import on the node goes on waiting for input that will never arrive.
func TestAnAbandonedImportBlocksNoOther(t *testing.T) {
	t.Parallel()
	w, archive := newWorld(t, "amd64"), save(t, dockerSave(app, "app:dev").tar())
	w.mustLoad(archive)
	check(os.Rename(filepath.Join(w.node("n0"), "entries"), filepath.Join(w.node("n0"), "locked")))
	check(os.RemoveAll(filepath.Join(w.node("n0"), "snapshots")))
	w.mustLoad(archive)
	if slices.Contains(w.received("n0", app), false) {
		t.Error("the second load did not send all layers")
	}
}

func TestTheHelperRequestsCPUIfTheNodeHasRoom(t *testing.T) {
	t.Parallel()
	for full, want := range map[bool][]string{false: {"100m"}, true: {"100m", "0"}} {
		w := newWorld(t, "amd64")
		w.full = full
		w.mustLoad(save(t, dockerSave(app, "app:dev").tar()))
		var got []string
		for _, pod := range w.created {
			got = append(got, pod.Spec.Containers[0].Resources.Requests.Cpu().String())
		}
		if !slices.Equal(got, want) {
			t.Errorf("the helpers requested %q, want %q", got, want)
		}
	}
}

func TestMissingLayers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		stacks := rapid.SliceOfN(rapid.StringMatching(`[abc]{0,4}`), 1, 3)
		var nodes []*node
		want := map[string]bool{}
		for i := range rapid.IntRange(1, 3).Draw(t, "nodes") {
			n, has := &node{name: fmt.Sprint(i), snapshots: map[string]bool{}}, stacks.Draw(t, "present")
			for _, stack := range stacks.Draw(t, "wanted") {
				c := &content{}
				for j := range stack {
					chain, layer := stack[:j+1], stack[j:j+1]
					c.layers, c.chains = append(c.layers, v1.Descriptor{Digest: v1.Hash{Hex: layer}}), append(c.chains, chain)
					if n.snapshots[chain] = slices.ContainsFunc(has, func(s string) bool { return strings.HasPrefix(s, chain) }); !n.snapshots[chain] {
						want[n.name+layer] = true
					}
				}
				n.contents = append(n.contents, c)
			}
			nodes = append(nodes, n)
		}
		for _, transfer := range missingLayers(nodes) {
			for _, n := range transfer.to {
				if !want[n.name+transfer.Digest.Hex] {
					t.Fatalf("node %s gets %s twice or in vain", n.name, transfer.Digest.Hex)
				}
				delete(want, n.name+transfer.Digest.Hex)
			}
		}
		if len(want) > 0 {
			t.Fatalf("not sent: %v", want)
		}
	})
}

func TestEachNodeGetsItsPlatform(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "amd64", "arm64")
	w.nodes[1].Status.Images = nil
	files := ociFiles(t, entry(indexOf(app, armApp), containerdName, appName))
	w.mustLoad(save(t, files.tar()))
	w.wantImage("n0", appName, app)
	w.wantImage("n1", appName, armApp)
	w.wantImage("n1", "docker.io/library/app@"+must(indexOf(app, armApp).Digest()).String(), armApp)
	for _, pod := range w.created {
		// Debian on arm64 has no /lib64.
		lib64 := slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.HostPath.Path == "/lib64" })
		want := map[string]string{"n0": "registry.k8s.io/pause:3.10 true", "n1": "kube-proxy false"}[pod.Spec.NodeName]
		if got := fmt.Sprint(pod.Spec.Containers[0].Image, " ", lib64); got != want {
			t.Errorf("the helper on %s has the image and /lib64 %q, want %q", pod.Spec.NodeName, got, want)
		}
	}

	w.created = nil
	for _, archive := range []tree{dockerSave(app, "app:dev"), files.without(layerPath(armApp, 0))} {
		wantError(t, w.load(Sources{Args: []string{save(t, archive.tar())}}), "app.tar: the image .*app:dev is for linux/amd64, but node n1 is linux/arm64: .* --platform linux/arm64$")
	}
	if len(w.created) > 0 {
		t.Error("a refused image started helpers")
	}
}

func TestClusterFaults(t *testing.T) {
	archive := save(t, dockerSave(sample("linux/amd64", strings.Repeat("large", 50_000)), "app:dev").tar())
	for want, prepare := range map[string]func(*world){
		"has no nodes":        func(w *world) { w.nodes = nil },
		"oc start-build":      func(w *world) { w.nodes[1].Status.NodeInfo.ContainerRuntimeVersion = "cri-o://1.35.0" },
		"n1 does not run con": func(w *world) { w.nodes[1].Status.NodeInfo.ContainerRuntimeVersion = "docker://29" },
		"n1 is unreachable": func(w *world) {
			w.nodes[1].Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
		},
		"the helper pod ended: .*DiskPressure": func(w *world) {
			w.status = corev1.PodStatus{Phase: corev1.PodFailed, Message: "The node had condition: [DiskPressure]."}
		},
		"^node n1: .*no space left on device$": func(w *world) { put(w.dir, "n1", "fault", "no space left on device") },
		"ctr: command not found":               func(w *world) { check(os.Remove(filepath.Join(w.dir, "ctr"))) },
		"helper pod: the connection broke":     func(w *world) { w.onExec = func(stdin bool) bool { return !stdin } },
		"SPDY was tried":                       func(w *world) { w.noWebSockets = true },
		"cannot be parsed":                     func(w *world) { w.kubeconfig = []byte("{") },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, "amd64", "amd64")
			prepare(w)
			wantError(t, w.load(Sources{Args: []string{archive}}), want)
		})
	}
	wantError(t, newWorld(t, "amd64", "amd64").load(Sources{Args: []string{archive}}, "n2"), `no node "n2": choose from n0, n1`)
}

// The world checks that no helper remains.
func TestInterruptedLoad(t *testing.T) {
	t.Parallel()
	for _, duringImport := range []bool{false, true} {
		w := newWorld(t, "amd64", "amd64")
		ctx, cancel := context.WithCancel(t.Context())
		w.onExec = func(stdin bool) bool {
			if stdin == duringImport {
				cancel()
			}
			return stdin != duringImport
		}
		images := must(Open(ctx, Sources{Args: []string{save(t, dockerSave(app, "app:dev").tar())}}, quiet))
		if err := images.Load(ctx, w.kubeconfig, nil, nil, quiet); !errors.Is(ctx.Err(), context.Canceled) || err == nil {
			t.Errorf("got %v, want an interruption", err)
		}
		images.Close()
		cancel()
	}
}

func TestProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lines := make(chan string, 1)
		m := startMeter(Reporter{Printf: func(format string, args ...any) { lines <- fmt.Sprintf(format, args...) }}, "Sending", 3<<20)
		defer m.stop()
		for _, want := range []string{"Sending: 1.5 MiB of 3.0 MiB", "Unpacking on the nodes"} {
			start := time.Now()
			must(m.Write(make([]byte, 3<<19)))
			if got := <-lines; got != want || time.Since(start) != 5*time.Second {
				t.Errorf("got %q after %s, want %q", got, time.Since(start), want)
			}
		}
	})
}
