// Package yamllimit refuses YAML that would take far more memory or time to decode than its size suggests.
// Errors quote nothing from the text, which can be secret.
package yamllimit

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	yamlv2 "go.yaml.in/yaml/v2"
	"go.yaml.in/yaml/v3"
	kubeyaml "sigs.k8s.io/yaml"
)

const (
	// A value takes hundreds of bytes while it is parsed, however short it is. Each separator can start two values,
	// so their number bounds the memory before anything is parsed.
	separators    = ",:?-[{#"
	maxSeparators = 250_000
	// The libraries limit only the number of values that aliases add, not their size. The factor bounds the sum
	// over many small texts. Each added value counts as its length plus valueBytes.
	maxAliasBytes, maxAliasFactor, valueBytes = 1 << 20, 100, 8
	// Version 3 of the library compares all pairs of a map's keys, and builds an error for each equal pair.
	// The errors quote the key, so a repetition counts once more for each longKey bytes.
	maxKeys, maxRepeats, longKey = 5000, 200, 256
	// An encoder indents each line by its depth.
	maxDepth = 200
)

// tagDirective also matches in UTF-16. It defines a prefix that the parser copies into each value with that tag.
var tagDirective = regexp.MustCompile(`%\x00?T\x00?A\x00?G[\x00 \t]+!`)

// ErrExceeded marks the errors of Check for a text that is beyond a limit.
var ErrExceeded = errors.New("the YAML exceeds a limit")

// Check measures all documents of a text together. It leaves a syntax error to the caller's decoder,
// unless that decoder would accept the text and expand aliases that were not measured.
func Check(text []byte) error {
	count := 0
	for separator := range strings.SplitSeq(separators, "") {
		count += bytes.Count(text, []byte(separator))
	}
	if count > maxSeparators {
		return fmt.Errorf("%w: it has more than %d of the characters %s", ErrExceeded, maxSeparators, separators)
	}
	if tagDirective.Match(text) {
		return fmt.Errorf("%w: the directive %%TAG is not supported", ErrExceeded)
	}
	m := meter{aliasLimit: min(maxAliasBytes, maxAliasFactor*len(text))}
	for stream, first := yaml.NewDecoder(bytes.NewReader(text)), true; ; first = false {
		var document yaml.Node
		err := stream.Decode(&document)
		if err != nil && first && !errors.Is(err, io.EOF) && hidesAliases(text) {
			return errors.New("the YAML has a syntax error")
		}
		if err != nil {
			return nil
		}
		err = m.measure(&document)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrExceeded, err)
		}
	}
}

// hidesAliases reports whether Kubernetes' decoder could expand aliases in a text that version 3 cannot parse.
// That decoder uses version 2, which reads only the first document, and not as far beyond its end.
func hidesAliases(text []byte) bool {
	if !bytes.Contains(text, []byte("&")) || !bytes.Contains(text, []byte("*")) {
		return false
	}
	_, parsed := errors.AsType[*yamlv2.TypeError](yamlv2.Unmarshal(text, new(int))) // An integer takes no map or list.
	return parsed
}

type meter struct{ aliasLimit, aliasBytes, repeats int }

// measure visits each value as often as a decoder would. The limits also end a cycle of aliases.
func (m *meter) measure(document *yaml.Node) error {
	type visit struct {
		*yaml.Node
		aliased bool
		depth   int
	}
	for pending := []visit{{Node: document}}; len(pending) > 0; {
		n := pending[len(pending)-1]
		pending = pending[:len(pending)-1]
		if n.Alias != nil {
			n = visit{n.Alias, true, n.depth}
			m.aliasBytes += len(n.Value)
		}
		for _, child := range n.Content {
			pending = append(pending, visit{child, n.aliased, n.depth + 1})
			if n.aliased {
				m.aliasBytes += len(child.Value) + valueBytes
			}
		}
		m.repeats += repeatedKeys(n.Node)
		switch {
		case m.aliasBytes > m.aliasLimit:
			return fmt.Errorf("its aliases expand to more than %d bytes", m.aliasLimit)
		case n.depth > maxDepth:
			return fmt.Errorf("the value on line %d is nested more than %d levels deep", n.Line, maxDepth)
		case m.repeats > maxRepeats:
			return fmt.Errorf("it repeats keys more than %d times, as in the map on line %d", maxRepeats, n.Line)
		case n.Kind == yaml.MappingNode && len(n.Content) > 2*maxKeys:
			return fmt.Errorf("the map on line %d has more than %d keys", n.Line, maxKeys)
		}
	}
	return nil
}

func repeatedKeys(n *yaml.Node) (repeats int) {
	seen := map[string]bool{}
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		key := n.Content[i].Value
		if seen[key] {
			repeats += 1 + len(key)/longKey
		}
		seen[key] = true
	}
	return repeats
}

// Unmarshal checks a text, and decodes its first document as Kubernetes does.
func Unmarshal[T any](text []byte, into *T) error {
	err := Check(text)
	if err != nil {
		return err
	}
	return kubeyaml.Unmarshal(text, into)
}
