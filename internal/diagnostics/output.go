package diagnostics

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/redact"
)

const (
	summaryFile = "summary.txt"
	maxProblems = 100
)

var errSizeLimit = errors.New("reached the size limit")

// output is a directory with a size limit. File names come from the cluster,
// so they are resolved through an os.Root.
type output struct {
	root     *os.Root
	maxBytes int64

	mu      sync.Mutex
	summary Summary
}

// unusedDir returns dir, or a new name within it if dir is not empty.
func unusedDir(dir string) string {
	entries, _ := os.ReadDir(dir)
	if len(entries) == 0 {
		return dir
	}
	return filepath.Join(dir, time.Now().UTC().Format("20060102-150405.000000"))
}

// CopyTo copies a collection into dir, or into a new subdirectory if dir is not empty.
func (s Summary) CopyTo(dir string) (Summary, error) {
	files := os.DirFS(s.Dir)
	s.Dir = unusedDir(dir)
	return s, os.CopyFS(s.Dir, files)
}

// Replaces reports whether a collection was saved, and is complete or has at least the files of an earlier one.
func (s Summary) Replaces(earlier Summary) bool {
	noWorse := len(s.Problems) == 0 || s.Files >= earlier.Files
	return s.Dir != "" && noWorse
}

func openOutput(dir string, maxBytes int64) (*output, error) {
	dir = unusedDir(dir)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	return &output{root: root, maxBytes: maxBytes, summary: Summary{Dir: dir}}, nil
}

// write creates a file unless data is empty.
func (o *output) write(name string, data []byte) error {
	data = []byte(printable.Text(string(data))) // CI jobs print these files
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case len(data) == 0:
		return nil
	case o.summary.Bytes+int64(len(data)) > o.maxBytes:
		return errSizeLimit
	}
	if err := o.root.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	if err := o.root.WriteFile(name, data, 0o644); err != nil {
		return err
	}
	o.summary.Files++
	o.summary.Bytes += int64(len(data))
	return nil
}

// room returns what is left of the size limit. Nothing else may be writing.
func (o *output) room() int64 { return o.maxBytes - o.summary.Bytes }

// replaceCutMark replaces the first line of a cut log with what fill writes. After an error, such as a full volume, the
// file is unchanged. Nothing else may be writing.
func (o *output) replaceCutMark(name string, fill func(io.Writer) error) error {
	saved, err := o.root.ReadFile(name)
	if err != nil {
		return err
	}
	file, err := o.root.OpenFile(name+".part", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	defer o.root.Remove(name + ".part")
	w := bufio.NewWriter(file)
	err = fill(w)
	_, _ = w.Write(bytes.TrimPrefix(saved, []byte(cutMark))) // Flush returns its error.
	flushErr := w.Flush()
	size, seekErr := file.Seek(0, io.SeekCurrent)
	if err := cmp.Or(err, flushErr, seekErr, file.Close()); err != nil {
		return err
	}
	if err = o.root.Rename(name+".part", name); err == nil {
		o.summary.Bytes += size - int64(len(saved))
	}
	return err
}

// report records why something is missing. A nil error is ignored.
func (o *output) report(what string, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch count := len(o.summary.Problems); {
	case err == nil, count > maxProblems:
	case count == maxProblems:
		o.summary.Problems = append(o.summary.Problems, "further problems are not listed")
	default:
		o.summary.Problems = append(o.summary.Problems, redact.Text(printable.Line(what+": "+err.Error())))
	}
}

// reportFirst records the cause of the other problems, so that a Summary shows it.
func (o *output) reportFirst(problem string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.summary.Problems = append([]string{redact.Text(printable.Line(problem))}, o.summary.Problems...)
}

func (o *output) close() (Summary, error) {
	text := "complete\n"
	if len(o.summary.Problems) > 0 {
		text = "incomplete\n" + strings.Join(o.summary.Problems, "\n") + "\n"
	}
	return o.summary, errors.Join(o.root.WriteFile(summaryFile, []byte(text), 0o644), o.root.Close())
}
