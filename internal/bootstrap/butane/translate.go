package butane

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"unicode/utf8"
)

// Translate returns the Ignition config for a Butane config, and embeds the local files that it names.
// To keep symbolic links from leaving a directory, pass the FS of an os.Root.
func Translate(text []byte, local fs.FS, pretty bool) ([]byte, error) {
	c, err := decode(text)
	if err != nil {
		return nil, err
	}
	if err := c.embed(local); err != nil {
		return nil, err
	}
	if err := errors.Join(c.Storage.validate(), validateUnits(c.Systemd.Units)); err != nil {
		return nil, err
	}
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	if pretty {
		encoder.SetIndent("", "  ")
	}
	err = encoder.Encode(c)
	return out.Bytes(), err
}

func (c *config) embed(local fs.FS) error {
	var problems []error
	merged := c.Ignition.Config.Merge
	for i := range merged {
		err := merged[i].embed(local)
		if err == nil && merged[i].Source == "" {
			err = errors.New("set inline or local")
		} else if err == nil && slices.ContainsFunc(merged[:i], func(r resource) bool { return r.Source == merged[i].Source }) {
			err = errors.New("an earlier entry has the same contents; delete one of them")
		}
		problems = append(problems, within(fmt.Sprintf("ignition.config.merge[%d]", i), err))
	}
	for i := range c.Storage.Files {
		problems = append(problems, within(fmt.Sprintf("storage.files[%d].contents", i), c.Storage.Files[i].Contents.embed(local)))
	}
	for i, t := range c.Storage.Trees {
		problems = append(problems, within(fmt.Sprintf("storage.trees[%d]", i), c.Storage.addTree(local, t)))
	}
	return errors.Join(problems...)
}

func within(place string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", place, err)
}

func (r *resource) embed(local fs.FS) error {
	switch {
	case r.Inline != nil && r.Local != nil:
		return errors.New("inline and local are both set; delete one of them")
	case r.Inline != nil:
		return r.setData([]byte(*r.Inline))
	case r.Local == nil:
		return nil
	}
	name, info, err := find(local, *r.Local)
	if err != nil {
		return err
	} else if !info.Mode().IsRegular() {
		return fmt.Errorf("local %s is not a regular file; list a directory in storage.trees", name)
	}
	data, err := fs.ReadFile(local, name)
	if err != nil {
		return err
	}
	return r.setData(data)
}

// setData writes a data URL, compressed if that is shorter.
func (r *resource) setData(data []byte) error {
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	_, err := writer.Write(data)
	if err := errors.Join(err, writer.Close()); err != nil {
		return err
	}
	if compressed.Len() < len(data) {
		r.Compression, data = "gzip", compressed.Bytes()
	}
	r.Source = "data:;base64," + base64.StdEncoding.EncodeToString(data)
	return nil
}

// find resolves the value of a field named local. As in Butane, a leading slash stands for the directory.
func find(local fs.FS, value string) (string, fs.FileInfo, error) {
	name := path.Clean("./" + value)
	if value == "" || !fs.ValidPath(name) {
		return "", nil, fmt.Errorf("local is %q; use a path inside the asset directory", value)
	}
	info, err := fs.Stat(local, name)
	if failure, ok := errors.AsType[*fs.PathError](err); ok {
		err = fmt.Errorf("local %s: %w; it must be in the asset directory, and links to it must be relative", name, failure.Err)
	}
	return name, info, err
}

// addTree adds files and symbolic links. An entry without contents or target gives the one at its path other attributes.
func (s *storage) addTree(local fs.FS, t tree) error {
	base, info, err := find(local, t.Local)
	if err != nil {
		return err
	} else if !info.IsDir() {
		return fmt.Errorf("local %s is not a directory; list a file in storage.files", base)
	} else if t.Path != "" && !path.IsAbs(t.Path) {
		return fmt.Errorf("path is %q; use an absolute path", t.Path)
	}
	files, err := fs.Sub(local, base)
	if err != nil {
		return err
	}
	return fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		switch destination := path.Join("/", t.Path, name); {
		case !utf8.ValidString(name):
			err = errors.New("the name is not UTF-8; rename it")
		case err != nil, entry.IsDir():
		case entry.Type().IsRegular():
			err = s.addFile(files, name, destination)
		case entry.Type() == fs.ModeSymlink:
			err = s.addLink(files, name, destination)
		default:
			err = errors.New("not a file, directory or symbolic link; remove it from the tree")
		}
		return within(path.Join(base, name), err)
	})
}

func (s *storage) addFile(files fs.FS, name, destination string) error {
	at := slices.IndexFunc(s.Files, func(f file) bool { return f.Path == destination })
	if at < 0 {
		at, s.Files = len(s.Files), append(s.Files, file{node: node{Path: destination}})
	}
	f := &s.Files[at]
	if f.Contents.Source != "" {
		return fmt.Errorf("%s already has contents from storage.files or another tree; delete one of them", destination)
	}
	info, err := fs.Stat(files, name)
	if err != nil {
		return err
	}
	if f.Mode == nil {
		f.Mode = new(0o644)
		if info.Mode()&0o111 != 0 {
			f.Mode = new(0o755)
		}
	}
	f.Contents.Local = &name
	return f.Contents.embed(files)
}

func (s *storage) addLink(files fs.FS, name, destination string) (err error) {
	at := slices.IndexFunc(s.Links, func(l link) bool { return l.Path == destination })
	if at < 0 {
		at, s.Links = len(s.Links), append(s.Links, link{node: node{Path: destination}})
	}
	l := &s.Links[at]
	if l.Target != "" {
		return fmt.Errorf("%s already has a target from storage.links or another tree; delete one of them", destination)
	}
	if l.Target, err = fs.ReadLink(files, name); err == nil && !utf8.ValidString(l.Target) {
		return errors.New("the link's target is not UTF-8; rename it")
	}
	return err
}
