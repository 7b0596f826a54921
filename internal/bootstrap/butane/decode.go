package butane

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/internal/base/yamllimit"
)

const versionAdvice = "use variant fcos with a version from 1.1.0 to 1.4.0"

func decode(text []byte) (c config, err error) {
	text = savedtext.Normalize(text)
	err = yamllimit.Check(text)
	if err != nil {
		return c, err
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	var root *yaml.Node
	for {
		var document yaml.Node
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return c, err
		}
		if next := document.Content[0]; isNull(next) {
			continue
		} else if root != nil {
			return c, fmt.Errorf("line %d: a second document is not supported; join the two", next.Line)
		}
		root = document.Content[0]
	}
	if root == nil {
		return c, errors.New("the file is empty; " + versionAdvice)
	}
	// The library's type errors name Go types, so checkShape replaces them.
	err = root.Decode(&c)
	if _, mistyped := errors.AsType[*yaml.TypeError](err); err != nil && !mistyped {
		if strings.Contains(err.Error(), "invalid map key") || strings.Contains(err.Error(), "unhashable") {
			err = errors.New("a key is a list or a map; write a name")
		}
		return c, err
	}
	var unsupported error
	if c.Ignition.Version = ignitionVersions[c.Version]; c.Variant != "fcos" || c.Ignition.Version == "" {
		unsupported = fmt.Errorf("variant %q with version %q is not supported; %s", c.Variant, c.Version, versionAdvice)
		if err == nil {
			return c, unsupported
		}
	}
	return c, cmp.Or(checkShape(root, reflect.TypeFor[config](), ""), unsupported, err)
}

func isNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

// hasNullKey finds an entry that the library would drop.
func hasNullKey(n *yaml.Node) bool {
	for pair := range slices.Chunk(n.Content, 2) {
		if isNull(pair[0]) {
			return true
		}
	}
	return false
}

// keyLines returns the line of each key of a map, apart from merged ones, and refuses a repeated key.
func keyLines(n *yaml.Node, field string) (map[string]int, error) {
	lines := map[string]int{}
	for pair := range slices.Chunk(n.Content, 2) {
		key := pair[0]
		if n.Kind != yaml.MappingNode || key.Kind != yaml.ScalarNode {
			continue
		}
		if first, repeated := lines[key.Value]; repeated {
			return nil, fmt.Errorf("line %d: %s is already set on line %d; join the two", key.Line, strings.TrimPrefix(field+"."+key.Value, "."), first)
		}
		lines[key.Value] = key.Line
	}
	return lines, nil
}

// checkShape names each field that want lacks, and each value of another form.
func checkShape(n *yaml.Node, want reflect.Type, field string) (problems error) {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if isNull(n) {
		return nil
	}
	wrong := func(form string) error {
		return fmt.Errorf("line %d: %s must be %s", n.Line, cmp.Or(field, "the document"), form)
	}
	switch want.Kind() {
	case reflect.Pointer:
		return checkShape(n, want.Elem(), field)
	case reflect.Struct:
		lines, err := keyLines(n, field)
		if err != nil {
			return err
		}
		var values map[string]yaml.Node
		if n.Decode(&values) != nil || hasNullKey(n) {
			return wrong("a map of names")
		}
		known := fieldsOf(want)
		for _, key := range slices.Sorted(maps.Keys(values)) {
			value, name := values[key], strings.TrimPrefix(field+"."+key, ".")
			if known[key] == nil {
				problems = errors.Join(problems, fmt.Errorf("line %d: %s is not supported; the supported fields there are %s",
					cmp.Or(lines[key], value.Line), name, strings.Join(slices.Sorted(maps.Keys(known)), ", ")))
				continue
			}
			problems = errors.Join(problems, checkShape(&value, known[key], name))
		}
	case reflect.Slice:
		if n.Kind != yaml.SequenceNode {
			return wrong("a list")
		}
		for i, item := range n.Content {
			problems = errors.Join(problems, checkShape(item, want.Elem(), fmt.Sprintf("%s[%d]", field, i)))
		}
	case reflect.Int:
		if n.ShortTag() != "!!int" || n.Decode(new(int)) != nil {
			return wrong("a whole number, without quotes")
		}
	case reflect.Bool:
		if n.Decode(new(bool)) != nil {
			return wrong("true or false, without quotes")
		}
	case reflect.String:
		// JSON cannot hold the bytes of !!binary, except in a data URL.
		var text string
		if n.Decode(&text) != nil || !utf8.ValidString(text) && !strings.HasSuffix(field, ".inline") {
			return wrong("text")
		}
	}
	return problems
}

func fieldsOf(structure reflect.Type) map[string]reflect.Type {
	fields := map[string]reflect.Type{}
	for _, field := range reflect.VisibleFields(structure) {
		if name := field.Tag.Get("yaml"); name != "-" && !field.Anonymous {
			fields[name] = field.Type
		}
	}
	return fields
}
