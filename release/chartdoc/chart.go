package chartdoc

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Values returns the values of the chart in a directory.
func Values(dir string) ([]Value, error) {
	source, err := os.ReadFile(filepath.Join(dir, "values.yaml"))
	if err != nil {
		return nil, err
	}
	keywords, err := os.ReadFile(filepath.Join(dir, constraintsFile))
	if err != nil {
		return nil, err
	}
	values, err := Parse(source, keywords)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	return values, nil
}

// Generated returns the files of a chart that are generated from its values or copied from another chart, as content by path.
func Generated(dir string) (map[string]string, error) {
	values, err := Values(dir)
	if err != nil {
		return nil, err
	}
	misplaced, err := misplacedKeys(dir)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	schema, err := Schema(values, misplaced...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}

	path := filepath.Join(dir, "README.md")
	page, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	readme, err := README(string(page), values)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if filepath.Base(dir) != "spokedns" {
		common, err := os.ReadFile(filepath.Join(dir, "..", "spokedns", "README.md"))
		if err != nil {
			return nil, err
		}
		readme = withoutCommon(readme, string(common))
	}
	files := map[string]string{filepath.Join(dir, "values.schema.json"): string(schema), path: readme}
	return files, addSharedTemplates(files, dir)
}

// misplacedKeys returns the keys for which a chart's templates name the right place.
func misplacedKeys(dir string) ([]string, error) {
	text, err := os.ReadFile(filepath.Join(dir, "files", "misplaced.yaml"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	var places map[string][]string
	err = yaml.Unmarshal(text, &places)
	return slices.Sorted(maps.Keys(places)), err
}

// Charts are the directories of the charts below root.
func Charts(root string) ([]string, error) {
	found, err := filepath.Glob(filepath.Join(root, "charts", "*", "Chart.yaml"))
	for i := range found {
		found[i] = filepath.Dir(found[i])
	}
	return found, err
}
