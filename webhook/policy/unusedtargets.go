package policy

import (
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim"
)

// UnusedTargets returns a warning, as a setting.Error, for each target that neither a rule nor an object names. objects may be nil.
func (c Config) UnusedTargets(objects claim.Facts) []error {
	unused := maps.Clone(c.Targets)
	var inRules []string
	for _, v := range c.Views {
		for _, r := range v.Rules {
			if r.Target != "" {
				inRules = append(inRules, r.Target)
				delete(unused, r.Target)
			}
		}
	}
	for object := range claim.All(objects) {
		var texts overrideTexts
		texts.fromAnnotations(object.Annotations)
		delete(unused, strings.TrimSpace(texts.target))
		for _, properties := range object.HostProperties {
			delete(unused, strings.TrimSpace(properties[propTarget]))
		}
	}

	used := slices.DeleteFunc(slices.Collect(maps.Keys(c.Targets)), func(name string) bool { _, isUnused := unused[name]; return isUnused })
	for member := range c.Targets.Reached(used...) {
		delete(unused, member)
	}

	advice := "name it in a rule with action rewrite, or remove it"
	if len(inRules) > 0 {
		advice = "the rules rewrite to " + strings.Join(sortedSet(inRules), ", ")
	}
	var errs setting.Errors
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		errs.Add("targets."+name, "", "no rule uses it, so it has no effect unless the annotation webhook-target names it; "+advice)
	}
	return c.Spelling.ApplyAll(errs)
}
