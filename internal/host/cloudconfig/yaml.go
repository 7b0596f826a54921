package cloudconfig

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"opdev.io/guestcluster/internal/base/yamllimit"
)

const maxNamedKeys = 8

var (
	errorLine = regexp.MustCompile(`^yaml: (line \d+):`)
	// Any other key may be misplaced secret content.
	printableKey = regexp.MustCompile(`^[a-z][a-zA-Z_-]{0,31}$`)
)

// parseYAML returns the root of each document. It drops the library's message, which can quote the input.
func parseYAML(text string) ([]*yaml.Node, error) {
	err := yamllimit.Check([]byte(text))
	if err != nil {
		return nil, err
	}
	var roots []*yaml.Node
	stream := yaml.NewDecoder(strings.NewReader(text))
	for {
		var document yaml.Node
		err := stream.Decode(&document)
		if errors.Is(err, io.EOF) {
			return roots, nil
		}
		if err != nil {
			if match := errorLine.FindStringSubmatch(err.Error()); match != nil {
				return nil, errors.New("invalid YAML near " + match[1])
			}
			return nil, errors.New("invalid YAML")
		}
		roots = append(roots, slices.DeleteFunc(document.Content, isNull)...)
	}
}

func isNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

func expected(n *yaml.Node, what string) error {
	if n.Kind == yaml.AliasNode {
		what += ", not a YAML alias"
	}
	return fmt.Errorf("line %d: expected %s", n.Line, what)
}

// decoder validates a node and stores its value.
type decoder func(*yaml.Node) error

// fields are the supported keys of a mapping.
type fields map[string]decoder

// kubeadmConfigFields maps a cloud-config module to the KubeadmConfig fields from which it is generated.
// Errors name these fields too, because users write them and not the cloud-config.
var kubeadmConfigFields = map[string]string{
	"bootcmd":     " (the KubeadmConfig's bootCommands)",
	"disk_setup":  " (the KubeadmConfig's diskSetup.partitions)",
	"fs_setup":    " (the KubeadmConfig's diskSetup.filesystems)",
	"runcmd":      " (the KubeadmConfig's preKubeadmCommands and postKubeadmCommands)",
	"write_files": " (the KubeadmConfig's files)",
}

// decode leaves the default of a key whose value is null. Errors call a key a noun.
func (f fields) decode(n *yaml.Node, noun string) error {
	if n.Kind != yaml.MappingNode {
		return expected(n, "a mapping")
	}
	var unsupported []string
	seen := map[string]bool{}
	for pair := range slices.Chunk(n.Content, 2) {
		key, value := pair[0].Value, pair[1]
		switch {
		case !printableKey.MatchString(key):
			unsupported = append(unsupported, fmt.Sprintf("on line %d", pair[0].Line))
		case f[key] == nil:
			unsupported = append(unsupported, key+kubeadmConfigFields[key])
		case seen[key]:
			return fmt.Errorf("%s %s appears twice; keep one", noun, key)
		case !isNull(value):
			if err := f[key](value); err != nil {
				return fmt.Errorf("%s%s: %w", key, kubeadmConfigFields[key], err)
			}
		}
		seen[key] = true
	}
	if len(unsupported) > 0 {
		return fmt.Errorf("unsupported %s %s; use only %s", noun,
			strings.Join(unsupported[:min(len(unsupported), maxNamedKeys)], ", "), strings.Join(slices.Sorted(maps.Keys(f)), ", "))
	}
	return nil
}

func list(item decoder) decoder {
	return func(n *yaml.Node) error {
		if n.Kind != yaml.SequenceNode && (len(n.Content) > 0 || n.Value != "") {
			return expected(n, "a list")
		}
		for i, child := range n.Content {
			if isNull(child) {
				continue
			}
			if err := item(child); err != nil {
				return fmt.Errorf("item %d: %w", i+1, err)
			}
		}
		return nil
	}
}

func stringOrList(into *[]string, kind func(*string) decoder) decoder {
	add := func(n *yaml.Node) error {
		*into = append(*into, "")
		return kind(&(*into)[len(*into)-1])(n)
	}
	return func(n *yaml.Node) error {
		if n.Kind == yaml.SequenceNode {
			return list(add)(n)
		}
		return add(n)
	}
}

// binary accepts any bytes. An unquoted value that starts with ! is a YAML tag, and is refused.
func binary(into *string) decoder {
	return func(n *yaml.Node) error {
		knownTag := n.Style&yaml.TaggedStyle == 0 || n.Tag == "!!binary" || n.Tag == "!!str"
		if n.Kind != yaml.ScalarNode || !knownTag || n.Decode(into) != nil {
			return expected(n, "a string")
		}
		return nil
	}
}

func matching(pattern, what string) func(*string) decoder {
	valid := regexp.MustCompile(pattern)
	return func(into *string) decoder {
		return func(n *yaml.Node) error {
			if binary(into)(n) != nil || !valid.MatchString(*into) {
				return expected(n, what)
			}
			return nil
		}
	}
}

var (
	text         = matching(`^[^\x00]*$`, "a string without NUL bytes")
	singleLine   = matching(`^[^\x00\n]*$`, "a string of one line")
	passwdField  = matching(`^[^\x00\n:]*$`, "a string of one line without a colon")
	absolutePath = matching(`^/[^\x00\n:]+$`, "an absolute path")
	accountName  = matching(`^`+namePattern+`$`, "a user or group name")
	accountNames = matching(`^ *(`+namePattern+` *(, *|$))*$`, "group names, separated by commas")
	ownerNames   = matching(`^(`+namePattern+`)? *(: *(`+namePattern+`)?)?$`, "user or user:group")
)

const namePattern = `\w[\w.@-]{0,31}`

func boolean(into *bool) decoder {
	return func(n *yaml.Node) error {
		if n.Kind != yaml.ScalarNode || n.Decode(into) != nil {
			return expected(n, "true or false")
		}
		return nil
	}
}
