package policy

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
)

// selections returns what the rules and externalDNSFilters select.
func (c Config) selections() []ruleedit.Rule {
	filters := c.Filters
	filters.Sources, filters.AnnotationPrefixes = nil, nil // they do not refer to objects
	all := []ruleedit.Rule{{Path: filtersField, Conditions: conditionsOf(filters)}}
	for i, v := range c.Views {
		for j, r := range v.Rules {
			// Messages count rules as decisions do. A path only follows if users have written the rule elsewhere, as in the chart's values.
			inFile := fmt.Sprintf("views[%d].rules[%d].", i, j)
			path := fmt.Sprintf("rule %d of view %s: %s", j+1, v.Name, strings.TrimPrefix(c.Spelling.Of(inFile+"match"), inFile))
			if r.Origin != "" {
				path = c.Spelling.Of(inFile + "match")
			}
			all = append(all, ruleedit.Rule{View: v.Name, Action: string(r.Action), Conditions: conditionsOf(r.Match), Index: j, Path: path})
		}
	}
	return all
}

// conditionsOf returns the values in a Match or in Filters. It uses reflection, so that it cannot miss a new field.
func conditionsOf[T Match | Filters](settings T) (conditions []ruleedit.Condition) {
	for field, value := range reflect.ValueOf(settings).Fields() {
		if value.IsZero() {
			continue
		}
		for _, text := range textsOf(value.Interface()) {
			conditions = append(conditions, ruleedit.Condition{Field: field.Tag.Get("yaml"), Value: text})
		}
	}
	return conditions
}

func textsOf(value any) (texts []string) {
	switch v := value.(type) {
	case string:
		return []string{v}
	case *bool:
		return []string{strconv.FormatBool(*v)}
	case []string:
		return slices.Sorted(slices.Values(v))
	case map[string]string:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			texts = append(texts, key+"="+v[key])
		}
	}
	return texts
}

// settingsOf is the reverse of conditionsOf.
func settingsOf[T Match | Filters](r ruleedit.Rule) (settings T) {
	for field, value := range reflect.ValueOf(&settings).Elem().Fields() {
		texts := r.Values(field.Tag.Get("yaml"))
		if len(texts) == 0 {
			continue
		}
		switch target := value.Addr().Interface().(type) {
		case *string:
			*target = texts[0]
		case **bool:
			*target = new(texts[0] == "true")
		case *[]string:
			*target = texts
		case *map[string]string:
			*target = map[string]string{}
			for _, text := range texts {
				key, wanted, _ := strings.Cut(text, "=")
				(*target)[key] = wanted
			}
		}
	}
	return settings
}
