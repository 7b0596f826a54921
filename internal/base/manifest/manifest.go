// Package manifest reads Kubernetes objects from YAML and JSON files as users
// save them: with several documents, Lists, a byte order mark or CRLF.
package manifest

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/validate/content"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/yamllimit"
)

var (
	apiVersion   = regexp.MustCompile(`^([a-z0-9][-.a-z0-9]*/)?[a-z][-a-z0-9]*$`)
	kindLine     = regexp.MustCompile(`(?m)^kind:`)
	metadataLine = regexp.MustCompile(`(?m)^metadata:`)
)

// These limit how deeply Lists nest, and the length of a List's apiVersion and kind. Both multiply the memory:
// each level of nesting copies the items, and an item without a type gets a copy of the List's.
const maxListDepth, maxListType = 4, 400

// CheckGrowth returns an error if YAML aliases have made the JSON of several documents far larger than their text.
// Each document alone may pass yamllimit.Check. The factor 6 allows for JSON escapes, such as \u003c for "<".
func CheckGrowth(textBytes, jsonBytes int) error {
	const maxAdded = 8 << 20
	if jsonBytes > 6*textBytes+maxAdded {
		return fmt.Errorf("%w: all documents together grow by more than %d bytes", yamllimit.ErrExceeded, maxAdded)
	}
	return nil
}

// Object is one Kubernetes object.
type Object struct {
	metav1.TypeMeta
	Namespace, Name string
	// File is the name of the file that holds the object.
	File string
	JSON []byte
}

// Key is equal for two definitions of the same object, also across API versions.
func (o Object) Key() string {
	return o.GroupVersionKind().GroupKind().String() + "/" + cmp.Or(o.Namespace, metav1.NamespaceDefault) + "/" + o.Name
}

// Parse returns the objects of all files, in the order of the files' names.
func Parse(files map[string]string) ([]Object, error) {
	var objects []Object
	for _, file := range slices.Sorted(maps.Keys(files)) {
		documents, err := Documents(files[file])
		if err != nil {
			return nil, fmt.Errorf("manifest %s: %w", file, err)
		}
		for n, document := range documents {
			if objects, err = appendObjects(objects, file, document, 0); err != nil {
				return nil, fmt.Errorf("manifest %s: document %d: %w", file, n+1, err)
			}
		}
	}
	return objects, nil
}

func appendObjects(objects []Object, file string, document []byte, depth int) ([]Object, error) {
	var o struct {
		metav1.TypeMeta
		Metadata metav1.ObjectMeta `json:"metadata"`
		Items    json.RawMessage   `json:"items"`
	}
	if err := json.Unmarshal(document, &o); err != nil {
		return nil, Explain(err)
	}
	name, namespace := o.Metadata.Name, o.Metadata.Namespace
	switch {
	case o.Kind == "":
		return nil, errors.New("kind is missing")
	case strings.HasSuffix(o.Kind, "List") && o.Items != nil:
		return appendItems(objects, file, o.TypeMeta, o.Items, depth+1)
	case !apiVersion.MatchString(o.APIVersion):
		return nil, fmt.Errorf("%s has apiVersion %q; use a value such as v1 or apps/v1", o.Kind, o.APIVersion)
	case name == "" && o.Metadata.GenerateName != "":
		return nil, fmt.Errorf("%s has metadata.generateName, which cannot be applied; set metadata.name", o.Kind)
	case name == "":
		return nil, fmt.Errorf("%s has no metadata.name", o.Kind)
	case len(content.IsPathSegmentName(name))+len(content.IsPathSegmentName(namespace)) > 0:
		return nil, fmt.Errorf("%s %q has an invalid name or namespace", o.Kind, name)
	}
	return append(objects, Object{TypeMeta: o.TypeMeta, Namespace: namespace, Name: name, File: file, JSON: document}), nil
}

func appendItems(objects []Object, file string, listType metav1.TypeMeta, list []byte, depth int) (_ []Object, err error) {
	switch {
	case depth > maxListDepth:
		return nil, fmt.Errorf("%w: more than %d Lists are nested; write one List", yamllimit.ErrExceeded, maxListDepth)
	case len(listType.APIVersion+listType.Kind) > maxListType:
		return nil, fmt.Errorf("%w: the List's apiVersion and kind have more than %d bytes", yamllimit.ErrExceeded, maxListType)
	}
	var items []json.RawMessage
	if json.Unmarshal(list, &items) != nil {
		return nil, errors.New("items is not a list")
	}
	for n, item := range items {
		if item, err = withType(item, listType); err == nil {
			objects, err = appendObjects(objects, file, item, depth)
		}
		if err != nil {
			return nil, fmt.Errorf("item %d: %w", n+1, err)
		}
	}
	return objects, nil
}

// withType completes an item of a list such as a PodList, where the API server omits apiVersion and kind.
func withType(item []byte, list metav1.TypeMeta) ([]byte, error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(item, &fields) != nil || fields == nil {
		return nil, ErrNotObject
	}
	if fields["kind"] != nil || fields["apiVersion"] != nil || list.Kind == "List" {
		return item, nil
	}
	fields["apiVersion"], _ = json.Marshal(list.APIVersion) // a string always encodes
	fields["kind"], _ = json.Marshal(strings.TrimSuffix(list.Kind, "List"))
	return json.Marshal(fields)
}

// Documents returns each document that is not empty as a JSON object.
func Documents(text string) ([][]byte, error) {
	// Concatenated files have a byte order mark at the start of each.
	text = strings.ReplaceAll(strings.TrimPrefix(text, "\ufeff"), "\n\ufeff", "\n")
	if !strings.HasSuffix(text, "\n") {
		text += "\n" // the reader drops an unterminated line that fills its buffer exactly
	}
	reader := utilyaml.NewYAMLReader(bufio.NewReader(strings.NewReader(text)))
	var documents [][]byte
	for size := 0; ; {
		section, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return documents, nil
		}
		earlier := len(documents)
		if err == nil {
			documents, err = appendDocuments(documents, section)
		}
		if err != nil {
			return nil, fmt.Errorf("document %d: %w", len(documents)+1, err)
		}
		for _, document := range documents[earlier:] {
			size += len(document)
		}
		err = CheckGrowth(len(text), size)
		if err != nil {
			return nil, err
		}
	}
}

// appendDocuments reads the text between two separators: one YAML document, or a stream of JSON objects.
func appendDocuments(documents [][]byte, section []byte) ([][]byte, error) {
	var object json.RawMessage
	section = bytes.TrimPrefix(section, []byte("---\n"))
	for decoder, all := json.NewDecoder(bytes.NewReader(section)), section; decoder.Decode(&object) == nil && object[0] == '{'; {
		documents, section = append(documents, bytes.Clone(object)), all[decoder.InputOffset():]
	}
	// kubectl would drop the first of two objects without a word. Charts sometimes repeat the kind of a single one.
	if len(kindLine.FindAll(section, 2)) > 1 && len(metadataLine.FindAll(section, 2)) != 1 {
		return documents, errors.New("kind appears twice; separate documents with a line ---")
	}
	err := yamllimit.Check(section)
	if err != nil {
		return documents, err
	}
	document, err := yaml.YAMLToJSON(section)
	switch {
	case err != nil:
		return documents, explainYAML(err)
	case string(document) == "null":
		return documents, nil
	case document[0] != '{':
		return documents, ErrNotObject
	}
	return append(documents, document), nil
}
