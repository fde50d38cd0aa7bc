package ruleedit

import (
	"cmp"
	"math"
	"slices"

	"github.com/spokedns/spokedns/internal/spelling"
)

// maxKnown is the largest length of Memory.Known.
const maxKnown = 500

// Memory is what Compare needs to know about earlier configurations. The zero value accepts all rules.
type Memory struct {
	// Accepted are the current rules, but with the former version of each one that is Dangling.
	Accepted []Rule `json:"accepted,omitempty"`
	// Known identifies the rules that were accepted before, the oldest first. A revert is therefore accepted even if its rule is unused.
	Known []uint32 `json:"known,omitempty"`
	// Confirmed identifies the rules in Accepted that were dangling. They do not become Known, so that the same mistake is found again.
	Confirmed []uint32 `json:"confirmed,omitempty"`
	// Targets has, for the selectionID of each rule that can publish names, the hash of the target with which it last could.
	Targets map[uint32]uint32 `json:"targets,omitempty"`
}

// Compare returns the dangling edits, and the memory for the next call. An edit is dangling if it gives a rule a condition that selects
// no object, as when the class "nginx" becomes "ngnix". Compare reads no object if the rules are accepted.
func (m Memory) Compare(current []Rule, objects Objects) (dangling []Dangling, next Memory) {
	if slices.EqualFunc(m.Accepted, current, Rule.equals) {
		return nil, m
	}
	dangling = m.danglingEdits(current, objects)

	// A dangling rule is not accepted. Its former version stays, so that the next call finds the edit again.
	next = Memory{Accepted: slices.Clone(current), Known: slices.Clone(m.Known), Confirmed: m.Confirmed, Targets: m.Targets}
	for _, edit := range dangling {
		edit.Former.View = edit.Rule.View // the view may have been renamed
		next.Accepted = slices.DeleteFunc(next.Accepted, func(r Rule) bool { return r.id() == edit.Rule.id() })
		next.Accepted = append(next.Accepted, edit.Former)
	}
	next.remember(idsOf(m.Accepted))
	return dangling, next
}

// danglingEdits returns the edits of accepted rules that added a condition which selects nothing, and may have cost an object its rule.
func (m Memory) danglingEdits(current []Rule, objects Objects) (dangling []Dangling) {
	accepted := idsOf(m.Accepted)
	isNew := func(r Rule) bool { return !slices.Contains(accepted, r.id()) }
	for _, former := range m.Accepted {
		inView := m.rulesOfSameView(former, current)
		if slices.ContainsFunc(inView, former.selectsTheSame) {
			continue // the rule was not edited
		}
		edit := closestEdit(former, filter(inView, isNew), objects)
		if !edit.refersToNothing() {
			continue // the rule was removed, or its new version has no dangling condition
		}
		isRevert := slices.Contains(m.Known, edit.Rule.id())
		if !isRevert && objects.Affects(edit) {
			edit.Closest = closestValue(edit, objects)
			dangling = append(dangling, edit)
		}
	}
	return dangling
}

// Accepting returns a Memory for which an edit is not dangling any more.
func (m Memory) Accepting(edit Dangling) Memory {
	if edit.IsOfTarget() {
		return m.withoutTargetOf(edit.Rule)
	}
	edit.Former.View = edit.Rule.View // as in Compare
	m.Accepted = append(filter(m.Accepted, func(r Rule) bool { return r.id() != edit.Former.id() }), edit.Rule)
	m.Confirmed = append(slices.Clone(m.Confirmed), edit.Rule.id())
	m.remember([]uint32{edit.Former.id()})
	return m
}

// AcceptingFilters returns a Memory that has accepted the externalDNSFilters among the current rules.
func (m Memory) AcceptingFilters(current []Rule) Memory {
	isOfView := func(r Rule) bool { return r.View != "" } // externalDNSFilters is a Rule without a view
	currentFilters := slices.DeleteFunc(slices.Clone(current), isOfView)
	m.Accepted = slices.Concat(currentFilters, filter(m.Accepted, isOfView))
	return m
}

