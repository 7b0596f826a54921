package kubeadm

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

var flagForm = &form{fields: map[string]*form{"name": {name: "string"}, "value": {name: "string"}}}

// flagList is the value of an extraArgs or kubeletExtraArgs.
type flagList struct {
	arguments []argument
	// merging is set once a document has used the map form. Until then a list replaces the earlier one, as in any merge patch.
	merging bool
}

// convertFlags returns the whole list of flags that results from a list or a map.
func (c *converter) convertFlags(f *form, path string, value json.RawMessage) (_ json.RawMessage, err error) {
	result := c.flags[path]
	result.merging = result.merging || c.merging
	var given []argument
	var removed []string
	switch value[0] {
	case '[':
		given, err = c.listedFlags(path, value)
	case '{':
		result.merging = true
		given, removed, err = c.mappedFlags(path, value)
	default:
		err = f.misfit(path, value)
	}
	if err != nil {
		return nil, err
	}
	kept := slices.DeleteFunc(slices.Clone(result.arguments), func(old argument) bool {
		return !result.merging || slices.Contains(removed, old.Name) || slices.ContainsFunc(given, func(a argument) bool { return a.Name == old.Name })
	})
	result.arguments = slices.Concat(kept, given)
	c.flags[path] = result
	return json.Marshal(append([]argument{}, result.arguments...))
}

func (c *converter) listedFlags(path string, list json.RawMessage) (given []argument, err error) {
	var items []json.RawMessage
	if err := json.Unmarshal(list, &items); err != nil {
		return nil, err
	}
	for i, item := range items {
		at := fmt.Sprintf("%s[%d]", path, i)
		if item, err = c.convert(flagForm, at, item); err != nil {
			return nil, err
		}
		var a argument
		if json.Unmarshal(item, &a) != nil || flagName(a.Name) == "" {
			return nil, fmt.Errorf("%s has no name; write a flag as {name: v, value: 4}", at)
		}
		var fields map[string]json.RawMessage
		if json.Unmarshal(item, &fields) == nil && len(fields) > 1 && fields["value"] == nil && a.Value == "" {
			return nil, fmt.Errorf("%s has no value, but another field; write a flag as {name: v, value: 4}", at)
		}
		given = append(given, argument{flagName(a.Name), a.Value})
	}
	return given, nil
}

// mappedFlags reads the form of v1beta3, in which null removes a flag.
func (c *converter) mappedFlags(path string, flags json.RawMessage) (given []argument, removed []string, err error) {
	var values map[string]*string
	if flags, err = c.convert(&form{fields: map[string]*form{"*": {name: "string"}}}, path, flags); err == nil {
		err = json.Unmarshal(flags, &values)
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		switch name := flagName(key); {
		case name == "":
			return nil, nil, fmt.Errorf("%s has a flag without a name; write a map such as {v: 4}", path)
		case values[key] == nil:
			removed = append(removed, name)
		default:
			given = append(given, argument{name, *values[key]})
		}
	}
	return given, removed, err
}

// flagName drops the dashes, which kubeadm adds.
func flagName(name string) string { return strings.TrimLeft(name, "-") }
