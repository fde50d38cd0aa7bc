package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// checkRules reports the values in rules that select no object. An unused rule is only reported if it looks like a typing error.
func (d *doctor) checkRules(r *report) {
	if d.cluster.Watcher().Synced() != nil {
		return // checkKinds reports that
	}
	for _, unused := range d.file.Policy().UnusedTargets(d.cluster.Watcher().Snapshot()) {
		r.add(warning, "target", unused.Error(), doubtFix)
	}
	dangling, misspelled := d.cluster.UnmatchedValues()
	for _, edit := range dangling {
		r.add(failed, "rules", edit.Effect(), edit.Remedy())
	}
	for _, value := range misspelled {
		isReported := func(edit ruleedit.Dangling) bool {
			return edit.Rule.Path == value.Rule.Path && edit.Condition == value.Condition
		}
		if !slices.ContainsFunc(dangling, isReported) {
			r.add(warning, "rules", value.Problem(), "correct the rule or the objects, unless the value is meant for objects that do not exist yet")
		}
	}
}

// maxPausedNamed is the number of paused objects that checkPaused names.
const maxPausedNamed = 10

// checkPaused reports the objects whose names are not updated.
func (d *doctor) checkPaused(r *report) {
	var paused []string
	for c := range claim.All(d.cluster.Watcher().Snapshot()) {
		if policy.IsPaused(c) {
			paused = append(paused, c.String())
		}
	}
	slices.Sort(paused)
	if len(paused) > maxPausedNamed {
		paused = append(paused[:maxPausedNamed], fmt.Sprintf("%d more", len(paused)-maxPausedNamed))
	}
	if len(paused) > 0 {
		effect := "are not updated"
		if slices.ContainsFunc(d.file.Views, backendkind.IsLocal) {
			effect = "only the name server in the pod updates them"
		}
		r.add(warning, "objects", "the names of "+strings.Join(paused, ", ")+" are paused, and "+effect,
			"remove the annotation "+d.rules.AnnotationKey("webhook-pause")+" when the incident is over")
	}
}
