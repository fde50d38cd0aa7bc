package tenancy

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Claimant is an object that requests a title.
type Claimant struct {
	Namespace string    // never ""
	Name      string    // orders the objects of one namespace and age
	Created   time.Time // zero if it is unknown
	Match     Match

	// Guards is the position, from 1, of the title in Guard.Titles that the object owns. It is 0 if the object requests the title itself.
	Guards int
	// Carries are the other namespaces whose traffic the object only carries.
	Carries []string

	IsLeaving   bool // it is deleted, and only waits for its finalizers
	IsImplied   bool // it only has the name from a certificate or a listener
	IsBeside    bool // it requests no address, but only records such as TXT
	LacksAnswer bool // it waits for its address
	Repeats     bool // its namespace requests all records besides addresses that the owner still requests
}

// Match is how the answer that a Claimant requests compares with the published one.
type Match int8

// The values of Match.
const (
	Differs   Match = iota
	SameViews       // it requests other addresses, in the views that have some
	Includes        // it requests all published addresses, with other settings or records
	Identical       // it requests the same answer in all views, with the same provider settings
)

// Contest is a title at one moment.
type Contest struct {
	// Tenure is that of the last Outcome. If none is remembered, the caller sets its Owner from the published records.
	Tenure     Tenure
	Claimants  []Claimant // those that are allowed to publish the name
	Prevails   bool       // see Guard
	HasAddress bool       // the Owner had addresses until this decision
	Now        time.Time
	Delay      time.Duration // how long the answer of a deleted object stays
}

// Outcome is the result of a Contest.
type Outcome struct {
	Tenure Tenure
	// Holder is the index of the claimant by which the Owner has the title. It is -1 if the title is free, or waits for an owner whose
	// objects are gone. The published answer then stays.
	Holder int
	// IsOpen means that the Holder was chosen among several namespaces now. Tied are those of them that only lose by their names, or by an
	// unknown age.
	IsOpen bool
	Tied   []string
}

// Decide returns who has the title. It changes no argument.
func (c Contest) Decide() Outcome {
	out := c.decide(c.Tenure.at(c.Now))
	if carried := c.carriedBy(out.Tenure.Owner); carried >= 0 {
		out.Tenure, out.Holder = out.Tenure.passedTo(c.Claimants[carried].Namespace), carried
	}
	out.Tied = slices.DeleteFunc(out.Tied, func(namespace string) bool { return namespace == out.Tenure.Owner || c.carriedBy(namespace) >= 0 })
	if evicted := out.Tenure.Evicted; evicted == out.Tenure.Owner || c.first(out.Tenure, in(evicted)) < 0 {
		out.Tenure.Evicted = ""
	}
	return out
}

// decide is Decide before the owner yields to those whose traffic it carries.
func (c Contest) decide(t Tenure) Outcome {
	hasReturned := func(x Claimant) bool {
		return t.rankOf(x) < len(t.Former) && c.isEligible(x) && !x.LacksAnswer && x.Carries == nil
	}
	if returned := c.first(t, hasReturned); returned >= 0 {
		return c.passed(t, returned)
	}

	holder := c.first(t, in(t.Owner))
	switch {
	case t.Owner == "":
		return c.choose(t, c.isEligible, func(Claimant) bool { return true })
	case holder < 0 || c.Claimants[holder].IsLeaving:
		return c.afterDeletion(t, holder)
	case c.first(t, in(t.Owner), c.isEligible) < 0: // a guardian prevails
		return c.choose(t, c.isEligible)
	}
	if c.first(t, in(t.Owner), requestsAddress) < 0 {
		return c.withoutAddress(t, holder)
	}
	t.Left = time.Time{}
	return Outcome{Tenure: t, Holder: holder}
}

func requestsAddress(x Claimant) bool { return !x.IsBeside && !x.IsLeaving }

// withoutAddress decides about a title whose owner only requests records such as TXT. If it has just given up its addresses, it may be
// moving. So the title passes to a namespace that has served these addresses, too, or has a copy of the remaining records.
func (c Contest) withoutAddress(t Tenure, holder int) Outcome {
	if c.HasAddress {
		t = t.withFormer(Departure{Namespace: t.Owner, At: c.Now, HadAddress: true})
	}
	t.Left = time.Time{}
	continuesIt := func(x Claimant) bool { return x.Match >= Includes || x.Repeats && !x.LacksAnswer }
	next, rank := c.first(t, requestsAddress, c.isEligible, continuesIt), t.rank(t.Owner)
	if next < 0 || rank == len(t.Former) {
		return Outcome{Tenure: t, Holder: holder}
	}
	if t.Left = t.Former[rank].At; c.Claimants[next].Match != Identical && c.Now.Before(t.Due(c.Delay)) {
		return Outcome{Tenure: t, Holder: holder}
	}
	t.Owner = ""
	return c.passed(t, next)
}

