package imageload

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/bzip2"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
)

const (
	maxFiles = 50_000
	// maxLinks bounds a chain of links.
	maxLinks = 8
	// syncEvery bounds dirty pages, which count against a container's memory limit.
	syncEvery = 32 << 20
	// maxWindow is that of zstd --long.
	maxWindow = 128 << 20
)

const (
	gzipMagic  = "\x1f\x8b"
	zstdMagic  = "\x28\xb5\x2f\xfd"
	bzip2Magic = "BZh"
	xzMagic    = "\xfd7zXZ\x00"
	// pzstd starts with a skippable frame.
	pzstdMagic = "\x50\x2a\x4d\x18"
)

var errNoImage = errors.New("it is not an image archive, or its end is missing: create one with docker save, not docker export, or as an OCI archive")

// files opens the files of an archive or directory.
type files func(name string) (io.ReadSeekCloser, error)

// readArchive reads a plain file in place. Anything else is unpacked to a temporary file, because the manifests come last.
func (s *Images) readArchive(ctx context.Context, from io.Reader, report Reporter) ([]*image, error) {
	file, length := regular(from)
	buffered := bufio.NewReaderSize(interruptible{ctx, from}, 64<<10)
	head, err := buffered.Peek(8)
	switch {
	case len(head) == 0 && errors.Is(err, io.EOF):
		return nil, errors.New("it is empty")
	case len(head) == 0:
		return nil, withoutPath(err)
	case bytes.HasPrefix(head, []byte("PK\x03\x04")):
		return nil, errors.New("it is a zip file: unzip it, and load the archive in it")
	case bytes.HasPrefix(head, []byte("\xff\xfe")):
		return nil, errors.New("it is UTF-16 text, as > writes it in PowerShell: use docker save -o FILE")
	}
	plain, format, err := decompress(buffered)
	if err != nil {
		return nil, err
	}
	defer plain.Close()
	if file == nil || format != "" {
		if file, length, err = s.spool(plain, report); err != nil {
			return nil, err
		}
	}
	return readTar(ctx, file, length)
}

func readTar(ctx context.Context, file *os.File, length int64) ([]*image, error) {
	open, err := indexTar(ctx, io.NewSectionReader(file, 0, length))
	if err != nil {
		return nil, err
	}
	return readFiles(ctx, open)
}

// regular returns the reader as a file that allows random access, or nil.
func regular(r io.Reader) (*os.File, int64) {
	if file, ok := r.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			return file, info.Size()
		}
	}
	return nil, 0
}

// decompress returns the content and the name of its compression, if it has one.
func decompress(r *bufio.Reader) (io.ReadCloser, string, error) {
	head, _ := r.Peek(8)
	starts := func(magic string) bool { return bytes.HasPrefix(head, []byte(magic)) }
	var plain io.Reader
	var err error
	switch {
	case starts(gzipMagic):
		plain, err = gzip.NewReader(r)
		return decoded(io.NopCloser(plain), "gzip", err)
	case starts(zstdMagic), starts(pzstdMagic):
		decoder, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow), zstd.WithDecoderMaxMemory(maxWindow))
		if err != nil {
			return nil, "", err
		}
		return decoded(decoder.IOReadCloser(), "zstd", nil)
	case starts(bzip2Magic):
		return decoded(io.NopCloser(bzip2.NewReader(r)), "bzip2", nil)
	case starts(xzMagic):
		plain, err = xz.NewReader(r)
		return decoded(io.NopCloser(plain), "xz", err)
	}
	return io.NopCloser(r), "", nil
}

func decoded(r io.ReadCloser, format string, err error) (io.ReadCloser, string, error) {
	d := decoder{r, format}
	return d, format, d.explain(err)
}

// decoder explains the errors of a decompressor.
type decoder struct {
	io.ReadCloser
	format string
}

func (d decoder) Read(p []byte) (int, error) {
	n, err := d.ReadCloser.Read(p)
	if err == io.EOF {
		return n, err
	}
	return n, d.explain(err)
}

