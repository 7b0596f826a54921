package imageload

import (
	"archive/tar"
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/sync/errgroup"
)

// transfer is a layer, and the nodes that lack it.
type transfer struct {
	v1.Descriptor
	from *image
	to   []*node
}

// missingLayers lists each layer once, so that it is read once for all nodes.
func missingLayers(nodes []*node) []*transfer {
	var transfers []*transfer
	byDigest := map[v1.Hash]*transfer{}
	for _, n := range nodes {
		for _, c := range n.contents {
			for i, layer := range c.layers {
				if n.snapshots[c.chains[i]] {
					continue
				}
				t := byDigest[layer.Digest]
				if t == nil {
					t = &transfer{Descriptor: layer, from: c.image}
					byDigest[layer.Digest], transfers = t, append(transfers, t)
				}
				if !slices.Contains(t.to, n) {
					t.to = append(t.to, n)
				}
			}
		}
	}
	return transfers
}

func totalSize(transfers []*transfer) (total int64) {
	for _, t := range transfers {
		total += t.Size
	}
	return total
}

// errImportEnded is what a writer gets from an import that has its own error.
var errImportEnded = errors.New("the import ended before the archive")

// send streams an archive to each node. The index comes last, so that a node gets no name for an incomplete image.
func send(ctx context.Context, nodes []*node, layers []*transfer, report Reporter) error {
	progress := startMeter(report, "Sending layers", totalSize(layers))
	defer progress.stop()
	// An import that fails does not cancel the others. Their input ends, and ctr removes what it has received.
	var imports sync.WaitGroup
	writing, stopWriting := context.WithCancelCause(ctx)
	defer stopWriting(nil)
	archives := map[*node]*nodeArchive{}
	failures := make(chan error, len(nodes))
	for _, n := range nodes {
		reader, writer := io.Pipe()
		archives[n] = newNodeArchive(writer)
		imports.Go(func() {
			err := n.receive(ctx, reader)
			if err != nil {
				failures <- n.failed(err)
				stopWriting(errImportEnded)
			}
			reader.CloseWithError(errImportEnded)
		})
	}
	err := writeArchives(writing, nodes, archives, layers, progress)
	// Only an import that failed before its input ended can be the cause.
	if err != nil && len(failures) > 0 {
		err = <-failures
	}
	for _, archive := range archives {
		archive.pipe.Close()
	}
	imports.Wait()
	if err == nil && len(failures) > 0 {
		err = <-failures
	}
	return err
}

func writeArchives(ctx context.Context, nodes []*node, archives map[*node]*nodeArchive, layers []*transfer, progress io.Writer) error {
	for _, layer := range layers {
		writers := []io.Writer{progress}
		for _, n := range layer.to {
			if err := archives[n].begin(entryName(layer.Digest), layer.Size); err != nil {
				return err
			}
			writers = append(writers, archives[n].tar)
		}
		if err := layer.from.copy(ctx, io.MultiWriter(writers...), layer.Descriptor); err != nil {
			return fmt.Errorf("%s: %w", layer.from.source, err)
		}
	}
	var endings errgroup.Group
	for _, n := range nodes {
		endings.Go(func() error { return archives[n].finish(n.contents) })
	}
	return endings.Wait()
}

// entryName is different each time. containerd finds a blob by its content, but locks and resumes it by this name,
// and an import that has lost its connection keeps the lock.
func entryName(digest v1.Hash) string { return blobPath(digest) + "." + rand.Text() }

// nodeArchive is an OCI archive on its way to a node.
type nodeArchive struct {
	pipe   *io.PipeWriter
	buffer *bufio.Writer
	tar    *tar.Writer
}

func newNodeArchive(pipe *io.PipeWriter) *nodeArchive {
	buffer := bufio.NewWriterSize(pipe, 64<<10)
	return &nodeArchive{pipe, buffer, tar.NewWriter(buffer)}
}

func (a *nodeArchive) begin(name string, size int64) error {
	return a.tar.WriteHeader(&tar.Header{Name: name, Size: size, Mode: 0o444})
}

// finish writes the configurations, the manifests and the names.
func (a *nodeArchive) finish(contents []*content) error {
	type file struct {
		name string
		raw  []byte
	}
	var files []file
	index := v1.IndexManifest{SchemaVersion: 2, MediaType: types.OCIImageIndex}
	for _, c := range contents {
		for _, digest := range []v1.Hash{c.config.Digest, c.manifest.Digest} {
			files = append(files, file{entryName(digest), c.documents[digest]})
		}
		for _, name := range c.names {
			index.Manifests = append(index.Manifests, v1.Descriptor{
				MediaType: c.manifest.MediaType, Digest: c.manifest.Digest, Size: c.manifest.Size, Annotations: map[string]string{containerdName: name},
			})
		}
	}
	raw, err := json.Marshal(index)
	if err != nil {
		return err
	}
	for _, f := range append(files, file{indexFile, raw}, file{layoutFile, []byte(`{"imageLayoutVersion":"1.0.0"}`)}) {
		if err := a.begin(f.name, int64(len(f.raw))); err != nil {
			return err
		}
		if _, err := a.tar.Write(f.raw); err != nil {
			return err
		}
	}
	return errors.Join(a.tar.Close(), a.buffer.Flush())
}
