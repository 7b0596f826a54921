//go:build integration && linux

package qcow2

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// recipe is how qemu-img makes an image of a disk.
type recipe struct {
	size    int64
	options []string
	// outOfOrder: several threads write it, its clusters come in any order.
	outOfOrder bool
	// writes are made after it, at random, with a snapshot between them.
	writes int
}

func (r recipe) String() string {
	order := ""
	if r.outOfOrder {
		order = " -W"
	}
	return fmt.Sprintf("%d bytes%s %s then %d", r.size, order, strings.Join(r.options, " "), r.writes)
}

const large = 100 << 20

var (
	sizes = []int64{512, 1<<20 + 512, 33<<20 - 1536, 700 << 20, 4 << 30}
	kinds = [][]string{{}, {"-c"}, {"-c", "-o", "compression_type=zstd"}, {"-o", "preallocation=metadata"}, {"-o", "compat=0.10"},
		{"-o", "lazy_refcounts=on"}, {"-o", "extended_l2=on"}, {"-o", "preallocation=falloc"}, {"-o", "preallocation=full"}}
)

// recipes are all combinations for make test-qcow2, and some of each kind else.
func recipes() []recipe {
	var all []recipe
	for n, size := range sizes {
		for c := range maxClusterBits - minClusterBits + 1 {
			for k, kind := range kinds {
				cluster, text := 1<<(c+minClusterBits), strings.Join(kind, "")
				switch {
				case strings.Contains(text, "extended") && cluster < 1<<minExtendedBits:
					continue // qemu-img refuses
				case size > large && (cluster < 1<<16 || strings.Contains(text, "full") || strings.Contains(text, "falloc")):
					continue // it takes minutes
				}
				r := recipe{size: size, options: append([]string{"-o", fmt.Sprintf("cluster_size=%d", cluster)}, kind...), outOfOrder: (c+k)%2 == 1}
				if (c+k)%3 == 0 {
					r.writes = 6
				}
				if os.Getenv("QCOW2") == "all" || (size < large && (c*len(kinds)+k+n)%11 == 0) {
					all = append(all, r)
				}
			}
		}
	}
	return all
}

// make leaves the image and what qemu-img reads in it; false when it reads nothing.
func (r recipe) make(t *testing.T, dir string, damage func(image string)) (image, want string, sound bool) {
	t.Helper()
	raw, image, want := filepath.Join(dir, "raw"), filepath.Join(dir, "image"), filepath.Join(dir, "want")
	patchwork(t, raw, r.size)
	args := append([]string{"convert", "-f", "raw", "-O", "qcow2"}, r.options...)
	if r.outOfOrder {
		args = append(args, "-W", "-m", "8")
	}
	qemu(t, "qemu-img", append(args, raw, image)...)
	random := rand.New(rand.NewPCG(uint64(r.size), uint64(len(r.String()))))
	for n := range r.writes {
		if n == r.writes/2 {
			qemu(t, "qemu-img", "snapshot", "-c", "kept", image)
		}
		at := random.Int64N(r.size/512) * 512
		length := min(r.size-at, (random.Int64N(2000)+1)*512)
		qemu(t, "qemu-io", "-f", "qcow2", "-c", fmt.Sprintf("write %s %d %d", []string{"-P 7", "-z", "-P 9"}[random.IntN(3)], at, length), image)
	}
	damage(image)
	return image, want, exec.Command("qemu-img", "convert", "-f", "qcow2", "-O", "raw", image, want).Run() == nil
}

func qemu(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", program, args, err, out)
	}
}

// TestAsQemuConverts compares the stream's disk with what qemu-img makes of the
// same image, byte for byte. It needs qemu-img and qemu-io (Debian: qemu-utils).
func TestAsQemuConverts(t *testing.T) {
	if _, err := exec.LookPath("qemu-img"); err != nil {
		t.Fatalf("%v: apt-get install qemu-utils", err)
	}
	for _, r := range recipes() {
		t.Run(r.String(), func(t *testing.T) {
			dir := t.TempDir()
			image, want, sound := r.make(t, dir, func(string) {})
			got, err := streamed(t, image, dir)
			if err != nil || !sound {
				t.Fatalf("qemu-img reads it: %t; we: %v", sound, err)
			}
			same(t, got, want)
		})
	}
}

