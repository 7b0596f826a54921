package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

type (
	crd    = apiextensions.CustomResourceDefinition
	schema = apiextensions.JSONSchemaProps
)

func writeAPI(w io.Writer) error {
	crds, err := readManifests[crd]("config/30*.yaml")
	if err != nil {
		return err
	}
	// Shared fields are listed under the first kind that has them, so the kinds that users write come first.
	first := []string{"HostInventory", "ClusterLease", "ClusterPool"}
	slices.SortStableFunc(crds, func(a, b crd) int {
		return slices.Index(first, b.Spec.Names.Kind) - slices.Index(first, a.Spec.Names.Kind)
	})
	fmt.Fprint(w, "# API reference\n\n`kubectl explain KIND.FIELD` prints the same descriptions.\n")
	listed := map[string]string{}
	for _, c := range crds {
		names, version := c.Spec.Names, c.Spec.Versions[0]
		root := version.Schema.OpenAPIV3Schema
		fmt.Fprintf(w, "\n## %s\n\n%s\n\nAPI version `%s/%s`, scope %s, resource `%s`.\n", names.Kind, prose(root.Description),
			c.Spec.Group, version.Name, c.Spec.Scope, strings.Join(append([]string{names.Plural}, names.ShortNames...), "` or `"))
		for _, part := range []string{"spec", "status"} {
			writeTable(w, fieldRows(names.Kind, part, root.Properties[part], listed), "Field", "Type", "Description")
		}
	}
	return nil
}

// fieldRows lists the fields of an object recursively. listed maps each set of
// fields to the place where it first appeared, to which later ones refer.
func fieldRows(kind, path string, object schema, listed map[string]string) [][]string {
	if object.Items != nil {
		return fieldRows(kind, path+"[]", *object.Items.Schema, listed)
	}
	key, _ := json.Marshal(object.Properties)
	if place := listed[string(key)]; place != "" && len(object.Properties) > 1 {
		return [][]string{{code(path + ".*"), "", "As " + place + "."}}
	}
	listed[string(key)] = fmt.Sprintf("`%s` of [%s](#%s)", path, kind, strings.ToLower(kind))
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(object.Properties)) {
		field := object.Properties[name]
		text := prose(field.Description)
		switch {
		case field.Default != nil:
			text += " Default " + code(string(field.Default.Raw)) + "."
		case slices.Contains(object.Required, name) && strings.HasPrefix(path, "spec"):
			text += " Required."
		}
		rows = append(rows, []string{code(path + "." + name), typeName(field), text})
		if name != "conditions" {
			rows = append(rows, fieldRows(kind, path+"."+name, field, listed)...)
		}
	}
	return rows
}

func typeName(s schema) string {
	switch {
	case len(s.Enum) > 0:
		var values []string
		for _, value := range s.Enum {
			values = append(values, code(string(value.Raw)))
		}
		return strings.Join(values, ", ")
	case s.Items != nil:
		return "list of " + typeName(*s.Items.Schema)
	case s.AdditionalProperties != nil:
		return "map of " + typeName(*s.AdditionalProperties.Schema)
	case s.XIntOrString:
		return "quantity"
	case s.Format == "date-time":
		return "time"
	case s.Minimum != nil && s.Maximum != nil:
		return fmt.Sprintf("%.0f to %.0f", *s.Minimum, *s.Maximum)
	}
	return s.Type
}
