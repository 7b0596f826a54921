package manifest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// ErrNotObject marks a document that is a list or a single value.
var ErrNotObject = errors.New("not a YAML or JSON object")

var (
	mismatch = regexp.MustCompile(`(?:json: )?cannot unmarshal (\w+).*? into Go (?:struct field (\S*)|value) of type (.*)`)
	// patchMismatch is the same mistake in a strategic merge patch, for which the API server names no field.
	patchMismatch = regexp.MustCompile(`(?:unrecognized type: (\w+)|cannot restore (\w+) from.*|cannot convert \w+ to (\S+))$`)
	// preamble precedes the cause in the API server's decoding errors. That of a patch repeats the whole object.
	preamble = regexp.MustCompile(`\w+ in version "\w+" cannot be handled as a \w+: |strict decoding error: |` +
		`(?:\S* ?"" is invalid: )?patch: Invalid value: "(?:[^"\\]|\\.)*": `)
	listIndex   = regexp.MustCompile(`^\d+$`)
	kubeadmKind = regexp.MustCompile(`error unmarshaling configuration schema\.GroupVersionKind\{[^}]*Kind:\\?"(\w+)\\?"\}`)
	// goValue starts a value that an API server prints in Go's syntax, as those before 1.34 do.
	goValue = regexp.MustCompile(`value(: )(?:[&(]|\[\][\w*]|map\[|\w+\.[A-Z])`)
)

// Plain rewrites an error message of the API server or of kubeadm as one line without Go's types.
func Plain(message string) string {
	// A webhook can give its cause on further lines. Those of the API server are a diff of Go values.
	if strings.Contains(message, " denied the request") {
		message = strings.Join(strings.Fields(message), " ")
	}
	message, _, _ = strings.Cut(message, "\n")
	message = kubeadmKind.ReplaceAllString(preamble.ReplaceAllString(message, ""), "$1")
	if m := mismatch.FindStringSubmatch(message); m != nil {
		message = strings.TrimSuffix(message, m[0]) + describeMismatch(m[2], m[1], m[3])
	} else if m := patchMismatch.FindStringSubmatch(message); m != nil {
		message = strings.TrimSuffix(message, m[0]) + describeMismatch("", "value of the wrong type", m[1]+m[2]+m[3])
	}
	for at := goValue.FindStringSubmatchIndex(message); at != nil; at = goValue.FindStringSubmatchIndex(message) {
		message = message[:at[2]] + afterValue(message[at[3]:])
	}
	return message
}

// afterValue returns what follows the Go value at the start of text.
func afterValue(text string) string {
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case depth == 0 && strings.IndexByte(":,]", c) >= 0:
			return text[i:]
		case strings.IndexByte("{[(", c) >= 0:
			depth++
		case strings.IndexByte("}])", c) >= 0:
			depth--
		}
	}
	return ""
}

// pointerEscapes undoes the escaping of a JSON Pointer, which Go 1.27 leaves in the path of a field.
var pointerEscapes = strings.NewReplacer("~1", "/", "~0", "~")

// Explain rewrites an error of a JSON decoder, so that it names the field and the form to write.
func Explain(err error) error {
	wrong, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return err
	}
	wanted := wrong.Type.Kind().String()
	if wrong.Type.String() == "[]uint8" {
		wanted = "[]uint8"
	}
	found, _, _ := strings.Cut(wrong.Value, " ")
	return errors.New(describeMismatch(pointerEscapes.Replace(wrong.Field), found, wanted))
}

// describeMismatch takes a decoder's names for a field, the JSON value in it, and the Go type or kind that it needs.
func describeMismatch(field, found, goType string) string {
	var path []string
	names := strings.Split(field, ".")
	for n, name := range names {
		// The path also has the names of structs. A user may have capitalized its last name, or that of a list.
		isField := n == len(names)-1 || listIndex.MatchString(names[n+1])
		capitalized := name == "" || unicode.IsUpper(rune(name[0]))
		if isField || !capitalized {
			path = append(path, name)
		}
	}
	found = cmp.Or(map[string]string{"array": "list", "object": "map", "bool": "boolean"}[found], found)
	return fmt.Sprintf("%s has a %s; write %s", cmp.Or(strings.Join(path, "."), "a field"), found, formOf(goType))
}

func formOf(goType string) string {
	for _, known := range []struct{ prefixes, form string }{
		{"[]uint8", "a string in base64"},
		{"[] slice", "a list"},
		{"map struct", "a map"},
		{"string", "a string, in quotes"},
		{"bool", "true or false, without quotes"},
		{"int uint", "a whole number in the field's range, without quotes"},
		{"float", "a number, without quotes"},
	} {
		if slices.ContainsFunc(strings.Fields(known.prefixes), func(prefix string) bool { return strings.HasPrefix(goType, prefix) }) {
			return known.form
		}
	}
	return "the form that the field's reference gives"
}

// explainYAML replaces the YAML library's errors that print Go values.
func explainYAML(err error) error {
	switch message := err.Error(); {
	case strings.Contains(message, "invalid map key"), strings.HasPrefix(message, "unsupported map key"):
		return errors.New("a key is empty, a list or a map; if this is a template with {{ }}, render it first, as with helm template")
	case strings.Contains(message, "unsupported value"):
		return errors.New("a value is .inf or .nan, which JSON does not have; put it in quotes")
	case strings.Contains(message, "unknown anchor"): // The library quotes the value, which can be a password.
		return errors.New("a value starts with *, but no anchor has its name; put it in quotes")
	case strings.Contains(message, "control characters"):
		return fmt.Errorf("%w; save the file as UTF-8", err)
	}
	return err
}
