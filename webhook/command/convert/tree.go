package convert

import (
	"cmp"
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
		sortKeys(n)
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

// sortKeys moves the keys that readers look for to the front of a mapping. The other keys keep their order.
func sortKeys(mapping *yaml.Node) {
	firstKeys := []string{"name", "image", "secretName", "externalDNS", "secrets", "providers", "zones", "domainFilter", "match", "kinds"}
	position := func(pair []*yaml.Node) int {
		if i := slices.Index(firstKeys, pair[0].Value); i >= 0 {
			return i
		}
		return len(firstKeys)
	}
	pairs := slices.Collect(slices.Chunk(mapping.Content, 2)) // Content has keys and values in turn
	slices.SortStableFunc(pairs, func(a, b []*yaml.Node) int { return cmp.Compare(position(a), position(b)) })
	mapping.Content = slices.Concat(pairs...)
}