func (d decoder) explain(err error) error {
	dictionary, tooLarge := errors.AsType[*lzma.ErrDictSize](err)
	switch {
	case err == nil:
		return nil
	case tooLarge:
		return fmt.Errorf("it needs more than %s of memory to decompress: pipe it through xz -d", size(int64(dictionary.ConfigDictCap)))
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		return fmt.Errorf("it needs more than %s of memory to decompress: pipe it through zstd -d --long=31", size(maxWindow))
	}
	return damaged("its %s data cannot be decompressed: %v", d.format, err)
}

// temporary is deleted when it is closed, where the system cannot delete an open file.
type temporary struct{ *os.File }

func (t temporary) Close() error { return errors.Join(t.File.Close(), os.Remove(t.Name())) }

func (s *Images) spool(from io.Reader, report Reporter) (*os.File, int64, error) {
	noRoom := func(err error) error {
		return fmt.Errorf("unpack it to a temporary file: %w; "+
			"set TMPDIR (TMP on Windows) to a directory with enough space", err)
	}
	file, err := os.CreateTemp("", "guestcluster-image-")
	if err != nil {
		return nil, 0, noRoom(err)
	}
	if os.Remove(file.Name()) == nil {
		s.files = append(s.files, file)
	} else {
		s.files = append(s.files, temporary{file})
	}
	progress := startMeter(report, "Reading the archive", 0)
	defer progress.stop()
	for {
		_, err := io.CopyN(io.MultiWriter(file, progress), from, syncEvery)
		if err == io.EOF {
			return file, progress.done.Load(), nil
		}
		if err == nil {
			err = file.Sync()
		}
		if pathErr, ok := errors.AsType[*fs.PathError](err); ok && pathErr.Path == file.Name() {
			return nil, 0, noRoom(err)
		}
		if err != nil {
			return nil, 0, err
		}
	}
}

// indexTar reads only the headers.
func indexTar(ctx context.Context, archive *io.SectionReader) (files, error) {
	type entry struct {
		offset, size int64
		link         string
		sparse       bool
	}
	entries := map[string]entry{}
	reader := tar.NewReader(archive)
	for n := 0; ctx.Err() == nil; n++ {
		header, err := reader.Next()
		if err == io.EOF {
			break
		}
		switch {
		case err != nil && n == 0, n > maxFiles:
			return nil, errNoImage
		case errors.Is(err, io.ErrUnexpectedEOF):
			return nil, damaged("its end is missing")
		case err != nil:
			return nil, damaged("a tar header cannot be read")
		}
		name := clean(header.Name)
		switch offset, _ := archive.Seek(0, io.SeekCurrent); {
		case header.Typeflag == tar.TypeSymlink: // Docker links a repeated layer
			entries[name] = entry{link: clean(path.Join(path.Dir(name), header.Linkname))}
		case header.Typeflag == tar.TypeLink:
			entries[name] = entry{link: clean(header.Linkname)}
		case header.Typeflag == tar.TypeGNUSparse, header.PAXRecords["GNU.sparse.major"]+header.PAXRecords["GNU.sparse.map"] != "":
			entries[name] = entry{sparse: true}
		case header.Typeflag == tar.TypeReg:
			entries[name] = entry{offset: offset, size: header.Size}
		}
	}
	return func(name string) (io.ReadSeekCloser, error) {
		e, ok := entries[clean(name)]
		for range maxLinks {
			if e.link != "" {
				e, ok = entries[e.link]
			}
		}
		switch {
		case !ok || e.link != "":
			return nil, fs.ErrNotExist
		case e.sparse:
			return nil, fmt.Errorf("%s is stored as a sparse file: create the archive without tar --sparse", name)
		}
		return section{io.NewSectionReader(archive, e.offset, e.size)}, nil
	}, context.Cause(ctx)
}

type section struct{ *io.SectionReader }

func (section) Close() error { return nil }

func clean(name string) string { return path.Clean("/" + name)[1:] }