// A damaged image is refused, or read as qemu-img reads it: never as another disk.
func TestDamageAsQemuSeesIt(t *testing.T) {
	rounds := 4
	if os.Getenv("QCOW2") == "all" {
		rounds = 40
	}
	random, refused := rand.New(rand.NewPCG(1, 2)), 0
	for n := range rounds * 3 {
		r := recipe{size: 33 << 20, options: []string{"-o", fmt.Sprintf("cluster_size=%d", 1<<(12+n%5))}, outOfOrder: n%2 == 1, writes: 2}
		dir, what := t.TempDir(), ""
		image, want, sound := r.make(t, dir, func(image string) { what = hurt(t, image, n%3, random) })
		got, err := streamed(t, image, dir)
		switch {
		case err != nil:
			refused++
		case !sound:
			t.Errorf("%s, %s: qemu-img refuses it, we do not", r, what)
		default:
			same(t, got, want)
		}
	}
	if refused < rounds {
		t.Errorf("%d of %d images were refused", refused, rounds*3)
	}
}

// hurt cuts an image, or changes a byte at its start, where the tables are, or anywhere.
func hurt(t *testing.T, image string, how int, random *rand.Rand) string {
	t.Helper()
	f, err := os.OpenFile(image, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	about, err := f.Stat()
	if err != nil {
		t.Fatal(err)
	}
	at := random.Int64N(about.Size())
	if how == 0 {
		if err := f.Truncate(at); err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("cut at %d", at)
	}
	if how == 1 {
		at = random.Int64N(min(about.Size(), 256<<10))
	}
	old := make([]byte, 1)
	_, err = f.ReadAt(old, at)
	old[0] ^= 1 << random.IntN(8)
	_, werr := f.WriteAt(old, at)
	if err := errors.Join(err, werr); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("a bit at %d", at)
}

// patchwork is a sparse disk: noise, text and zeros of all lengths here and there.
func patchwork(t *testing.T, path string, size int64) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	random, noise := rand.New(rand.NewPCG(uint64(size), 1)), rand.NewChaCha8([32]byte{3})
	err = f.Truncate(size)
	for range 60 {
		part := make([]byte, random.Int64N(min(size/8, 1<<20))+1)
		switch random.IntN(3) {
		case 0:
			_, _ = noise.Read(part)
		case 1:
			copy(part, bytes.Repeat([]byte("some text "), len(part)/10))
		}
		_, werr := f.WriteAt(part, random.Int64N(size-int64(len(part))+1))
		err = errors.Join(err, werr)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// holes is a spool in a file.
type holes struct{ *os.File }

func (h holes) Punch(offset, length int64) error {
	return unix.Fallocate(int(h.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, offset, length)
}

func streamed(t *testing.T, image, dir string) (string, error) {
	t.Helper()
	source, err := os.Open(image)
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	head := make([]byte, 64<<10)
	n, err := io.ReadFull(source, head)
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Fatal(err)
	}
	header, err := ParseHeader(head[:n])
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "got")
	raw, rawErr := os.Create(path)
	spool, spoolErr := os.Create(filepath.Join(dir, "spool"))
	if err := errors.Join(rawErr, spoolErr, raw.Truncate(header.VirtualSize)); err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	defer spool.Close()
	c := Conversion{Header: header, Raw: raw, Spool: holes{spool}, Budget: 256 << 20}
	return path, c.Run(context.Background(), io.MultiReader(bytes.NewReader(head[:n]), source))
}

// same compares two disks where either has data: reading 4 GiB of holes takes
// longer than all else.
func same(t *testing.T, got, want string) {
	t.Helper()
	var disks [2]*os.File
	var sizes [2]int64
	for n, path := range []string{got, want} {
		disk, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer disk.Close()
		about, err := disk.Stat()
		if err != nil {
			t.Fatal(err)
		}
		disks[n], sizes[n] = disk, about.Size()
	}
	if sizes[0] != sizes[1] {
		t.Fatalf("the disk has %d bytes, not %d", sizes[0], sizes[1])
	}
	for _, disk := range disks {
		for to := int64(0); ; {
			from, err := disk.Seek(to, unix.SEEK_DATA)
			if errors.Is(err, unix.ENXIO) {
				break
			}
			if err == nil {
				to, err = disk.Seek(from, unix.SEEK_HOLE)
			}
			if err != nil {
				t.Fatal(err)
			}
			sameData(t, disks, from, to)
		}
	}
}

func sameData(t *testing.T, disks [2]*os.File, from, to int64) {
	t.Helper()
	for ; from < to; from += window {
		var parts [2][]byte
		for n, disk := range disks {
			parts[n] = make([]byte, min(window, to-from))
			if _, err := disk.ReadAt(parts[n], from); err != nil {
				t.Fatal(err)
			}
		}
		if !bytes.Equal(parts[0], parts[1]) {
			t.Fatalf("the disks differ between %d and %d", from, min(from+window, to))
		}
	}
}
