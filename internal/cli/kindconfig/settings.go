package kindconfig

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// separator joins the elements of a path. Keys can contain dots.
const separator = "\x00"

// settings holds the values of documents by their paths, which start with the document's kind.
// A list is one value, but each flag of kubeadm has its own path.
type settings map[string]json.RawMessage

type flag struct {
	Name  string          `json:"name"`
	Value json.RawMessage `json:"value"`
}

func pathOf(elements ...string) string { return strings.Join(elements, separator) }

func lastOf(path string) string { return path[strings.LastIndex(path, separator)+1:] }

func display(path string) string {
	return strings.ReplaceAll(strings.Replace(path, separator, " ", 1), separator, ".")
}

func within(path, parent string) bool { return strings.HasPrefix(path+separator, parent+separator) }

func holdsFlags(path string) bool {
	return lastOf(path) == "extraArgs" || lastOf(path) == "kubeletExtraArgs"
}

// merge applies a merge patch as kind does, which also merges flags by name, and certSANs.
func (s settings) merge(path string, value json.RawMessage) error {
	var fields map[string]json.RawMessage
	var items []json.RawMessage
	switch {
	case holdsFlags(path):
		return s.mergeFlags(path, value)
	case string(value) == "null":
		s.remove(path)
		if within(path, kubeletKind) { // where null also removes a default of the pool
			s.set(path, value)
		}
	case json.Unmarshal(value, &fields) == nil:
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if err := s.merge(pathOf(path, name), fields[name]); err != nil {
				return err
			}
		}
	case lastOf(path) == "certSANs" && json.Unmarshal(value, &items) == nil:
		names := s.list(path)
		for _, item := range items {
			if !slices.Contains(names, text(item)) {
				names = append(names, text(item))
			}
		}
		s.setList(path, names)
	default:
		s.set(path, value)
	}
	return nil
}

func (s settings) mergeFlags(path string, value json.RawMessage) error {
	var flags []flag
	var byName map[string]json.RawMessage
	if json.Unmarshal(value, &byName) != nil && json.Unmarshal(value, &flags) != nil {
		return fmt.Errorf("%s is neither a map nor a list of name and value", display(path))
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		flags = append(flags, flag{name, byName[name]})
	}
	for _, f := range flags {
		switch at := pathOf(path, strings.TrimLeft(f.Name, "-")); {
		case f.Value == nil || string(f.Value) == "null":
			s.remove(at)
		case f.Value[0] == '{' || f.Value[0] == '[':
			return fmt.Errorf("%s is not a string", display(at))
		default:
			s.setText(at, text(f.Value))
		}
	}
	return nil
}

func (s settings) set(path string, value json.RawMessage) {
	maps.DeleteFunc(s, func(other string, _ json.RawMessage) bool { return within(other, path) || within(path, other) })
	s[path] = value
}

func (s settings) setText(path, value string) { s.set(path, encode(value)) }

// setList leaves out an empty list.
func (s settings) setList(path string, items []string) {
	if s.remove(path); len(items) > 0 {
		s.set(path, encode(items))
	}
}

func (s settings) remove(path string) {
	maps.DeleteFunc(s, func(other string, _ json.RawMessage) bool { return within(other, path) })
}

// cut removes and returns a value.
func (s settings) cut(elements ...string) json.RawMessage {
	value := s[pathOf(elements...)]
	delete(s, pathOf(elements...))
	return value
}

func (s settings) list(path string) (items []string) {
	_ = json.Unmarshal(s[path], &items) // any other value has no items
	return items
}

func (s settings) paths() []string { return slices.Sorted(maps.Keys(s)) }

// document returns the object at a path, with its flags as lists or as maps.
func (s settings) document(path string, flagLists bool) json.RawMessage {
	if value, isLeaf := s[path]; isLeaf {
		return value
	}
	fields := map[string]json.RawMessage{}
	for other := range s {
		rest, below := strings.CutPrefix(other, path+separator)
		if name, _, _ := strings.Cut(rest, separator); below && fields[name] == nil {
			fields[name] = s.document(pathOf(path, name), flagLists)
		}
	}
	if !flagLists || !holdsFlags(path) {
		return encode(fields)
	}
	flags := []flag{}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		flags = append(flags, flag{name, fields[name]})
	}
	return encode(flags)
}

// has reports whether a path has the wanted value. A list, also one of commas, may have further items.
func (s settings) has(path string, wanted json.RawMessage) bool {
	var wantedItems, items []json.RawMessage
	switch value, name := s[path], lastOf(path); {
	case string(wanted) == "null":
		return !slices.ContainsFunc(s.paths(), func(other string) bool { return within(other, path) })
	case name == "feature-gates" || name == "runtime-config":
		pairs := strings.Split(text(value), ",")
		lacks := func(pair string) bool { return pair != "" && !slices.Contains(pairs, pair) }
		return !slices.ContainsFunc(strings.Split(text(wanted), ","), lacks)
	case json.Unmarshal(wanted, &wantedItems) == nil && len(wantedItems) > 0:
		lacks := func(item json.RawMessage) bool {
			return !slices.ContainsFunc(items, func(other json.RawMessage) bool { return same(item, other) })
		}
		return json.Unmarshal(value, &items) == nil && !slices.ContainsFunc(wantedItems, lacks)
	case value == nil:
		return string(wanted) == "[]"
	default:
		return same(wanted, value)
	}
}

// same ignores quotes, which a pool adds to numbers and booleans, and the spelling of durations.
func same(a, b json.RawMessage) bool {
	first, firstErr := time.ParseDuration(text(a))
	second, secondErr := time.ParseDuration(text(b))
	if firstErr == nil && secondErr == nil {
		return first == second
	}
	return strings.ReplaceAll(string(a), `"`, "") == strings.ReplaceAll(string(b), `"`, "")
}

// text returns a string's content, and any other value as JSON.
func text(value json.RawMessage) (content string) {
	if json.Unmarshal(value, &content) != nil {
		return string(value)
	}
	return content
}

func encode[T string | []string | []flag | map[string]json.RawMessage](value T) json.RawMessage {
	encoded, _ := json.Marshal(value) // these types hold only strings and decoded JSON
	return encoded
}
