package compat

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

type schema = apiextensionsv1.JSONSchemaProps

// crd is one served version of a kind.
type crd struct {
	// names are what clients address it by.
	names members
	// fields are the nodes of its schema, by path.
	fields map[string]schema
}

func readCRDs(tree string) (map[string]crd, error) {
	definitions, err := readManifests[apiextensionsv1.CustomResourceDefinition](filepath.Join(tree, "config"), "CustomResourceDefinition")
	if err != nil {
		return nil, err
	}
	found := map[string]crd{}
	for _, d := range definitions {
		for _, version := range d.Spec.Versions {
			if !version.Served || version.Schema == nil || version.Schema.OpenAPIV3Schema == nil {
				continue
			}
			c := crd{names: namesOf(d.Spec, version), fields: map[string]schema{}}
			c.addFields("", *version.Schema.OpenAPIV3Schema)
			found[d.Spec.Names.Kind+" "+version.Name] = c
		}
	}
	return found, nil
}

func namesOf(spec apiextensionsv1.CustomResourceDefinitionSpec, version apiextensionsv1.CustomResourceDefinitionVersion) members {
	names := members{"scope " + string(spec.Scope): {}, "resource " + spec.Names.Plural + "." + spec.Group: {}}
	for _, name := range slices.Concat(spec.Names.ShortNames, spec.Names.Categories) {
		names["name "+name] = member{}
	}
	if s := version.Subresources; s != nil && s.Status != nil {
		names["subresource status"] = member{}
	}
	if s := version.Subresources; s != nil && s.Scale != nil {
		names["subresource scale"] = member{}
	}
	return names
}

func (c crd) addFields(path string, s schema) {
	c.fields[cmp.Or(path, ".")] = s
	for name, property := range s.Properties {
		c.addFields(path+"."+name, property)
	}
	if s.Items != nil && s.Items.Schema != nil {
		c.addFields(path+"[*]", *s.Items.Schema)
	}
	if s.AdditionalProperties != nil && s.AdditionalProperties.Schema != nil {
		c.addFields(path+".*", *s.AdditionalProperties.Schema)
	}
}

func compareCRD(old, now crd) []string {
	return append(compareMembers(old.names, now.names), compareEach(old.fields, now.fields, compareField)...)
}

func compareField(old, now schema) []string {
	return slices.Concat(
		changed("default", toJSON(old.Default), toJSON(now.Default)),
		changed("schema", otherKeywords(old), otherKeywords(now)),
		missingFrom(old.Required, now.Required, "newly required: "),
		missingFrom(rules(old), rules(now), "CEL rule added: "),
		missingFrom(rules(now), rules(old), "CEL rule removed: "),
		narrowedEnum(old.Enum, now.Enum),
		newDefaults(old, now),
		narrowedRange("value", old.Minimum, old.Maximum, now.Minimum, now.Maximum),
		narrowedRange("length", old.MinLength, old.MaxLength, now.MinLength, now.MaxLength),
		narrowedRange("items", old.MinItems, old.MaxItems, now.MinItems, now.MaxItems),
		narrowedRange("properties", old.MinProperties, old.MaxProperties, now.MinProperties, now.MaxProperties),
	)
}

// otherKeywords returns those with no comparison of their own, such as type,
// pattern and list type. They must not change at all.
func otherKeywords(s schema) string {
	s.Description, s.Default, s.Required, s.XValidations, s.Enum = "", nil, nil, nil, nil
	s.Properties, s.Items, s.AdditionalProperties = nil, nil, nil
	s.Minimum, s.MinLength, s.MinItems, s.MinProperties = nil, nil, nil, nil
	s.Maximum, s.MaxLength, s.MaxItems, s.MaxProperties = nil, nil, nil, nil
	return toJSON(s)
}

// missingFrom returns the values that a list lacks, each after a prefix.
func missingFrom(list, values []string, prefix string) []string {
	var missing []string
	for _, value := range values {
		if !slices.Contains(list, value) {
			missing = append(missing, prefix+value)
		}
	}
	return missing
}

func rules(s schema) []string {
	var texts []string
	for _, v := range s.XValidations {
		text := strings.Join(strings.Fields(v.Rule), " ")
		if v.OptionalOldSelf != nil && *v.OptionalOldSelf {
			text += " (optionalOldSelf)"
		}
		texts = append(texts, text)
	}
	return texts
}

func narrowedEnum(old, now []apiextensionsv1.JSON) []string {
	if len(now) == 0 {
		return nil
	}
	if len(old) == 0 {
		return []string{"enum added"}
	}
	values := func(enum []apiextensionsv1.JSON) (texts []string) {
		for _, value := range enum {
			texts = append(texts, string(value.Raw))
		}
		return texts
	}
	return missingFrom(values(now), values(old), "enum value removed: ")
}

// newDefaults finds new fields that the API server would add to stored
// objects. In a template, that changes the hash and replaces every spare.
func newDefaults(old, now schema) []string {
	var changes []string
	for name, property := range now.Properties {
		if _, existed := old.Properties[name]; !existed && property.Default != nil {
			changes = append(changes, "new field with a default: "+name)
		}
	}
	return changes
}

func narrowedRange[N int64 | float64](what string, oldMin, oldMax, newMin, newMax *N) []string {
	var changes []string
	if newMin != nil && (oldMin == nil || *newMin > *oldMin) {
		changes = append(changes, fmt.Sprintf("minimum %s raised to %v", what, *newMin))
	}
	if newMax != nil && (oldMax == nil || *newMax < *oldMax) {
		changes = append(changes, fmt.Sprintf("maximum %s lowered to %v", what, *newMax))
	}
	return changes
}

func toJSON[T schema | *apiextensionsv1.JSON](value T) string {
	text, _ := json.Marshal(value) // it was decoded from JSON
	return string(text)
}
