package butane

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	systemd "github.com/coreos/go-systemd/v22/unit"
)

// These checks refuse what Ignition would: at the next boot, when the bootstrap node is gone.

var unitTypes = strings.Fields(".service .socket .device .mount .automount .swap .target .path .timer .snapshot .slice .scope")

const kindDirectory = "directory"

func (s storage) validate() error {
	var problems []error
	var paths []string
	kinds := map[string]string{}
	add := func(kind string, n node, more ...error) {
		if kinds[n.Path] != "" {
			more = append(more, fmt.Errorf("a %s has the same path; delete one of them", kinds[n.Path]))
		}
		kinds[n.Path], paths = kind, append(paths, n.Path)
		for _, err := range append(more, n.validate()) {
			problems = append(problems, within(fmt.Sprintf("%s %q", kind, n.Path), err))
		}
	}
	for _, d := range s.Directories {
		add(kindDirectory, d.node, validateMode(d.Mode))
	}
	for _, f := range s.Files {
		var err error
		if isTrue(f.Overwrite) && f.Contents.Source == "" {
			err = errors.New("overwrite needs contents")
		}
		add("file", f.node, validateMode(f.Mode), err)
	}
	for _, l := range s.Links {
		var err error
		if l.Target == "" {
			err = errors.New("target is missing")
		} else if isTrue(l.Hard) && (kinds[path.Clean(l.Target)] == kindDirectory || !path.IsAbs(l.Target) && kinds[path.Join(l.Path, l.Target)] == kindDirectory) {
			err = errors.New("a hard link cannot point to a directory; delete hard")
		}
		add("link", l.node, err)
	}
	if err := errors.Join(problems...); err != nil {
		return err
	}
	for _, name := range paths {
		for parent := path.Dir(name); parent != "/"; parent = path.Dir(parent) {
			if kind := kinds[parent]; kind != "" && kind != kindDirectory {
				return fmt.Errorf("%s %q is below the %s %q; use a path below a directory", kinds[name], name, kind, parent)
			}
		}
	}
	return nil
}

func isTrue(value *bool) bool { return value != nil && *value }

func (n node) validate() error {
	switch {
	case !path.IsAbs(n.Path) || path.Clean(n.Path) != n.Path:
		return errors.New("path must be absolute, without . or .. and without doubled or trailing slashes")
	case n.User.ID != nil && n.User.Name != "":
		return errors.New("user has both id and name; delete one of them")
	case n.Group.ID != nil && n.Group.Name != "":
		return errors.New("group has both id and name; delete one of them")
	}
	return nil
}

func validateMode(mode *int) error {
	if mode != nil && (*mode < 0 || *mode > 0o777) {
		return fmt.Errorf("mode is %#o in octal; write it with a leading zero, as in 0644, and without setuid, setgid or sticky bits", *mode)
	}
	return nil
}

func validateUnits(units []unit) (problems error) {
	seen := map[string]bool{}
	check := func(place string, f unitFile, suffixes ...string) {
		var err error
		switch {
		case !slices.Contains(suffixes, path.Ext(f.Name)) || strings.Contains(f.Name, "/"):
			err = fmt.Errorf("name must have no slash, and end in %s", strings.Join(suffixes, " or "))
		case seen[place]:
			err = errors.New("it is listed twice; delete one of them")
		case f.Contents != nil:
			_, err = systemd.DeserializeOptions(strings.NewReader(*f.Contents))
			err = within("contents is not a systemd unit", err)
		}
		seen[place], problems = true, errors.Join(problems, within(place, err))
	}
	for _, u := range units {
		check(fmt.Sprintf("unit %q", u.Name), u.unitFile, unitTypes...)
		for _, dropin := range u.Dropins {
			check(fmt.Sprintf("drop-in %q of unit %q", dropin.Name, u.Name), dropin, ".conf")
		}
	}
	return problems
}
