package diagnostics

import (
	"slices"
	"sync"
)

// sharedFile divides a size limit among kinds while they are read, so it never holds more than that limit.
type sharedFile struct {
	mu       sync.Mutex
	sections []*section
	room     int
}

// section has the first objects of one kind.
type section struct {
	kind      kind
	documents [][]byte
	bytes     int
	// cut is set if the section lost a document to the size limit, and err if its list failed.
	cut, err error
}

func newSharedFile(kinds []kind, room int) *sharedFile {
	f := &sharedFile{room: max(room, 0)}
	for _, k := range kinds {
		f.sections = append(f.sections, &section{kind: k})
	}
	return f
}

// add appends a document to a section, and fails once that section is cut. It makes room at the end of the largest
// section, so that a kind with very many objects cannot displace one with few. OpenShift's kinds give way first.
func (f *sharedFile) add(s *section, document []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s.cut != nil {
		return s.cut
	}
	s.documents = append(s.documents, document)
	s.bytes += len(document)
	f.room -= len(document)

	for f.room < 0 {
		largest := slices.MaxFunc(f.sections, (*section).compare)
		last := len(largest.documents) - 1
		largest.bytes -= len(largest.documents[last])
		f.room += len(largest.documents[last])
		largest.documents, largest.cut = slices.Delete(largest.documents, last, last+1), errSizeLimit
	}
	return s.cut
}

// compare is positive if s gives way before other.
func (s *section) compare(other *section) int {
	switch first := s.givesWayFirst(); {
	case first == other.givesWayFirst():
		return s.bytes - other.bytes
	case first:
		return 1
	}
	return -1
}

func (s *section) givesWayFirst() bool { return s.bytes > 0 && ofOpenShift(s.kind.group) }
