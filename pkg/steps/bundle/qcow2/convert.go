package qcow2

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
)

// window is how much of an image is looked at together: a multiple of all
// cluster sizes.
const window = 2 << 20

// Bounds on what is kept in memory: regions that are waited for, and packed
// clusters that began in one window and end in another.
const (
	maxWanted = 512 << 10
	maxBegun  = 8
)

// Spool keeps parts of an image until it is known where on the disk they
// belong, each at its own offset. What was never written reads as zero.
type Spool interface {
	io.ReaderAt
	io.WriterAt
	// Punch frees a region that is not needed any more.
	Punch(offset, length int64) error
}

// Conversion writes the disk in an image while the image is read from its
// first byte to its last.
type Conversion struct {
	Header
	// Raw is the disk: it reads as zero before.
	Raw io.WriterAt
	// Spool takes what comes before its mapping.
	Spool Spool
	// Budget is how much may be spooled before Overflow is told, once.
	Budget   int64
	Overflow func()
}

// stream is a conversion under way. All of the image below base is either on
// the disk, in the spool, or of no use.
type stream struct {
	*Conversion
	source  io.Reader
	base    int64
	data    []byte // the window that starts at base
	end     int64  // of the image, once its last byte was read
	l1      []byte
	order   []int32 // L1 entries that name tables still to come, by place
	tables  int     // not looked at yet
	late    []int32 // tables that are looked at when all of the image is there
	wanted  queue
	begun   []begun
	claimed []span
	passed  bitmap // plain data that is on the disk and not in the spool
	packed  bitmap // the same for packed clusters
	freed   bitmap // blocks that packed clusters had in the spool
	idle    span   // of the spool, to be freed with what follows
	spooled int64
	unpack  unpacker
}

// span is a region of the image.
type span struct{ from, to int64 }

// begun is a packed cluster whose end has not come.
type begun struct {
	part
	data []byte
}

// Run converts. Errors of source, Raw and Spool are wrapped.
func (c *Conversion) Run(ctx context.Context, source io.Reader) error {
	s := &stream{Conversion: c, source: source, end: -1, unpack: unpacker{Header: c.Header}}
	buffer := make([]byte, window)
	for s.end < 0 {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		n, err := io.ReadFull(source, buffer)
		s.data = buffer[:n]
		switch {
		case err == io.EOF, err == io.ErrUnexpectedEOF: // not wrapped: the image's own end
			s.end = s.base + int64(n)
			s.pad(buffer)
		case err != nil:
			return fmt.Errorf("read image at %#x: %w", s.base, err)
		}
		if err := s.look(); err != nil {
			return err
		}
		s.base += int64(len(s.data))
	}
	return s.finish(ctx)
}

// pad completes the last cluster: an image may be cut where it is zero.
func (s *stream) pad(buffer []byte) {
	size := s.clusterSize()
	whole := (int64(len(s.data)) + size - 1) / size * size
	clear(buffer[len(s.data):whole])
	s.data = buffer[:whole]
}

func (s *stream) limit() int64 { return s.base + int64(len(s.data)) }

// look does what the window allows.
func (s *stream) look() error {
	s.claimed = s.claimed[:0]
	s.claim(0, HeaderLength)
	waiting := s.begun
	s.begun = nil
	for _, b := range waiting {
		if err := s.gather(b.part, b.data); err != nil {
			return err
		}
	}
	if err := s.collectL1(); err != nil {
		return err
	}
	for len(s.order) > 0 && s.place(s.order[0]) < s.limit() {
		n := s.order[0]
		s.order = s.order[1:]
		if err := s.table(n); err != nil {
			return err
		}
	}
	for len(s.wanted) > 0 && s.wanted[0].host < s.limit() {
		if err := s.serve(s.wanted.pop()); err != nil {
			return err
		}
	}
	return s.keepRest()
}

// collectL1 copies what the window has of the L1 table. Once it is whole, the
// tables that it names are known.
func (s *stream) collectL1() error {
	from, to := s.l1Offset, s.l1Offset+int64(s.l1Entries)*8
	if s.limit() <= from || s.base >= to {
		return nil
	}
	a, b := max(from, s.base), min(to, s.limit())
	s.l1 = append(s.l1, s.data[a-s.base:b-s.base]...)
	s.claim(a, b)
	s.passed.set(a/s.unit(), (b+s.unit()-1)/s.unit()) // nothing else may be there
	if b < to {
		return nil
	}
	for n := range s.l1Entries {
		at := s.place(int32(n))
		if at%s.clusterSize() != 0 {
			return fmt.Errorf("L2 table at %#x has an invalid offset", at)
		}
		if at != 0 {
			s.order = append(s.order, int32(n))
		}
	}
	s.tables = len(s.order)
	slices.SortFunc(s.order, func(a, b int32) int { return int(min(1, max(-1, s.place(a)-s.place(b)))) })
	return nil
}

