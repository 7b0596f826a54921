package fetchbundle

import (
	"bytes"
	"errors"
	"io"
	"os"
	"syscall"
	"testing"

	"opdev.io/guestcluster/pkg/steps/bundle"
	"opdev.io/guestcluster/pkg/steps/step"
)

func TestFlushesCountWholePages(t *testing.T) {
	page, f := int64(os.Getpagesize()), &flusher{}
	for offset := page - 1; f.running == nil; offset += 2 * page { // two bytes on two pages
		if offset > flushSize {
			t.Fatalf("no flush after %d dirty bytes", offset)
		}
		if err := f.wrote(offset, 2); err != nil {
			t.Fatal(err)
		}
	}
}

// NFS reports a full volume only at a sync, and only once.
func TestAFailedFlushFailsTheDisk(t *testing.T) {
	for name, size := range map[string]int64{"the last one": 1 << 20, "an earlier one": flushSize + 1<<20} {
		d := &disk{dir: t.TempDir(), progress: io.Discard, flusher: flusher{running: make(chan error, 1)}}
		d.flusher.running <- syscall.ENOSPC
		err := d.write(t.Context(), bundle.Disk{VirtualSize: size}, bytes.NewReader(bytes.Repeat([]byte{1}, int(size))))
		d.close()
		if !errors.Is(err, syscall.ENOSPC) || step.ExitCode(err) != step.ExitUser {
			t.Errorf("%s: %v", name, err)
		}
	}
}
