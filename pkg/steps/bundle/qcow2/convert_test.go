package qcow2

import (
	"bytes"
	"compress/flate"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
)

// spool is one in memory that counts what was freed.
type spool struct {
	data    []byte
	punched int64
}

func (s *spool) WriteAt(p []byte, offset int64) (int, error) {
	if missing := offset + int64(len(p)) - int64(len(s.data)); missing > 0 {
		s.data = append(s.data, make([]byte, missing)...)
	}
	return copy(s.data[offset:], p), nil
}

func (s *spool) ReadAt(p []byte, offset int64) (int, error) {
	return bytes.NewReader(s.data).ReadAt(p, offset)
}

func (s *spool) Punch(offset, length int64) error {
	s.punched += length
	if from := min(offset, int64(len(s.data))); from < int64(len(s.data)) {
		clear(s.data[from:min(offset+length, int64(len(s.data)))])
	}
	return nil
}

// convert streams an image, a few bytes at a time.
func convert(t *testing.T, image []byte, kept *spool, overflow func()) ([]byte, error) {
	t.Helper()
	header, err := ParseHeader(image[:min(HeaderLength, len(image))])
	if err != nil {
		t.Fatal(err)
	}
	raw := &memory{data: make([]byte, header.VirtualSize)}
	c := &Conversion{Header: header, Raw: raw, Spool: kept, Budget: 1 << 20, Overflow: overflow}
	return raw.data, c.Run(context.Background(), io.MultiReader(bytes.NewReader(image[:100]), bytes.NewReader(image[100:])))
}

func TestWhatQemuWroteIsStreamed(t *testing.T) {
	for name := range images {
		t.Run(name, func(t *testing.T) {
			kept := &spool{}
			got, err := convert(t, image(t, name), kept, func() { t.Error("over the budget") })
			if err != nil || !bytes.Equal(got, disk()) {
				t.Fatalf("the disk differs, or %v", err)
			}
			if kept.punched > 0 {
				t.Errorf("%d bytes came before their table", kept.punched)
			}
		})
	}
}

// backwards moves all tables behind the data: nothing is known before the end.
func backwards(t *testing.T, image []byte) []byte {
	t.Helper()
	h, err := ParseHeader(image)
	if err != nil {
		t.Fatal(err)
	}
	size := h.clusterSize()
	moved := append([]byte(nil), image...)
	moved = append(moved, make([]byte, (size-int64(len(moved))%size)%size)...)
	l1 := bytes.Clone(moved[h.l1Offset:][:h.l1Entries*8])
	clear(moved[h.l1Offset:][:h.l1Entries*8])
	for n := range h.l1Entries {
		at := int64(binary.BigEndian.Uint64(l1[n*8:]) & offsetMask)
		if at == 0 {
			continue
		}
		binary.BigEndian.PutUint64(l1[n*8:], uint64(len(moved)))
		moved = append(moved, moved[at:at+size]...)
		clear(moved[at : at+size])
	}
	binary.BigEndian.PutUint64(moved[40:], uint64(len(moved)))
	return append(moved, l1...)
}

func TestTablesBehindTheirDataAreFound(t *testing.T) {
	for name := range images {
		t.Run(name, func(t *testing.T) {
			over := 0
			got, err := convert(t, backwards(t, image(t, name)), &spool{}, func() { over++ })
			if err != nil || !bytes.Equal(got, disk()) {
				t.Fatalf("the disk differs, or %v", err)
			}
			if over > 1 {
				t.Errorf("told %d times that the budget is spent", over)
			}
		})
	}
}

