package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"go.yaml.in/yaml/v3"
	helmyaml "sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/release/images"
)

// userValues are the user's values files, and the registry that overrides theirs.
type userValues struct {
	files    []string
	registry string
	texts    map[string]bool // all keys and values in the files
	tags     map[string]bool // the keys of the images' tags that the files set
}

// readValues reads the files. Without a given registry, it takes that of the last file that has one, or else the example.
func readValues(files []string, givenRegistry string) (userValues, error) {
	v := userValues{files: files, texts: map[string]bool{}, tags: map[string]bool{}}
	if len(files) == 0 {
		return v, errors.New("VALUES is not set: must be your values files, such as a copy of charts/spokedns/examples/quickstart.yaml")
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return v, fmt.Errorf("VALUES: %w", err)
		}
		var tree yaml.Node
		var parsed map[string]any
		if err := cmp.Or(yaml.Unmarshal(text, &tree), v.scan(&tree), helmyaml.Unmarshal(text, &parsed)); err != nil {
			return v, fmt.Errorf("VALUES: %s: %w", file, err)
		}
		v.noteTags(parsed)
		global, _ := parsed["global"].(map[string]any)
		inFile, _ := global["spokednsRegistry"].(string)
		v.registry = cmp.Or(inFile, v.registry)
	}
	v.registry = strings.TrimSuffix(cmp.Or(givenRegistry, v.registry, images.Registry), "/")
	return v, images.CheckRegistry(v.registry)
}

// scan collects the texts of a tree, and rejects equal keys. Helm ignores the first of them, so a pasted example can replace all views. The
// library's own check needs quadratic time.
func (v userValues) scan(node *yaml.Node) error {
	if node.Kind == yaml.ScalarNode {
		v.texts[node.Value] = true
	}
	lineOfKey := map[string]int{}
	for i, child := range node.Content {
		if isKey := node.Kind == yaml.MappingNode && i%2 == 0; isKey {
			if first, exists := lineOfKey[child.Value]; exists {
				return fmt.Errorf("line %d: mapping key %q already defined at line %d: must occur only once", child.Line, child.Value, first)
			}
			lineOfKey[child.Value] = child.Line
		}
		if err := v.scan(child); err != nil {
			return err
		}
	}
	return nil
}

// after appends the values to arguments of Helm.
func (v userValues) after(args ...string) []string {
	for _, file := range v.files {
		args = append(args, "--values="+file)
	}
	return append(args, "--set-string=global.spokednsRegistry="+v.registry)
}
