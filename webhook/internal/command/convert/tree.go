package convert

import (
	"io"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	helmyaml "sigs.k8s.io/yaml"
)

// tree is a part of Helm values. A path has its keys, separated by dots.
type tree map[string]any

func (t tree) get(path string) any {
	key, rest, nested := strings.Cut(path, ".")
	if nested {
		below, _ := t[key].(tree)
		return below.get(rest)
	}
	return t[key]
}

// set sets a value, unless it is a zero value or an empty list.
func (t tree) set(path string, value any) {
	v := reflect.ValueOf(value)
	isEmptyList := v.Kind() == reflect.Slice && v.Len() == 0
	if v.IsZero() || isEmptyList {
		return
	}
	key, rest, nested := strings.Cut(path, ".")
	if nested {
		below, exists := t[key].(tree)
		if !exists {
			below = tree{}
		}
		below.set(rest, value)
		value = below
	}
	t[key] = value
}

// add appends a value to a list that does not have it yet.
func (t tree) add(path string, value any) {
	list, _ := t.get(path).([]any)
	if !slices.ContainsFunc(list, func(other any) bool { return reflect.DeepEqual(other, value) }) {
		t.set(path, append(list, value))
	}
}

// write prints YAML in the style of the charts' examples.
func (t tree) write(to io.Writer) error {
	text, err := helmyaml.Marshal(t) // it quotes what Helm would not read as a string
	if err != nil {
		return err
	}
	var document yaml.Node
	if err := yaml.Unmarshal(text, &document); err != nil {
		return err
	}
	format(&document)
	encoder := yaml.NewEncoder(to)
	encoder.SetIndent(2)
	return encoder.Encode(&document)
}

// format moves the keys that readers look for to the front, and puts short collections on one line. It returns their width.
func format(n *yaml.Node) (width int) {
	if n.Kind == yaml.MappingNode {
		byRisingPriority := []string{
			"kinds", "match", "domainFilter", "zones", "providers", "secrets", "externalDNS", "secretName", "image", "name",
		}
		// Content has keys and values in turn. Keys that are not in the list come last.
		priority := func(pair []*yaml.Node) int { return slices.Index(byRisingPriority, pair[0].Value) }
		pairs := slices.Collect(slices.Chunk(n.Content, 2))
		slices.SortStableFunc(pairs, func(a, b []*yaml.Node) int { return priority(b) - priority(a) })
		n.Content = slices.Concat(pairs...)
	}
	for _, child := range n.Content {
		width += format(child) + len(", ")
	}
	const maxWidth = 100
	if n.Content != nil && width < maxWidth {
		n.Style = yaml.FlowStyle
	}
	return width + len(n.Value)
}
