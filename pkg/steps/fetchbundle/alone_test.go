package fetchbundle

import (
	"math"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// publicMirror stands for the URL that a bundle has if nobody gives one.
const publicMirror = "public"

// TestAlone is the step in a process of its own, for BenchmarkBundle and for
// tests that end it: where the mirror is, and what for, stands in the environment.
func TestAlone(t *testing.T) {
	address := os.Getenv("ALONE_MIRROR")
	if address == "" {
		return
	}
	b := newBench(t)
	b.step.Dial = (&net.Dialer{}).DialContext
	if b.step.SHA256 = os.Getenv("ALONE_SHA256"); address != publicMirror {
		b.step.BundleURL = address
	}
	b.step.CABundle, b.step.VolumeDir = os.Getenv("ALONE_CA"), os.Getenv("ALONE_DIR")
	b.step.KeysDir = os.Getenv("ALONE_KEYS")
	b.step.Timeout, b.step.MaxBundleSize = time.Hour, "100Gi"
	if os.Getenv("ALONE_UNFLUSHED") != "" {
		flushSize = math.MaxInt64
	}
	if err := b.step.Run(t.Context()); err != nil {
		if left, _ := filepath.Glob(filepath.Join(b.step.VolumeDir, "disk*")); len(left) > 0 {
			t.Errorf("the volume holds %q", left)
		}
		t.Fatal(err)
	}
}
