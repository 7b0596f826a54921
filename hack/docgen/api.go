package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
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
	fmt.Fprint(w, "# API reference\n\nEach field is relative to its heading. "+
		"A *reference* is an object whose only field is the required `name`.\n"+
		"`kubectl explain KIND.FIELD` also prints the descriptions.\n")
	page := apiPage{listed: map[string]string{}}
	for _, c := range crds {
		names, version := c.Spec.Names, c.Spec.Versions[0]
		root := version.Schema.OpenAPIV3Schema
		fmt.Fprintf(w, "\n## %s\n\n%s\n\nAPI version `%s/%s`, scope %s, resource `%s`.\n", names.Kind, prose(root.Description),
			c.Spec.Group, version.Name, c.Spec.Scope, strings.Join(append([]string{names.Plural}, names.ShortNames...), "` or `"))
		page.sections = nil
		for _, part := range []string{"spec", "status"} {
			page.addFields(page.addSection(names.Kind, part), part, root.Properties[part])
		}
		for _, s := range page.sections {
			if len(s.rows) > 0 {
				fmt.Fprintf(w, "\n### %s %s\n", s.kind, s.path)
				writeTable(w, s.rows, "Field", "Type", "Description")
			}
		}
	}
	return nil
}

// An object with at least this many fields gets a section of its own.
const sectionFields = 7

// section is the table of the fields below a path.
type section struct {
	kind, path string
	rows       [][]string
}

func (s *section) link(text string) string {
	anchor := strings.ToLower(s.kind + "-" + strings.NewReplacer(".", "", "[]", "").Replace(s.path))
	return fmt.Sprintf("[%s](#%s)", text, anchor)
}

type apiPage struct {
	sections []*section        // of the current kind
	listed   map[string]string // a link to the first place of each set of fields
}

func (p *apiPage) addSection(kind, path string) *section {
	s := &section{kind: kind, path: path}
	p.sections = append(p.sections, s)
	return s
}

func fieldSet(object schema) string {
	key, _ := json.Marshal(object.Properties)
	return string(key)
}

// addFields lists the fields of an object recursively.
func (p *apiPage) addFields(s *section, path string, object schema) {
	p.listed[fieldSet(object)] = s.link(s.kind + " " + code(path))
	inSpec := strings.HasPrefix(path, "spec")
	for _, name := range slices.Sorted(maps.Keys(object.Properties)) {
		field := object.Properties[name]
		text := prose(withoutName(name, field.Description))
		switch {
		case field.Default != nil:
			text += " Default " + code(string(field.Default.Raw)) + "."
		case slices.Contains(object.Required, name) && inSpec:
			text += " Required."
		}
		child, childPath, list := field, path+"."+name, ""
		label := code(strings.TrimPrefix(childPath, s.path+"."))
		if field.Items != nil {
			child, childPath, list = *field.Items.Schema, childPath+"[]", "list of "
		}
		addRow := func(fieldType string) { s.rows = append(s.rows, []string{label, fieldType, text}) }
		place := p.listed[fieldSet(child)]
		switch {
		case name == "conditions" || len(child.Properties) == 0:
			addRow(typeName(field))
		case len(child.Properties) == 1 && slices.Equal(child.Required, []string{"name"}):
			addRow(list + "reference")
		case place != "" && len(child.Properties) > 1:
			addRow(list + "object, as " + place)
		case len(child.Properties) >= sectionFields:
			own := p.addSection(s.kind, childPath)
			addRow(list + own.link("object"))
			p.addFields(own, childPath, child)
		default:
			addRow(typeName(field))
			p.addFields(s, childPath, child)
		}
	}
}

// goSubject matches the name that starts a Go comment, if the rest stands without it: a noun phrase after
// "is" or "are", or a verb.
var goSubject = regexp.MustCompile(`^(\w+) (?:(?:is|are) (the|an?|how|when|where) |([a-z]{3,}s) )`)

// withoutName drops the Go name of a field from its description, because the row starts with the real name.
func withoutName(name, description string) string {
	match := goSubject.FindStringSubmatch(description)
	if match == nil || !strings.EqualFold(match[1], name) {
		return description
	}
	word := match[2] + match[3]
	return strings.ToUpper(word[:1]) + word[1:] + " " + description[len(match[0]):]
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
