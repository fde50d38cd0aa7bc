package config

import (
	"fmt"
	"reflect"
	"slices"
)

// DecodeFromChart is Decode for a file that the chart has generated. Its mistakes, and later messages about the result, name the settings
// of views like the chart's own messages: config.views.public.ttl, or only ttl for the top-level view.
func DecodeFromChart(name string, src []byte, kinds Kinds) (*File, error) {
	return decodeFile(name, src, kinds, chartAliases)
}

// chartAliases returns how the settings of a file are written in the values of the chart.
func chartAliases(f *File) (aliases []alias) {
	if i := slices.IndexFunc(f.Views, func(v View) bool { return v.Name == defaultView }); i >= 0 {
		for _, value := range append(fieldNames(Fields(reflect.TypeFor[Selection]())), "zones", "backend", "ttl") {
			aliases = append(aliases, alias{fmt.Sprintf("views[%d].%s", i, value), value, keepSubpaths})
		}
	}
	return append(aliases, viewAliases(f.Views)...)
}

// viewAliases returns the place of each view in the values. The chart turns a map into a list that is sorted by name, so any other list was
// written as one.
func viewAliases(views []View) (aliases []alias) {
	isFromMap, previous := true, ""
	for _, v := range views {
		isFromMap = isFromMap && v.Name > previous
		previous = v.Name
	}
	for i, v := range views {
		path := fmt.Sprintf("views[%d]", i)
		if isFromMap {
			key := "config.views." + v.Name
			aliases = append(aliases, alias{path + ".name", key, dropSubpaths}, alias{path, key, keepSubpaths})
		} else {
			aliases = append(aliases, alias{path, "config." + path, keepSubpaths})
		}
	}
	return aliases
}