// packed makes an image with packed clusters side by side, in this order, and
// the tables behind them.
func packed(t *testing.T, order []int) (image, disk []byte) {
	t.Helper()
	const size = 64 << 10
	disk, table := make([]byte, len(order)*size), make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{4}).Read(disk)
	for n := range disk {
		disk[n] &= 15
	}
	head := make([]byte, size)
	copy(head, Magic)
	head[7], head[23], head[39], head[103] = 3, 16, 1, 104
	out := bytes.NewBuffer(head)
	for _, n := range order {
		from := out.Len()
		w, err := flate.NewWriter(out, flate.HuffmanOnly)
		if err == nil {
			_, err = w.Write(disk[n*size:][:size])
		}
		if err = errors.Join(err, w.Close()); err != nil {
			t.Fatal(err)
		}
		sectors := (out.Len()-1)/sector - from/sector
		binary.BigEndian.PutUint64(table[n*8:], compressedFlag|uint64(sectors)<<54|uint64(from))
	}
	out.Write(make([]byte, size-out.Len()%size))
	image = append(out.Bytes(), table...)
	image = binary.BigEndian.AppendUint64(image, uint64(out.Len()))
	binary.BigEndian.PutUint64(image[24:], uint64(len(disk)))
	binary.BigEndian.PutUint64(image[40:], uint64(out.Len()+size))
	return image, disk
}

func TestTheSpoolShrinks(t *testing.T) {
	const clusters = 200
	inOrder, anyOrder := make([]int, clusters), rand.New(rand.NewPCG(1, 2)).Perm(clusters)
	for n := range inOrder {
		inOrder[n] = n
	}
	for name, tt := range map[string]struct {
		order []int
		left  int // blocks
	}{"side by side": {inOrder, window / block}, "in any order": {anyOrder, clusters + window/block}} {
		t.Run(name, func(t *testing.T) {
			kept := &spool{}
			image, disk := packed(t, tt.order)
			got, err := convert(t, image, kept, nil)
			if err != nil || !bytes.Equal(got, disk) {
				t.Fatalf("the disk differs, or %v", err)
			}
			left := 0
			for start := 0; start < len(kept.data); start += block {
				if !zero(kept.data[start:min(start+block, len(kept.data))]) {
					left++
				}
			}
			if left > tt.left {
				t.Errorf("%d of %d blocks are not free", left, len(kept.data)/block)
			}
		})
	}
}

func TestAStreamThatIsCutIsAnError(t *testing.T) {
	for name, from := range map[string]string{"plain": "version-3", "zlib": "zlib", "zstd": "zstd", "tables last": ""} {
		t.Run(name, func(t *testing.T) {
			raw := []byte(nil)
			if from != "" {
				raw = image(t, from)
			} else {
				raw = backwards(t, image(t, "version-3"))
			}
			for tenth := range 9 {
				if _, err := convert(t, raw[:max(HeaderLength, len(raw)*tenth/10)], &spool{}, nil); err == nil {
					t.Errorf("no error at %d tenths", tenth)
				}
			}
		})
	}
}

func TestAClusterWithTwoUsesIsRefused(t *testing.T) {
	const size, clusters = 1 << 12, 1000 // as many as make several windows
	raw := make([]byte, clusters*size)
	copy(raw, Magic)
	put := func(at int, value uint64) { binary.BigEndian.PutUint64(raw[at:], value) }
	raw[7], raw[23], raw[39], raw[103] = 3, 12, 2, 104
	put(24, 2*size*size/8)
	put(40, size)
	put(size, 2*size)
	put(size+8, 900*size) // a table that comes late
	put(2*size, 3*size)
	put(900*size, 3*size)
	_, err := convert(t, raw, &spool{}, nil)
	if err == nil || !strings.Contains(err.Error(), "referenced twice") {
		t.Error(err)
	}
}

func TestAPackedClusterThatIsFreeIsNotReadAgain(t *testing.T) {
	order := make([]int, 200)
	for n := range order {
		order[n] = n
	}
	image, _ := packed(t, order)
	table := image[len(image)-8-64<<10:]
	copy(table[199*8:200*8], table)
	_, err := convert(t, image, &spool{}, nil)
	if err == nil || !strings.Contains(err.Error(), "referenced twice") {
		t.Error(err)
	}
}
