package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/policy"
)

// DecodeFromChart is Decode for a file that the chart has generated. Its mistakes, and later messages about the result, name the settings
// of views like the chart's own messages: config.views.public.ttl, or only ttl in the short form.
func DecodeFromChart(name string, src []byte, kinds Kinds) (*File, error) {
	return decodeFile(name, src, kinds, chartSpelling)
}

// alias is how users write a path of the configuration.
type alias struct {
	path, written string
	below         subpaths
}

// subpaths says what becomes of the rest of a longer path.
type subpaths int

const (
	keepSubpaths subpaths = iota
	dropSubpaths          // the chart generates everything below the path from one value
)

// chartSpelling returns how the settings of a file are written in the values of the chart.
func chartSpelling(f *File) setting.Spelling {
	aliases := slices.Concat(shortFormAliases(f), viewAliases(f.Views))
	return func(path string) string {
		i := slices.IndexFunc(aliases, func(a alias) bool { return within(path, a.path) })
		switch {
		case i < 0:
			return path
		case aliases[i].below == dropSubpaths:
			return aliases[i].written
		}
		return aliases[i].written + strings.TrimPrefix(path, aliases[i].path)
	}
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

// shortFormAliases returns the values of the short form from which settings were generated, or nil if the file cannot be from that form.
func shortFormAliases(f *File) []alias {
	if len(f.Views) != 1 || f.Views[0].Name != classicView {
		return nil
	}
	aliases := []alias{
		{"views[0].zones", "zones", keepSubpaths},
		{"views[0].backend", "backend", keepSubpaths},
		{"views[0].ttl", "ttl", keepSubpaths},
	}
	if _, hasCustomIP := f.Targets[classicTarget]; !hasCustomIP {
		return aliases
	}

	aliases = append(aliases, alias{"targets." + classicTarget, "customIP", dropSubpaths})
	ownRules := 0 // the generated rules can be between those of the user
	for i, r := range f.Views[0].Rules {
		path := fmt.Sprintf("views[0].rules[%d]", i)
		if value := valueOfGeneratedRule(r); value != "" {
			aliases = append(aliases, alias{path, value, dropSubpaths})
			continue
		}
		aliases = append(aliases, alias{path, fmt.Sprintf("config.views.%s.rules[%d]", classicView, ownRules), keepSubpaths})
		ownRules++
	}
	return aliases
}

// valueOfGeneratedRule returns the value of the short form for which the chart has added a rule, or "".
func valueOfGeneratedRule(r policy.Rule) string {
	switch {
	case r.Name == "own-address" && r.Action == policy.Keep:
		return "excludeIngressClasses"
	case r.Name == "hosts" && r.EvenWithoutObject:
		return "hosts"
	case r.Name == "everything" && r.Target == classicTarget, r.Name == "internal" && r.Match.Internal != nil:
		return "customIP"
	}
	return ""
}
