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
	// The parser allocates hundreds of bytes for each value, however short. Each of these characters starts at most
	// two values, so counting them bounds the memory before anything is parsed.
	separators    = ",:?-[{#"
	maxSeparators = 250_000
	// The YAML libraries limit how many values aliases add, but not their size. Aliases may add maxAliasBytes, and at
	// most maxAliasFactor times the text's length, so that many small texts cannot add up to a large one.
	// Each added value counts as its length plus valueBytes.
	maxAliasBytes, maxAliasFactor, valueBytes = 1 << 20, 100, 8
	// yaml/v3 compares all pairs of a map's keys, and builds an error for each equal pair.
	// These errors quote the key, so a repeated key counts as one more repetition for each longKey bytes of its length.
	maxKeys, maxRepeats, longKey = 5000, 200, 256
	// Deep nesting makes a text far larger when it is encoded again, because each line is indented by its depth.
	maxDepth = 200
)

// tagDirective matches the directive %TAG, in UTF-8 and UTF-16. The directive defines a prefix of any length,
// which the parser copies into each value that uses the tag.
var tagDirective = regexp.MustCompile(`%\x00?T\x00?A\x00?G[\x00 \t]+!`)

// ErrExceeded marks the errors of Check for a text that is beyond a limit.
var ErrExceeded = errors.New("the YAML exceeds a limit")

// Check returns an error if the documents of a text together exceed a limit. It ignores a syntax error, which the
// caller's decoder will report, unless that decoder would accept the text and expand aliases that Check cannot measure.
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

// hidesAliases reports whether Kubernetes' decoder could expand aliases in a text that yaml/v3 cannot parse. Kubernetes
// uses yaml/v2, which stops sooner after the first document, and so can miss a syntax error that follows it.
func hidesAliases(text []byte) bool {
	if !bytes.Contains(text, []byte("&")) || !bytes.Contains(text, []byte("*")) {
		return false
	}
	_, parsed := errors.AsType[*yamlv2.TypeError](yamlv2.Unmarshal(text, new(int))) // Decoding into an int expands nothing.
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
