package kubeadm

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

var listIndex = regexp.MustCompile(`(\[\d+\])+$`)

// writtenNumbers keeps what the conversion to JSON loses: the version 1.30 becomes 1.3, and the mode 0640 becomes 416.
type writtenNumbers map[keyedNumber][]string

// keyedNumber is a number and the nearest key above it.
type keyedNumber struct {
	key   string
	value float64
}

func readNumbers(text string) writtenNumbers {
	numbers := writtenNumbers{}
	for stream := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document yaml.Node
		if stream.Decode(&document) != nil { // the end, or a stream of JSON objects, whose numbers are not converted
			return numbers
		}
		numbers.add("", &document)
	}
}

func (w writtenNumbers) add(key string, n *yaml.Node) {
	number := keyedNumber{key: key}
	if tag := n.ShortTag(); (tag == "!!int" || tag == "!!float") && n.Decode(&number.value) == nil {
		w[number] = append(w[number], cmp.Or(n.Alias, n).Value)
	}
	for i, child := range n.Content {
		if n.Kind != yaml.MappingNode {
			w.add(key, child)
		} else if i%2 == 1 {
			w.add(n.Content[i-1].Value, child)
		}
	}
}

// spellings returns the ways in which a JSON value is written under the last key of a path.
func (w writtenNumbers) spellings(path, value string) (found []string) {
	number, err := strconv.ParseFloat(value, 64)
	if err != nil {
		return nil
	}
	// A key can contain dots.
	for key, more := listIndex.ReplaceAllString(path, ""), true; more && found == nil; _, key, more = strings.Cut(key, ".") {
		found = w[keyedNumber{key, number}]
	}
	return slices.Compact(slices.Sorted(slices.Values(found)))
}
