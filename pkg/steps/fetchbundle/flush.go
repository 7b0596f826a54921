package fetchbundle

import "os"

// flushSize is how much is written between two flushes; twice as much can be dirty. Dirty pages count toward
// the step's memory limit, and the kernel may kill it before slow storage has taken them. Only tests change it.
var flushSize int64 = 16 << 20

// flusher bounds the dirty pages of some files. One flush runs while the next part is written.
type flusher struct {
	files   []*os.File
	dirty   int64
	running chan error
}

// wrote counts the pages of a write. It blocks if a flush is due before the previous one has ended.
func (f *flusher) wrote(offset int64, length int) error {
	page := int64(os.Getpagesize())
	if f.dirty += (offset%page + int64(length) + page - 1) / page * page; f.dirty < flushSize {
		return nil
	}
	if err := f.wait(); err != nil {
		return err
	}
	files, running := f.files, make(chan error, 1)
	f.dirty, f.running = 0, running
	go func() { running <- flush(files) }()
	return nil
}

// wait returns the error of the running flush. It must not be ignored: the kernel reports a failed write only once.
func (f *flusher) wait() error {
	running := f.running
	if f.running = nil; running == nil {
		return nil
	}
	return <-running
}

func flush(files []*os.File) error {
	for _, file := range files {
		if err := flushFile(file); err != nil {
			return err
		}
	}
	return nil
}
