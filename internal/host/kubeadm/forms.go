package kubeadm

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"sigs.k8s.io/yaml"
)

//go:embed forms.yaml
var formsYAML []byte

var forms = sync.OnceValues(func() (kinds map[string]*form, err error) {
	err = yaml.Unmarshal(formsYAML, &kinds)
	return kinds, err
})

// form is what a field holds. One of its fields is set.
type form struct {
	name   string
	items  []*form
	fields map[string]*form
}

func (f *form) UnmarshalJSON(data []byte) error {
	switch data[0] {
	case '[':
		return json.Unmarshal(data, &f.items)
	case '{':
		return json.Unmarshal(data, &f.fields)
	}
	return json.Unmarshal(data, &f.name)
}

// advice says how to write a value of the form.
func (f *form) advice() string {
	switch {
	case f.items != nil:
		return "a list, with each item " + f.items[0].advice()
	case f.fields["*"] != nil:
		return "a map, with each value " + f.fields["*"].advice()
	case len(f.fields) > 0:
		return "a map with the fields " + strings.Join(slices.Sorted(maps.Keys(f.fields)), ", ")
	}
	return cmp.Or(map[string]string{
		"string":   "a string",
		"boolean":  "true or false, without quotes",
		"integer":  "a whole number, without quotes",
		"number":   "a number, without quotes",
		"duration": "a duration such as 90s or 5m",
		"flags":    "a list such as [{name: v, value: 4}], or a map such as {v: 4}",
	}[f.name], "a map")
}

func (f *form) misfit(path string, value json.RawMessage) error {
	found := map[byte]string{'{': "a map", '[': "a list"}[value[0]]
	return fmt.Errorf("%s is %s; write %s", path, cmp.Or(found, fmt.Sprintf("%.40s", value)), f.advice())
}

// converter checks the documents of one kind against their forms, and converts them to v1beta4.
type converter struct {
	// numbers are those of all documents.
	numbers writtenNumbers
	// flags has the flags that the documents so far have set, by the field's path.
	flags map[string]flagList
	// merging makes a list of flags change only those that it names.
	merging bool
}

func (c *converter) convert(f *form, path string, value json.RawMessage) (_ json.RawMessage, err error) {
	var items []json.RawMessage
	var fields map[string]json.RawMessage
	switch {
	case f == nil:
		return value, nil
	case string(value) == "null": // deletes the field
		maps.DeleteFunc(c.flags, func(field string, _ flagList) bool { return strings.HasPrefix(field+".", path+".") })
		return value, nil
	case f.name == "flags":
		return c.convertFlags(f, path, value)
	case f.name == "string" && value[0] != '{' && value[0] != '[':
		return c.quote(path, value)
	case isScalar(f.name, value):
		return value, nil
	case f.items != nil && json.Unmarshal(value, &items) == nil:
		for i := range items {
			if items[i], err = c.convert(f.items[0], fmt.Sprintf("%s[%d]", path, i), items[i]); err != nil {
				return nil, err
			}
		}
		return json.Marshal(items)
	case f.fields != nil && json.Unmarshal(value, &fields) == nil:
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if fields[name], err = c.convert(cmp.Or(f.fields[name], f.fields["*"]), strings.TrimPrefix(path+"."+name, "."), fields[name]); err != nil {
				return nil, err
			}
		}
		return json.Marshal(fields)
	}
	return nil, f.misfit(path, value)
}

// quote turns a number or a boolean into a string.
func (c *converter) quote(path string, value json.RawMessage) (json.RawMessage, error) {
	if value[0] == '"' {
		return value, nil
	}
	switch written := c.numbers.spellings(path, string(value)); len(written) {
	case 0:
		return json.Marshal(string(value))
	case 1:
		return json.Marshal(written[0])
	default:
		return nil, fmt.Errorf("%s is read as the number %s, which the patches write as %s; write it in quotes", path, value, strings.Join(written, " and "))
	}
}

func isScalar(name string, value json.RawMessage) bool {
	switch name {
	case "boolean":
		return json.Unmarshal(value, new(bool)) == nil
	case "integer", "number":
		var number float64
		return json.Unmarshal(value, &number) == nil && (name == "number" || number == math.Trunc(number))
	case "duration":
		_, err := time.ParseDuration(strings.Trim(string(value), `"`))
		return value[0] == '"' && err == nil
	}
	return false
}