// place is where the image has the L2 table of an L1 entry.
func (s *stream) place(n int32) int64 {
	return int64(binary.BigEndian.Uint64(s.l1[int(n)*8:]) & offsetMask)
}

// table looks at an L2 table: it is in the window, or spooled.
func (s *stream) table(n int32) error {
	at, size := s.place(n), s.clusterSize()
	if s.end >= 0 && at+size > s.end {
		return fmt.Errorf("image ends at %#x, within the L2 table at %#x or before it", s.end, at)
	}
	if len(s.wanted) > maxWanted && s.end < 0 {
		s.late = append(s.late, n) // not claimed: it is spooled
		return nil
	}
	raw := make([]byte, size)
	if at >= s.base {
		copy(raw, s.data[at-s.base:])
		s.claim(at, at+size)
	} else if err := s.recall(raw, at); err != nil {
		return err
	}
	s.passed.set(at/s.unit(), (at+size)/s.unit()) // nothing else may be there
	s.tables--
	return s.parts(int64(n)*s.clusterSize()*s.l2Entries(), raw, s.serve)
}

// serve writes a region of the disk as far as the image has come, and waits
// for the rest.
func (s *stream) serve(p part) error {
	switch {
	case p.host >= s.limit():
		s.wanted.push(p)
		return nil
	case p.packed:
		return s.gatherNew(p)
	case p.host < s.base:
		return s.recallPart(p)
	}
	n := min(p.length, s.limit()-p.host)
	s.claim(p.host, p.host+n)
	if s.recallable() {
		s.passed.set(p.host/s.unit(), (p.host+n)/s.unit())
	}
	if err := s.write(s.data[p.host-s.base:][:n], p.guest); err != nil {
		return err
	}
	if p = p.after(n); p.length > 0 {
		s.wanted.push(p)
	}
	return nil
}

func (s *stream) write(data []byte, guest int64) error {
	if guest >= s.VirtualSize {
		return nil
	}
	return WriteSparse(s.Raw, data[:min(int64(len(data)), s.VirtualSize-guest)], guest)
}

func twice(host int64) error {
	return fmt.Errorf("cluster at %#x is referenced twice: the image is damaged, see qemu-img check", host)
}

// gatherNew begins a packed cluster, with what is spooled of it.
func (s *stream) gatherNew(p part) error {
	var data []byte
	if p.recalled = p.host < s.base; p.recalled {
		data = make([]byte, min(p.length, s.base-p.host))
		if err := s.recall(data, p.host); err != nil {
			return err
		}
	}
	return s.gather(p, data)
}

// gather adds what the window has of a packed cluster, and unpacks it once it
// is whole.
func (s *stream) gather(p part, data []byte) error {
	next := p.host + int64(len(data))
	fresh := min(p.host+p.length, s.limit()) - next
	if fresh > 0 {
		data = append(slices.Clip(data), s.data[next-s.base:][:fresh]...)
	}
	if int64(len(data)) < p.length && s.end < 0 {
		if len(s.begun) >= maxBegun {
			return twice(p.host)
		}
		s.claim(next, s.limit())
		s.begun = append(s.begun, begun{p, data})
		return nil
	}
	plain, used, err := s.unpack.cluster(data)
	if err != nil {
		return fmt.Errorf("decompress cluster at %#x: %w", p.guest, err)
	}
	s.claim(max(p.host, s.base), p.host+used)
	if s.recallable() {
		s.packed.set(p.host/s.unit(), (p.host+used-1)/s.unit()+1)
	}
	if err := s.write(plain, p.guest); err != nil || !p.recalled {
		return err
	}
	return s.release(span{p.host, p.host + used})
}

// recallable says whether a table may still ask for what has gone by.
func (s *stream) recallable() bool { return len(s.l1) < s.l1Entries*8 || s.tables > 0 }

func (s *stream) claim(from, to int64) {
	if from < to && to > s.base {
		s.claimed = append(s.claimed, span{from, to})
	}
}

// finish does what only the whole image allows.
func (s *stream) finish(ctx context.Context) error {
	switch {
	case len(s.l1) < s.l1Entries*8:
		return fmt.Errorf("image ends at %#x, within the L1 table at %#x or before it", s.end, s.l1Offset)
	case len(s.order) > 0:
		return fmt.Errorf("image ends at %#x, before the L2 table at %#x", s.end, s.place(s.order[0]))
	}
	s.data = nil // all is on the disk or in the spool
	for _, n := range s.late {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := s.table(n); err != nil {
			return err
		}
	}
	if len(s.wanted) > 0 {
		return fmt.Errorf("image ends at %#x, before the cluster at %#x", s.end, s.wanted[0].host)
	}
	return nil
}
