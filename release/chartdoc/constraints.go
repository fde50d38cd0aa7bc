package chartdoc

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// constraintsFile is beside a chart's values.yaml. The chart's .helmignore keeps it out of packages.
const constraintsFile = "values.constraints.yaml"

// constraints are keywords of JSON Schema, by the path of a value.
type constraints map[string]map[string]any

// checkPaths returns an error for each constraint that would have no effect, because its path is unknown or is that of a group.
func (c constraints) checkPaths(values []Value) error {
	unused := maps.Clone(c)
	for _, v := range Leaves(values) {
		delete(unused, v.Path)
	}
	var errs []error
	for _, path := range slices.Sorted(maps.Keys(unused)) {
		errs = append(errs, fmt.Errorf("%s: %s: must be the path of a single value in values.yaml", constraintsFile, path))
	}
	return errors.Join(errs...)
}
