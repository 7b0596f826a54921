package diagnostics

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"opdev.io/guestcluster/pkg/redact"
)

// maxStatusBytes bounds what is saved of one status, because converting it to YAML takes many times its size in memory.
const maxStatusBytes = 128 << 10

// These name the strings that are saved. Any other can hold a Secret's data, as in Crossplane's status.
var (
	statusText    = regexp.MustCompile(`^(phase|state|reason|message)$`)
	conditionText = regexp.MustCompile(`^(phase|state|reason|message|type|status|severity|last\w+Time)$`)
)

// fieldName matches the names that YAML can have as keys without escapes.
var fieldName = regexp.MustCompile(`^[ -~]{1,100}$`)

// objectState is what is read of a workload or a custom resource.
type objectState struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   struct {
		Namespace         string   `json:"namespace,omitempty"`
		Name              string   `json:"name"`
		Generation        int64    `json:"generation,omitzero"`
		DeletionTimestamp string   `json:"deletionTimestamp,omitempty"`
		Finalizers        []string `json:"finalizers,omitempty"`
	} `json:"metadata"`
	Status jsontext.Value `json:"status,omitempty"`
}

// fields are the members of a JSON object that has no fixed schema.
type fields map[string]jsontext.Value

// document returns the object as redacted YAML, with only the parts of its status that are saved.
func (o objectState) document() (_ []byte, err error) {
	status := fieldsOf(o.Status)
	saved := struct {
		Conditions []fields `json:"conditions,omitempty"`
		Scalars    fields   `json:",embed"`
	}{Conditions: conditionsOf(status["conditions"])}
	delete(status, "conditions")
	saved.Scalars = status.scalars(statusText)

	if o.Status, err = json.Marshal(saved); err != nil {
		return nil, err
	}
	if len(o.Status) > maxStatusBytes {
		o.Status = fmt.Appendf(nil, `"[omitted: more than %d KiB]"`, maxStatusBytes>>10)
	}
	compact, err := json.Marshal(o)
	if err != nil {
		return nil, err
	}
	return redactedYAML(compact)
}

// fieldsOf returns no fields for a value that is not an object.
func fieldsOf(value jsontext.Value) fields {
	var f fields
	_ = json.Unmarshal(value, &f)
	return f
}

// conditionsOf accepts a list of conditions, or a map of them by their type.
func conditionsOf(value jsontext.Value) []fields {
	var list []jsontext.Value
	var conditions []fields
	if json.Unmarshal(value, &list) == nil {
		for _, entry := range list {
			conditions = append(conditions, fieldsOf(entry).scalars(conditionText))
		}
	}

	byType := fieldsOf(value)
	for _, name := range slices.Sorted(maps.Keys(byType)) {
		condition := fieldsOf(byType[name]).scalars(conditionText)
		condition["type"], _ = json.Marshal(name) // The decoder has verified that it is UTF-8.
		conditions = append(conditions, condition)
	}
	return conditions
}

// scalars returns the numbers and booleans, and the strings whose names match.
func (f fields) scalars(text *regexp.Regexp) fields {
	kept := fields{}
	for name, value := range f {
		switch value.Kind() {
		case jsontext.KindString:
			if text.MatchString(name) {
				kept[name] = value
			}
		case jsontext.KindNumber, jsontext.KindTrue, jsontext.KindFalse:
			// redactedYAML redacts only strings, but a name or a number can be a credential too.
			member := fmt.Sprintf("%q: %s", name, value)
			if fieldName.MatchString(name) && redact.Text(member) == member {
				kept[name] = value
			}
		}
	}
	return kept
}
