package kindconfig

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/kind/pkg/apis/config/v1alpha4"
)

const (
	// maxFilesSize leaves room for the rest of an instance's job in its Secret.
	maxFilesSize = corev1.MaxSecretSize * 2 / 3
	// maxEntries ends the walk of a large directory, or of a cycle of links.
	maxEntries = 1000
)

var (
	// kernelFile matches files that look regular, but whose reading can block or have an effect.
	kernelFile = regexp.MustCompile(`^/(proc|sys)(/|$)`)
	secretName = regexp.MustCompile(`(?i)\.(key|p12|pfx|jks|env|netrc)$|(^|[-_.])keys?([-_.]|$)|^id_|token|secret|credential|passw|kubeconfig`)
	// secretText matches a private key, a field for a credential, a login in a URL and a long random word.
	secretText = regexp.MustCompile(`(?i)private key|(passw(or)?d|secret|token|auth|authorization|credential|key|key-data)["']?\s*[:=]|://[^/\s]+@|[a-z0-9+=_]{32}|[a-z0-9+/]{20}=`)
)

// Sources has the content of each hostPath.
type Sources map[string]Source

// Source is a file or directory of this machine.
type Source struct {
	// Files have paths relative to the source.
	Files []File
	// Problem says why the source cannot be copied.
	Problem string
}

// File is a file that a node must have.
type File struct {
	Path, SHA256 string
	// The other fields are needed only to print a pool.
	HostPath string      `json:"-"`
	Mode     fs.FileMode `json:"-"`
	Content  []byte      `json:"-"`
}

// ReadMounts reads the extraMounts of all nodes. As in kind, a relative path starts at the working directory.
func ReadMounts(cluster *v1alpha4.Cluster) Sources {
	sources := Sources{}
	for _, n := range cluster.Nodes {
		for _, m := range n.ExtraMounts {
			if _, done := sources[m.HostPath]; done {
				continue
			}
			var w walk
			if err := w.read(m.HostPath, "."); err != nil {
				w.Source = Source{Problem: err.Error()}
			}
			sources[m.HostPath] = w.Source
		}
	}
	return sources
}

type walk struct {
	Source
	entries, size int64
}

func (w *walk) read(name, relative string) error {
	info, err := os.Stat(name)
	switch w.entries++; {
	case kernelFile.MatchString(path.Clean(name)):
		return fmt.Errorf("%s belongs to this machine's kernel", name)
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s does not exist", name)
	case err != nil:
		return err
	case w.entries > maxEntries:
		return fmt.Errorf("it has more than %d files", maxEntries)
	case info.IsDir():
		entries, err := os.ReadDir(name)
		for _, entry := range entries {
			if err == nil {
				err = w.read(filepath.Join(name, entry.Name()), path.Join(relative, entry.Name()))
			}
		}
		return err
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is a socket, pipe or device", name)
	case w.size+info.Size() > maxFilesSize:
		return fmt.Errorf("it is larger than %d KiB; put it in the node image", maxFilesSize>>10)
	}
	content, err := os.ReadFile(name)
	w.size += int64(len(content))
	w.Files = append(w.Files, File{Path: relative, SHA256: fmt.Sprintf("%x", sha256.Sum256(content)), HostPath: name, Mode: info.Mode().Perm(), Content: content})
	return err
}

// files returns the copies that replace a node's mounts.
func (c *Config) files(mounts []v1alpha4.Mount, sources Sources) (files []File) {
	for _, m := range mounts {
		source := sources[m.HostPath]
		switch {
		case source.Problem != "":
			c.Unsupported.Add(Mounts, "%s cannot be copied: %s", m.ContainerPath, source.Problem)
		case len(source.Files) == 0:
			c.Unsupported.Add(Mounts, "%s has no files to copy, and a node cannot share the directory %s with this machine", m.ContainerPath, m.HostPath)
		case m.Propagation != "" && m.Propagation != v1alpha4.MountPropagationNone:
			c.Unsupported.Add(Mounts, "%s has propagation %s, but a node cannot share mounts with this machine", m.ContainerPath, m.Propagation)
		default:
			if !m.Readonly {
				c.note("%s is a copy, so changes on a node and on this machine are not shared", m.ContainerPath)
			}
			for _, f := range source.Files {
				f.Path = path.Join(m.ContainerPath, f.Path)
				files = append(slices.DeleteFunc(files, func(earlier File) bool { return earlier.Path == f.Path }), f)
			}
		}
	}
	return files
}

// maybeSecret errs towards a Secret, which costs only a command.
func (f File) maybeSecret() bool {
	private, binary := f.Mode&0o044 == 0, !utf8.Valid(f.Content) || slices.Contains(f.Content, 0)
	named := secretName.MatchString(path.Base(f.Path)) || secretName.MatchString(filepath.Base(f.HostPath))
	return private || binary || named || secretText.Match(f.Content)
}
