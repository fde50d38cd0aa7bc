// Package chartdoc generates files from a chart's values.yaml: the schema that refuses wrong values, and the table
// of the chart's README.
//
// The comment right above a value describes it, and is required. The default determines the value's type.
// Further constraints are in the last line of the comment,
//
//	# @schema {enum: [txt, noop]}
//
// with keywords of JSON Schema as a YAML mapping. The keyword kubernetes names a type of Kubernetes' API, or a list
// of them ("[]EnvVar"), whose schema the value must then match.
package chartdoc

import (
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Value is one value of a chart, or a group of them.
type Value struct {
	Path     string         // from the top, with dots: externalDNS.image.tag
	Help     string         // the comment, in one line; empty for groups
	Default  *yaml.Node     // as values.yaml has it
	Keywords map[string]any // of JSON Schema, from the @schema line
	Children []Value        // of a group, in the order of the file
}

// Group reports whether the value contains other values.
func (v Value) Group() bool { return len(v.Children) > 0 }

// Name is the last part of the path.
func (v Value) Name() string {
	parts := strings.Split(v.Path, ".")
	return parts[len(parts)-1]
}

// Parse reads a values.yaml, and returns all errors joined.
func Parse(source []byte) ([]Value, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(source, &document); err != nil {
		return nil, err
	}
	if len(document.Content) != 1 || document.Content[0].Kind != yaml.MappingNode {
		return nil, errors.New("want one mapping")
	}
	return parse("", document.Content[0])
}

func parse(prefix string, node *yaml.Node) (values []Value, err error) {
	var errs []error
	// The content of a mapping alternates between keys and values.
	for i := 0; i+1 < len(node.Content); i += 2 {
		key, content := node.Content[i], node.Content[i+1]
		v := Value{Path: prefix + key.Value, Default: content}
		if v.Help, v.Keywords, err = parseComment(key.HeadComment); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", v.Path, err))
			continue
		}

		// A mapping with its own schema is a single value, not a group. Its content is an example or a default.
		_, hasKubernetesType := v.Keywords["kubernetes"]
		_, hasFreeKeys := v.Keywords["additionalProperties"]
		hasOwnSchema := hasKubernetesType || hasFreeKeys
		hasKeys := content.Kind == yaml.MappingNode && len(content.Content) > 0
		if hasKeys && !hasOwnSchema {
			if v.Children, err = parse(v.Path+".", content); err != nil {
				errs = append(errs, err)
			}
		} else if v.Help == "" {
			errs = append(errs, fmt.Errorf("%s (line %d): has no comment", v.Path, key.Line))
		}
		values = append(values, v)
	}
	return values, errors.Join(errs...)
}

// parseComment splits a comment into the description and the schema keywords.
func parseComment(text string) (help string, keywords map[string]any, err error) {
	var words []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line), "#"))
		if schema, ok := strings.CutPrefix(line, "@schema "); ok {
			if err := yaml.Unmarshal([]byte(schema), &keywords); err != nil {
				return "", nil, fmt.Errorf("@schema: %w", err)
			}
			continue
		}
		words = append(words, line)
	}
	return strings.TrimSpace(strings.Join(words, " ")), keywords, nil
}

// Leaves returns all values in vs, recursively, that are not groups.
func Leaves(vs []Value) (leaves []Value) {
	for _, v := range vs {
		if v.Group() {
			leaves = append(leaves, Leaves(v.Children)...)
		} else {
			leaves = append(leaves, v)
		}
	}
	return leaves
}
