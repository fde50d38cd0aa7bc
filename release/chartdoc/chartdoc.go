// Package chartdoc generates files from a chart's values.yaml: the schema that refuses wrong values, and the table
// of the chart's README.
//
// The comment right above a value describes it, and is required. The default determines the value's type.
// Further constraints are in the chart's values.constraints.yaml, so that "helm show values" does not print them:
//
//	externalDNS.registry: {enum: [txt, noop]}
//
// Each entry has the path of a value, and keywords of JSON Schema. The keyword kubernetes names a type of Kubernetes' API,
// or a list of them ("[]EnvVar"), whose schema the value must then match. An entry with a description is a top-level value without a
// default. Helm removes a key with a default if users leave it empty, whereas the schema refuses this one.
package chartdoc

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Value is one value of a chart, or a group of them.
type Value struct {
	Path     string         // from the top, with dots: externalDNS.image.tag
	Help     string         // the comment, in one line; empty for groups
	Default  *yaml.Node     // as values.yaml has it
	Keywords map[string]any // of JSON Schema, from values.constraints.yaml
	Children []Value        // of a group, in the order of the file
}

// Group reports whether the value contains other values.
func (v Value) Group() bool { return len(v.Children) > 0 }

// Name is the last part of the path.
func (v Value) Name() string {
	parts := strings.Split(v.Path, ".")
	return parts[len(parts)-1]
}

// Parse reads a values.yaml with its constraints, and returns all errors joined.
func Parse(source, constraintsSource []byte) ([]Value, error) {
	var keywords constraints
	if err := yaml.Unmarshal(constraintsSource, &keywords); err != nil {
		return nil, fmt.Errorf("%s: %w", constraintsFile, err)
	}
	var document yaml.Node
	if err := yaml.Unmarshal(source, &document); err != nil {
		return nil, err
	}
	if len(document.Content) != 1 || document.Content[0].Kind != yaml.MappingNode {
		return nil, errors.New("want one mapping")
	}
	values, err := parse("", document.Content[0], keywords)
	for _, path := range slices.Sorted(maps.Keys(keywords)) {
		help, isDescribed := keywords[path]["description"].(string)
		if isDescribed && !strings.Contains(path, ".") {
			none := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str"}
			values = append(values, Value{Path: path, Help: help, Default: none, Keywords: keywords[path]})
		}
	}
	return values, errors.Join(err, keywords.checkPaths(values))
}

func parse(prefix string, node *yaml.Node, keywords constraints) (values []Value, err error) {
	var errs []error
	// The content of a mapping alternates between keys and values.
	for i := 0; i+1 < len(node.Content); i += 2 {
		key, content := node.Content[i], node.Content[i+1]
		path := prefix + key.Value
		v := Value{Path: path, Help: oneLine(key.HeadComment), Default: content, Keywords: keywords[path]}
		if strings.Contains(v.Help, "@schema") {
			errs = append(errs, fmt.Errorf("%s (line %d): @schema has no effect; use %s", v.Path, key.Line, constraintsFile))
		}

		// A mapping with its own schema is a single value, not a group. Its content is an example or a default.
		_, hasKubernetesType := v.Keywords["kubernetes"]
		_, hasFreeKeys := v.Keywords["additionalProperties"]
		hasOwnSchema := hasKubernetesType || hasFreeKeys
		hasKeys := content.Kind == yaml.MappingNode && len(content.Content) > 0
		if hasKeys && !hasOwnSchema {
			if v.Children, err = parse(v.Path+".", content, keywords); err != nil {
				errs = append(errs, err)
			}
		} else if v.Help == "" {
			errs = append(errs, fmt.Errorf("%s (line %d): has no comment", v.Path, key.Line))
		}
		values = append(values, v)
	}
	return values, errors.Join(errs...)
}

// oneLine returns the text of a comment in one line.
func oneLine(comment string) string {
	var lines []string
	for line := range strings.Lines(comment) {
		lines = append(lines, strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line), "#")))
	}
	return strings.TrimSpace(strings.Join(lines, " "))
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
