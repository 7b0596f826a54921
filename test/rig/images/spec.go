package images

import (
	"fmt"
	"io/fs"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
)

const busyBox = "/bin/busybox"

// libraryPath matches a file in the output of ldd.
var libraryPath = regexp.MustCompile(`/\S+`)

// Spec describes an image of one layer, built from files of the machine.
type Spec struct {
	// Base has the layers below, if any.
	Base   v1.Image
	Config v1.Config
	// Files maps paths in the image to files of the machine.
	Files map[string]string
	// Links maps paths in the image to the targets of symbolic links.
	Links map[string]string
	// Tools are installed programs. They keep their paths and bring their shared libraries.
	Tools []string
	// BusyBox adds all of its applets to /bin.
	BusyBox bool
}

// Build returns the image. Equal content has an equal digest.
func (s Spec) Build() (v1.Image, error) {
	entries := map[string]file{
		"/etc/passwd": {mode: 0o644, data: []byte(passwd)},
		"/etc/group":  {mode: 0o644, data: []byte(group)},
		"/tmp/":       {mode: 0o1777},
	}
	link := func(target string) file { return file{mode: fs.ModeSymlink | 0o777, data: []byte(target)} }
	if s.BusyBox {
		applets, err := exec.Command(busyBox, "--list").Output()
		if err != nil {
			return nil, fmt.Errorf("list BusyBox's applets: %w (install busybox)", err)
		}
		for _, applet := range strings.Fields(string(applets)) {
			entries["/bin/"+applet] = link(busyBox)
		}
		s.Tools = append([]string{busyBox}, s.Tools...)
	}
	for _, tool := range s.Tools {
		// ldd fails for a static program, which needs no library.
		libraries, _ := exec.Command("ldd", tool).Output()
		for _, path := range append(libraryPath.FindAllString(string(libraries), -1), tool) {
			entries[path] = file{mode: 0o755, source: path}
		}
	}
	for path, source := range s.Files {
		entries[path] = file{mode: 0o755, source: source}
	}
	for path, target := range s.Links {
		entries[path] = link(target)
	}
	var files []file
	for _, path := range slices.Sorted(maps.Keys(entries)) {
		entry := entries[path]
		entry.path = strings.TrimPrefix(path, "/")
		files = append(files, entry)
	}
	s.Config.Env = append([]string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}, s.Config.Env...)
	if s.Base == nil {
		s.Base = empty.Image
	}
	return build(s.Base, s.Config, files)
}
