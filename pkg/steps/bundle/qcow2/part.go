package qcow2

import (
	"container/heap"
	"encoding/binary"
	"fmt"
)

const (
	offsetMask     = 0x00fffffffffffe00
	compressedFlag = 1 << 62
	zeroBit        = 1
	sector         = 512
	subclusters    = 32 // of a cluster with an extended L2 entry
)

// part is a region of the image and where on the disk it belongs.
type part struct {
	host, guest, length int64
	packed              bool
	recalled            bool // the spool has its start
}

// after is the part without its first n bytes.
func (p part) after(n int64) part {
	p.host, p.guest, p.length = p.host+n, p.guest+n, p.length-n
	return p
}

// parts tells what an L2 table maps from start on. Clusters that lie side by
// side are one part.
func (h *Header) parts(start int64, table []byte, tell func(part) error) error {
	var run part
	flush := func() error {
		done := run
		run = part{}
		if done.length == 0 {
			return nil
		}
		return tell(done)
	}
	add := func(p part) error {
		if !p.packed && run.length > 0 && run.host+run.length == p.host && run.guest+run.length == p.guest {
			run.length += p.length
			return nil
		}
		if err := flush(); err != nil {
			return err
		}
		run = p
		if p.packed {
			return flush()
		}
		return nil
	}
	size := h.clusterSize()
	for n := range h.l2Entries() {
		guest := start + n*size
		if guest >= h.VirtualSize {
			break
		}
		if err := h.cluster(guest, table[n*h.entrySize():], add); err != nil {
			return err
		}
	}
	return flush()
}

// cluster tells what one L2 entry maps.
func (h *Header) cluster(guest int64, raw []byte, add func(part) error) error {
	entry, size := binary.BigEndian.Uint64(raw), h.clusterSize()
	host := int64(entry & offsetMask)
	switch {
	case entry&compressedFlag != 0:
		shift := 62 - (h.clusterBits - 8)
		descriptor := entry & (compressedFlag - 1)
		host = int64(descriptor & (1<<shift - 1))
		return add(part{host: host, guest: guest, length: int64(descriptor>>shift+1)*sector - host%sector, packed: true})
	case host%size != 0:
		return fmt.Errorf("cluster of %#x at %#x has an invalid offset", guest, host)
	case host == 0:
		return nil
	case h.extended:
		return h.pieces(part{host: host, guest: guest}, binary.BigEndian.Uint64(raw[8:]), add)
	case h.zeroFlag && entry&zeroBit != 0:
		return nil
	}
	return add(part{host: host, guest: guest, length: size})
}

// pieces tells which subclusters of a cluster hold data: the low half of the
// bitmap says so, the high half which read as zero.
func (h *Header) pieces(p part, bitmap uint64, add func(part) error) error {
	p.length = h.unit()
	if bitmap&(bitmap>>subclusters)&(1<<subclusters-1) != 0 {
		return fmt.Errorf("cluster of %#x: a subcluster both holds data and is zero", p.guest)
	}
	for bit := range subclusters {
		if bitmap&(1<<bit) != 0 {
			if err := add(p); err != nil {
				return err
			}
		}
		p.host, p.guest = p.host+p.length, p.guest+p.length
	}
	return nil
}

// queue has the part first that comes first in the image.
type queue []part

func (q queue) Len() int           { return len(q) }
func (q queue) Less(i, j int) bool { return q[i].host < q[j].host }
func (q queue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }

// Push implements heap.Interface.
func (q *queue) Push(x any) { *q = append(*q, x.(part)) }

// Pop implements heap.Interface.
func (q *queue) Pop() any {
	last := len(*q) - 1
	p := (*q)[last]
	*q = (*q)[:last]
	return p
}

func (q *queue) push(p part) { heap.Push(q, p) }
func (q *queue) pop() part   { return heap.Pop(q).(part) }

// bitmap is a set of small numbers.
type bitmap []uint64

func (b *bitmap) set(from, to int64) {
	for ; from < to; from++ {
		for int64(len(*b)) <= from/64 {
			*b = append(*b, 0)
		}
		(*b)[from/64] |= 1 << (from % 64)
	}
}

func (b bitmap) any(from, to int64) bool {
	for ; from < to && from/64 < int64(len(b)); from++ {
		if b[from/64]&(1<<(from%64)) != 0 {
			return true
		}
	}
	return false
}
