package ruleedit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/spelling"
)

// Dangling is an edit after which a rule has a condition that selects no object, or has no address to publish.
type Dangling struct {
	Rule, Former Rule
	Condition           // the one that selects no object
	Closest      string // the most similar value that selects an object; "" if there is none
	Unusable     string // why the rule has no address to publish; "" if the edit is one of a condition
	target       uint32 // the hash of the Targets.Identity of an unusable rule
}

// Ground identifies the edit in a confirmation. A further edit of a dangling rule has the same one, because it costs the same names.
func (d Dangling) Ground() string {
	if d.IsOfTarget() {
		return fmt.Sprintf("target-%x", d.target)
	}
	return fmt.Sprintf("edit-%x", d.Former.id())
}

// IsOfTarget reports whether the edit is one of what the rule publishes.
func (d Dangling) IsOfTarget() bool { return d.Unusable != "" }

func (d Dangling) refersToNothing() bool { return d.Condition != Condition{} }

// IsOfFilters reports whether the edit is one of externalDNSFilters.
func (d Dangling) IsOfFilters() bool { return d.Rule.View == "" }

// Remaining returns the former rule without the values that were evidently removed on purpose: their field is not the dangling one, keeps
// other values, and has gained none that looks like a typing error of them.
func (d Dangling) Remaining() Rule {
	isRemovedOnPurpose := func(c Condition) bool {
		current, former := d.Rule.Values(c.Field), d.Former.Values(c.Field)
		isKept := func(value string) bool { return slices.Contains(former, value) }
		isItsTypo := func(value string) bool { return !isKept(value) && spelling.IsTypoOfReplaced(value, c.Value) }
		isRemoved := !slices.Contains(current, c.Value)
		return isRemoved && c.Field != d.Field && slices.ContainsFunc(current, isKept) && !slices.ContainsFunc(current, isItsTypo)
	}
	remaining := d.Former
	remaining.Conditions = slices.DeleteFunc(slices.Clone(d.Former.Conditions), isRemovedOnPurpose)
	return remaining
}

// Problem names the field, its value and the closest existing value.
func (d Dangling) Problem() string {
	if d.IsOfTarget() {
		return strings.TrimRight(strings.TrimSuffix(d.Rule.Path, "match"), ".: ") + " can publish nothing: " + d.Unusable
	}
	text := fmt.Sprintf("%s.%s: %q selects no object", d.Rule.Path, d.Field, d.Value)
	if d.Closest != "" {
		text += fmt.Sprintf(" (did you mean %q?)", d.Closest)
	}
	return text
}

// Remedy says how to end the effect of the edit.
func (d Dangling) Remedy() string {
	return "correct the value, or run `spokedns confirm` if it is intended"
}

// Effect is Problem with its consequence.
func (d Dangling) Effect() string {
	return d.Problem() + ", so the objects that it selected before the edit keep their records"
}

// String returns Effect and Remedy.
func (d Dangling) String() string { return d.Effect() + ": " + d.Remedy() }

// Misspelled returns the conditions that select no object, but would with a very similar value. It needs no Memory, and is only a guess.
func Misspelled(rules []Rule, objects Objects) (found []Dangling) {
	for _, r := range rules {
		for _, c := range r.Conditions {
			if objects.Selects(r.only(c)) {
				continue
			}
			if correct := correctSpelling(c, objects); correct != "" {
				found = append(found, Dangling{Rule: r, Condition: c, Closest: correct})
			}
		}
	}
	return found
}

// correctSpelling returns an existing value from which a condition only differs by a typing error, or "".
func correctSpelling(c Condition, objects Objects) string {
	for _, value := range objects.Values(c.Field) {
		if spelling.IsTypo(c.Value, value) {
			return value
		}
	}
	return ""
}
