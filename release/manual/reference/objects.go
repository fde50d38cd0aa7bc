package reference

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// definition is the part of a CustomResourceDefinition that the page shows.
type definition struct {
	Spec struct {
		Scope string
		Names struct {
			Kind       string
			ShortNames []string
		}
		Versions []struct {
			Schema struct{ OpenAPIV3Schema schema }
		}
	}
}

type schema struct {
	Type, Description string
	Default           json.RawMessage
	Enum, Required    []string
	Properties        map[string]schema
	Items             *schema
}

// field is a row of a table.
type field struct {
	schema
	path       string
	isRequired bool
}

// fieldLists returns the description and the fields of each CRD, by kind.
func fieldLists(root string) (map[string]string, error) {
	paths, err := filepath.Glob(filepath.Join(root, "charts", "*", "crds", "*.yaml"))
	if err != nil {
		return nil, err
	}
	lists := map[string]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		var crd definition
		if err := yaml.Unmarshal(text, &crd); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if len(crd.Spec.Versions) != 1 {
			return nil, fmt.Errorf("%s: must have one version", path)
		}
		lists[crd.Spec.Names.Kind] = crd.markdown()
	}
	return lists, nil
}

func (d definition) markdown() string {
	names, object := d.Spec.Names, d.Spec.Versions[0].Schema.OpenAPIV3Schema
	var out strings.Builder
	fmt.Fprintf(&out, "%s\nScope: %s. Short name: `%s`.\n", prose(object.Description), d.Spec.Scope, strings.Join(names.ShortNames, "`, `"))

	fmt.Fprintf(&out, "\n### %s spec\n\n%s", names.Kind, tableHead("field", "type", "required", "default", "meaning"))
	for _, f := range object.Properties["spec"].fields("") {
		required, defaultValue := "", ""
		if f.isRequired {
			required = "yes"
		}
		if f.Default != nil {
			defaultValue = code(strings.Trim(string(f.Default), `"`))
		}
		out.WriteString(row(code(f.path), f.typeName(), required, defaultValue, f.meaning()))
	}

	fmt.Fprintf(&out, "\n### %s status\n\n%s", names.Kind, tableHead("field", "type", "meaning"))
	for _, f := range object.Properties["status"].fields("") {
		out.WriteString(row(code(f.path), f.typeName(), f.meaning()))
	}
	return out.String()
}

// fields returns the fields of an object in alphabetical order, each followed by its own fields. It omits those of Kubernetes' own
// conditions and selector expressions.
func (s schema) fields(prefix string) (fields []field) {
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		f := field{schema: s.Properties[name], path: prefix + name, isRequired: slices.Contains(s.Required, name)}
		if f.Description == "" {
			f.Description = s.sharedDescription(name)
		}
		fields = append(fields, f)
		switch {
		case name == "conditions" || name == "matchExpressions":
		case f.Items != nil:
			fields = append(fields, f.Items.fields(f.path+"[].")...)
		default:
			fields = append(fields, f.fields(f.path+".")...)
		}
	}
	return fields
}

// sharedDescription returns the description of another field that also covers this one, as in "A and B are …", or "".
func (s schema) sharedDescription(name string) string {
	mention := regexp.MustCompile(`(?i)(,|\.| and) ` + regexp.QuoteMeta(name) + `\b`)
	for _, other := range slices.Sorted(maps.Keys(s.Properties)) {
		if description := s.Properties[other].Description; mention.MatchString(description) {
			return description
		}
	}
	return ""
}

func (s schema) typeName() string {
	if s.Items != nil {
		return "list of " + s.Items.typeName() + "s"
	}
	return s.Type
}

func (s schema) meaning() string {
	choices := s.Enum
	if s.Items != nil {
		choices = s.Items.Enum
	}
	if len(choices) == 0 {
		return prose(s.Description)
	}
	return prose(s.Description) + " Values: " + code(strings.Join(choices, "`, `")) + "."
}