// remember adds the rules to Known that are no longer accepted.
func (m *Memory) remember(acceptedBefore []uint32) {
	accepted := idsOf(m.Accepted)
	ended := filter(acceptedBefore, func(id uint32) bool { return !slices.Contains(accepted, id) && !slices.Contains(m.Confirmed, id) })
	m.Confirmed = filter(m.Confirmed, func(id uint32) bool { return slices.Contains(accepted, id) })
	older := filter(m.Known, func(id uint32) bool { return !slices.Contains(ended, id) })
	m.Known = append(older, ended...)
	if excess := len(m.Known) - maxKnown; excess > 0 {
		m.Known = m.Known[excess:]
	}
}

// rulesOfSameView returns the current rules of a former rule's view. If it has none, it may have been renamed to one of the new views.
func (m Memory) rulesOfSameView(former Rule, current []Rule) []Rule {
	inView := filter(current, func(r Rule) bool { return r.View == former.View })
	if len(inView) > 0 {
		return inView
	}
	return filter(current, func(r Rule) bool {
		return !slices.ContainsFunc(m.Accepted, func(accepted Rule) bool { return accepted.View == r.View })
	})
}

// closestEdit pairs a former rule with the new rule that has most probably taken its place. The result only has a Condition if that edit
// is dangling, and is the zero value if the former rule was removed. Of equally similar rules, it prefers one that selects objects: the
// others were added, and are merely unused.
func closestEdit(former Rule, added []Rule, objects Objects) (closest Dangling) {
	shortest := math.MaxInt
	for _, r := range added {
		if r.drops() != former.drops() {
			continue // a rule that drops is not a version of one that publishes
		}
		edit := Dangling{Rule: r, Former: former, Condition: danglingCondition(r, former, objects)}
		// The rules are compared in the fields of the former one. A rule with none of them is unrelated, unless it has a typing error.
		formerText, newText := former.textForFieldsOf(former), r.textForFieldsOf(former)
		sharesNoField := len(former.Conditions) > 0 && newText == ""
		if sharesNoField && !isMisspelled(edit.Condition, objects) {
			continue
		}
		distance := spelling.Edits(formerText, newText)
		winsTie := distance == shortest && closest.refersToNothing()
		if distance < shortest || winsTie {
			closest, shortest = edit, distance
		}
	}
	return closest
}

// danglingCondition returns a new condition of a rule that looks like a mistake, or the zero value. It does if it selects no object and
// resembles a typing error, or if a rule that publishes selects no object any more. Any other edit is intended.
func danglingCondition(r, former Rule, objects Objects) Condition {
	added := filter(r.Conditions, func(c Condition) bool { return !slices.Contains(former.Conditions, c) })
	unmatched := filter(added, func(c Condition) bool { return !objects.Selects(r.only(c)) })
	if len(added) > 0 && !r.drops() && !objects.Selects(r) {
		return slices.Concat(unmatched, added)[0] // each condition may select objects, but not their combination
	}
	for _, c := range unmatched {
		isRemovedWithTypo := func(value string) bool {
			return !slices.Contains(r.Values(c.Field), value) && spelling.IsTypoOfReplaced(c.Value, value)
		}
		if isMisspelled(c, objects) || slices.ContainsFunc(former.Values(c.Field), isRemovedWithTypo) {
			return c
		}
	}
	return Condition{}
}

func isMisspelled(c Condition, objects Objects) bool { return correctSpelling(c, objects) != "" }

// closestValue returns the value that was probably meant, or "".
func closestValue(edit Dangling, objects Objects) string {
	isNotInRule := func(value string) bool { return !slices.Contains(edit.Rule.Values(edit.Field), value) }
	values := filter(slices.Concat(edit.Former.Values(edit.Field), objects.Values(edit.Field)), isNotInRule)
	if len(values) == 0 {
		return ""
	}
	return cmp.Or(spelling.Nearest(edit.Value, values), values[0])
}

func idsOf(rules []Rule) (ids []uint32) {
	for _, r := range rules {
		ids = append(ids, r.id())
	}
	return ids
}

func filter[T any](all []T, keeps func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(value T) bool { return !keeps(value) })
}