// afterDeletion decides about a title whose owner has no object left. leaving is one that waits for its finalizers, or -1.
func (c Contest) afterDeletion(t Tenure, leaving int) Outcome {
	isSuccessor := func(x Claimant) bool { return c.isEligible(x) && (leaving < 0 || !x.LacksAnswer && x.Guards == 0) }
	next := c.first(t, isSuccessor)
	if best := c.first(t, c.isEligible); next >= 0 && c.compareRights(t, c.Claimants[best], c.Claimants[next]) < 0 {
		next = -1 // the name works for now, so it can wait until the better successor has its address
	}
	if next < 0 && leaving >= 0 {
		t.Left = time.Time{}
		return Outcome{Tenure: t, Holder: leaving}
	}
	if t.Left.IsZero() {
		t.Left = c.Now
	}
	if rank := t.rank(t.Owner); rank < len(t.Former) { // its addresses have gone first
		t.Left = t.Former[rank].At
	}
	if next >= 0 && c.Claimants[next].Carries != nil { // it would pass the title on at once
		next = c.carriedBy(c.Claimants[next].Namespace)
	}
	changesNothing := next >= 0 && c.Claimants[next].Match == Identical
	if c.Now.Before(t.Due(c.Delay)) && !changesNothing {
		return Outcome{Tenure: t, Holder: leaving}
	}
	t = t.withFormer(Departure{Namespace: t.Owner, At: t.Left, HadAddress: c.HasAddress}).at(c.Now)
	t.Owner, t.Left = "", time.Time{}
	return c.choose(t, isSuccessor, func(Claimant) bool { return true })
}

// choose gives the title to the first claimant that meets the first of some conditions that any claimant meets.
func (c Contest) choose(t Tenure, conditions ...func(Claimant) bool) Outcome {
	for _, isCandidate := range conditions {
		chosen := c.first(t, isCandidate)
		if chosen < 0 {
			continue
		}
		if interim := c.interimFor(t, c.Claimants[chosen]); interim >= 0 {
			return c.passed(t, interim)
		}
		out, winner := c.passed(t, chosen), c.Claimants[chosen]
		for _, x := range c.Claimants {
			if x.Namespace == winner.Namespace || !isCandidate(x) || x.Guards > 0 && c.Prevails {
				continue
			}
			out.IsOpen = true
			isAsOld := x.Created.IsZero() || x.Created.Equal(winner.Created)
			if isAsOld && c.compareRights(t, x, winner) == 0 && !slices.Contains(out.Tied, x.Namespace) {
				out.Tied = append(out.Tied, x.Namespace)
			}
		}
		slices.Sort(out.Tied)
		return out
	}
	return Outcome{Tenure: t, Holder: -1}
}

// interimFor returns a claimant that is leaving, and answers for a free title until the winner's namespace can. It returns -1 for none.
func (c Contest) interimFor(t Tenure, winner Claimant) int {
	hasAnswer := func(x Claimant) bool { return !x.LacksAnswer && x.Carries == nil && !x.IsBeside }
	if !winner.LacksAnswer || c.Prevails || t.rankOf(winner) < len(t.Former) || c.first(t, in(winner.Namespace), hasAnswer) >= 0 {
		return -1
	}
	return c.first(t, hasAnswer, func(x Claimant) bool { return x.IsLeaving && t.rank(x.Namespace) == len(t.Former) })
}

func (c Contest) passed(t Tenure, to int) Outcome {
	return Outcome{Tenure: t.passedTo(c.Claimants[to].Namespace), Holder: to}
}

// carriedBy returns the claimant to which a namespace yields, or -1 if one of its objects has the title for itself.
func (c Contest) carriedBy(namespace string) int {
	var carried []string
	for _, x := range c.Claimants {
		if x.Namespace == namespace && x.Carries == nil {
			return -1
		}
		if x.Namespace == namespace {
			carried = append(carried, x.Carries...)
		}
	}
	return c.first(c.Tenure, c.isEligible, func(x Claimant) bool { return x.Carries == nil && slices.Contains(carried, x.Namespace) })
}

// isEligible reports whether the title can pass to a claimant.
func (c Contest) isEligible(x Claimant) bool {
	isGuardian := func(other Claimant) bool { return other.Guards > 0 }
	if c.Prevails && slices.ContainsFunc(c.Claimants, isGuardian) {
		return isGuardian(x)
	}
	return !x.IsLeaving
}

func in(namespace string) func(Claimant) bool {
	return func(x Claimant) bool { return x.Namespace == namespace }
}

// first returns the index of the claimant with the best right among those that meet all conditions, or -1.
func (c Contest) first(t Tenure, conditions ...func(Claimant) bool) int {
	best := -1
	for i, x := range c.Claimants {
		fails := func(condition func(Claimant) bool) bool { return !condition(x) }
		if slices.ContainsFunc(conditions, fails) {
			continue
		}
		if best < 0 || cmp.Or(c.compareRights(t, x, c.Claimants[best]), CompareAges(x, c.Claimants[best])) < 0 {
			best = i
		}
	}
	return best
}

// compareRights orders claimants by all that counts for more than age. The next owner is the one with which clients notice the least, so
// a namespace that has served the name together with the last owner comes before an older object with another answer. Among those, one
// with further records comes first, because the others lose nothing by that.
func (c Contest) compareRights(t Tenure, a, b Claimant) int {
	byGuard := 0
	if c.Prevails {
		byGuard = a.Guards - b.Guards
	}
	hasFurtherRecords := func(x Claimant) bool {
		return x.Match > Differs && slices.ContainsFunc(c.Claimants, func(y Claimant) bool { return y.Namespace == x.Namespace && y.IsBeside })
	}
	return cmp.Or(
		falseFirst(a.IsLeaving, b.IsLeaving), t.rankOf(a)-t.rankOf(b), byGuard,
		cmp.Compare(min(b.Match, Includes), min(a.Match, Includes)), falseFirst(hasFurtherRecords(b), hasFurtherRecords(a)),
		cmp.Compare(b.Match, a.Match), falseFirst(a.IsImplied, b.IsImplied),
	)
}

// CompareAges orders claimants by age, and then by name. Those of unknown age come last.
func CompareAges(a, b Claimant) int {
	return cmp.Or(
		falseFirst(a.Created.IsZero(), b.Created.IsZero()), a.Created.Compare(b.Created),
		strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name),
	)
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
