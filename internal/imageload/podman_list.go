package imageload

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// listName returns podman's full name of a manifest list, or nothing if the reference names none.
func (e engine) listName(ctx context.Context, ref string) string {
	if e != "podman" {
		return ""
	}
	_, err := e.output(ctx, "manifest", "exists", ref)
	if err != nil {
		return ""
	}
	names, _ := e.output(ctx, "images", "--format", "{{.Repository}}:{{.Tag}}", "--filter", "reference="+ref)
	for name := range strings.FieldsSeq(names) {
		if name == ref || strings.HasSuffix(name, "/"+ref) {
			return name
		}
	}
	return ref
}

// readList reads all platforms of a manifest list. podman save would write only that of podman's own machine.
func (s *Images) readList(ctx context.Context, local localImage, report Reporter) ([]*image, error) {
	dir, err := os.MkdirTemp("", "guestcluster-list-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	report.Printf("Reading the list %s from %s", local.list, local.engine)
	path := filepath.Join(dir, "list.tar")
	_, err = local.engine.output(ctx, "manifest", "push", "--quiet", "--all", local.list, "oci-archive:"+path+":"+local.list)
	if err != nil {
		return nil, fmt.Errorf("%s manifest push failed: %w", local.engine, err)
	}
	// The client of a podman machine may have written the file in its VM.
	archive, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	file, length, err := s.spool(archive, report)
	if err != nil {
		return nil, err
	}
	return readTar(ctx, file, length)
}
