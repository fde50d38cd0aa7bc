package chartdoc

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Schema returns the values.schema.json of a chart in draft 7, which Helm understands since 3.0. The schema rejects values that are not in
// values.yaml, except for the misplaced keys, which the templates reject.
func Schema(values []Value, misplaced ...string) ([]byte, error) {
	types := definitions{}
	root, err := objectSchema(values, types)
	if err != nil {
		return nil, err
	}
	properties := root["properties"].(map[string]any)
	// Helm passes all global values of the parent to every subchart.
	if global, ok := properties["global"].(map[string]any); ok {
		delete(global, "additionalProperties")
	} else {
		properties["global"] = map[string]any{"type": "object", "description": "Values of the chart above, which this one does not use."}
	}
	if len(misplaced) > 0 { // editors do not suggest patterns
		root["patternProperties"] = map[string]any{"^(" + strings.Join(misplaced, "|") + ")$": true}
	}
	root["$schema"] = "http://json-schema.org/draft-07/schema#"
	if len(types) > 0 {
		root["definitions"] = types
	}

	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	err = encoder.Encode(root)
	return out.Bytes(), err
}

func objectSchema(values []Value, types definitions) (map[string]any, error) {
	properties := map[string]any{}
	for _, v := range values {
		schema, err := v.schema(types)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", v.Path, err)
		}
		properties[v.Name()] = schema
	}
	return map[string]any{"type": "object", "additionalProperties": false, "properties": properties}, nil
}

func (v Value) schema(types definitions) (map[string]any, error) {
	if v.Group() {
		return objectSchema(v.Children, types)
	}
	schema := map[string]any{}
	if v.Help != "" {
		schema["description"] = v.Help
	}

	kubernetesType, _ := v.Keywords["kubernetes"].(string)
	element, isList := strings.CutPrefix(kubernetesType, "[]")
	switch {
	case isList:
		ref, err := types.ref(element)
		if err != nil {
			return nil, err
		}
		schema["type"] = "array"
		schema["items"] = ref
	case kubernetesType != "":
		ref, err := types.ref(kubernetesType)
		if err != nil {
			return nil, err
		}
		schema["allOf"] = []any{ref}
	default:
		schema["type"] = typeOf(v.Default)
	}
	maps.Copy(schema, v.Keywords)
	delete(schema, "kubernetes") // not a keyword of JSON Schema
	return schema, nil
}

func typeOf(node *yaml.Node) string {
	switch {
	case node.Kind == yaml.MappingNode:
		return "object"
	case node.Kind == yaml.SequenceNode:
		return "array"
	case node.Tag == "!!bool":
		return "boolean"
	case node.Tag == "!!int":
		return "integer"
	case node.Tag == "!!float":
		return "number"
	}
	return "string"
}
