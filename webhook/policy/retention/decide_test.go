package retention

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/claim"
)

const ownValue, otherValue, hubValue = "10.0.0.1", "10.0.0.2", "203.0.113.10"

// own returns the object for which the record was published.
func own(s State, r Result) Object {
	return Object{Ref: claim.Ref{Name: "own"}, State: s, Ruling: Ruling{Result: r, Cause: Held}, Own: true, Values: []string{ownValue}}
}

// other returns another object that requests the same name.
func other(s State, r Result) Object {
	return Object{Ref: claim.Ref{Name: "other"}, State: s, Ruling: Ruling{Result: r, Cause: Held}, Values: []string{otherValue}}
}

func TestTheReasonNamesAnExcludedSuccessor(t *testing.T) {
	successor := other(Reported, Excluded)
	successor.Reason = "rule 2 drops it"
	got := Decide(&Record{Values: []string{hubValue}, Unrequested: "no object requests it"}, []Object{successor})
	if got.Cause != NoObjectLeft || !strings.HasSuffix(got.Reason, "other requests it now, and rule 2 drops it") {
		t.Errorf("got %+v", got)
	}
}

// The cause for keeping or deleting a record follows from the record and the objects of its name.
func TestDecide(t *testing.T) {
	hub := Record{Values: []string{hubValue}}    // rewritten to the hub's address
	direct := Record{Values: []string{ownValue}} // with the address of its own object
	foreign := Record{Values: hub.Values, Author: BackupOrOther}
	manual := Record{Values: hub.Values, Author: User}
	cloned := Record{Values: hub.Values, OtherCluster: "its heartbeat"}
	unreported := Record{Object: claim.Ref{Name: "own"}, IsUnreported: true}
	excluded := own(Reported, Excluded)
	waiting := other(AwaitsAddress, Wanted)

	for name, c := range map[string]struct {
		record  Record
		objects []Object
		want    Cause
	}{
		"local: it awaits an address":    {Record{IsStateless: true}, []Object{waiting}, NoObjectLeft},
		"local: a refused replacement":   {Record{IsStateless: true, Replacement: ReplacementNotStorable}, nil, NoObjectLeft},
		"local: a replacement":           {Record{IsStateless: true, Replacement: ReplacementRequested}, nil, Replaced},
		"local: a manual record":         {Record{IsStateless: true, Author: User}, nil, OtherPublisher},
		"no object":                      {hub, nil, NoObjectLeft},
		"its object is excluded":         {hub, []Object{excluded}, ExcludedByRule},
		"it is also filtered out":        {hub, []Object{own(FilteredOut, Excluded)}, ExcludedByRule},
		"another object is excluded":     {hub, []Object{other(Reported, Excluded)}, NoObjectLeft},
		"a successor keeps the hub":      {hub, []Object{excluded, waiting}, ObjectIncomplete},
		"but not an excluded address":    {direct, []Object{excluded, waiting}, ExcludedByRule},
		"no address is allowed":          {Record{Values: hub.Values, Forbidden: hub.Values}, []Object{waiting}, ExcludedByRule},
		"its router has no target":       {direct, []Object{own(WithoutAddress, Wanted)}, ObjectIncomplete},
		"another router has none":        {direct, []Object{other(WithoutAddress, Wanted)}, NoObjectLeft},
		"its object is omitted":          {direct, []Object{own(Omitted, Wanted)}, NotSelected},
		"another object is omitted":      {direct, []Object{other(Omitted, Wanted)}, NoObjectLeft},
		"its object is invalid":          {direct, []Object{own(Invalid, Wanted)}, Held},
		"another object is invalid":      {direct, []Object{other(Invalid, Wanted)}, NoObjectLeft},
		"the watch is interrupted":       {Record{Interrupted: "EOF"}, []Object{own(Omitted, Wanted)}, Held},
		"the longest cause applies":      {direct, []Object{own(Unreadable, Unknown), waiting}, Held},
		"its CRD is missing":             {direct, []Object{own(KindMissing, Wanted)}, DefinitionMissing},
		"it is replaced":                 {Record{Replacement: ReplacementRequested}, []Object{waiting}, Replaced},
		"its replacement is refused":     {Record{Replacement: ReplacementNotStorable}, nil, ReplacementRefused},
		"its replacement is omitted":     {Record{Replacement: ReplacementOmitted}, nil, ReplacementUnwritten},
		"a user's record is excluded":    {manual, []Object{excluded}, OtherPublisher},
		"a user's record is replaced":    {Record{Author: User, Replacement: ReplacementRequested}, nil, Replaced},
		"unreported, its object is gone": {unreported, nil, NoObjectLeft},
		"unreported, it is excluded":     {unreported, []Object{own(Omitted, Excluded)}, ExcludedByRule},
		"unreported, with a successor":   {unreported, []Object{own(Omitted, Excluded), other(Omitted, Wanted)}, Held},
		"unreported, of no object":       {Record{IsUnreported: true}, nil, Held},
		"unreported and unwatched":       {Record{IsUnreported: true, Object: unreported.Object, Interrupted: "EOF"}, nil, Held},
		"a webhook in front deletes":     {Record{IsRevoked: true}, []Object{waiting}, ExcludedByRule},
		"a clone lacks its object":       {cloned, nil, OtherCluster},
		"a clone excludes it":            {cloned, []Object{excluded}, OtherCluster},
		"a clone filters it out":         {cloned, []Object{own(FilteredOut, Wanted)}, OtherCluster},
		"a clone awaits an address":      {cloned, []Object{waiting}, OtherPublisher},
		"a clone holds it":               {cloned, []Object{own(Unreadable, Unknown)}, OtherPublisher},
		"a clone replaces it":            {Record{OtherCluster: "its heartbeat", Replacement: ReplacementRequested}, nil, Replaced},
		"it has appeared in a clone":     {Record{OtherCluster: "its heartbeat", Author: BackupOrOther}, nil, OtherPublisher},
		"it has appeared":                {foreign, nil, OtherPublisher},
		"it is restored and excluded":    {foreign, []Object{excluded}, ExcludedByRule},
		"another instance selects it":    {foreign, []Object{own(Omitted, Excluded)}, OtherPublisher},
	} {
		if got := Decide(&c.record, c.objects); got.Cause != c.want {
			t.Errorf("%s: got %+v, want cause %d", name, got, c.want)
		}
	}
}

func TestAnExcludedObjectCanAlsoBeFilteredOut(t *testing.T) {
	for name, c := range map[string]struct {
		objects []Object
		want    Ground
	}{
		"it is reported":            {[]Object{own(Reported, Excluded)}, Undecided},
		"it is omitted":             {[]Object{own(Omitted, Excluded)}, Filtered},
		"it is filtered out":        {[]Object{own(FilteredOut, Excluded)}, Filtered},
		"another object is omitted": {[]Object{own(Reported, Excluded), other(Omitted, Excluded)}, Undecided},
	} {
		if got := Decide(&Record{Values: []string{ownValue}}, c.objects); got.Cause != ExcludedByRule || got.AlsoApplies != c.want {
			t.Errorf("%s: got %+v, want an exclusion with the second ground %q", name, got, c.want)
		}
	}
}

func TestAKeptRecordLosesTheAddressOfAnExcludedObject(t *testing.T) {
	record := &Record{Values: []string{ownValue, otherValue}}
	got := Decide(record, []Object{own(Reported, Excluded), other(Reported, Unknown)})
	if got.Cause != Held || !slices.Equal(got.Remaining(record.Values), []string{otherValue}) {
		t.Errorf("got %+v, want the record held with only %s", got, otherValue)
	}
}

// checkLaws checks what must hold for every decision, with a random record and random objects. The record was published for the first one.
func checkLaws(t *rapid.T) {
	const lastState, lastResult, lastReplacement = KindMissing, Unknown, ReplacementNotStorable
	values := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{ownValue, otherValue, hubValue}), 1, 2, rapid.ID)
	objects := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) Object {
		state := State(rapid.IntRange(0, int(lastState)).Draw(t, "state"))
		result := Result(rapid.IntRange(0, int(lastResult)).Draw(t, "result"))
		o := other(state, result)
		o.Cause = rapid.SampledFrom([]Cause{ObjectIncomplete, Held}).Draw(t, "cause")
		o.Values = values.Draw(t, "own values")
		return o
	}), 1, 4).Draw(t, "objects")
	objects[0].Own = true
	record := &Record{Values: values.Draw(t, "values")}
	record.Replacement = Replacement(rapid.IntRange(0, int(lastReplacement)).Draw(t, "replacement"))
	forbiddenCount := rapid.IntRange(0, len(record.Values)-1).Draw(t, "forbidden") // at least one value is allowed
	record.Forbidden = record.Values[:forbiddenCount]

	got := Decide(record, objects)
	isOwnExcluded := objects[0].Result == Excluded
	if got.MustGo() && !isOwnExcluded && record.Replacement != ReplacementRequested {
		t.Errorf("the record is deleted at once without evidence: %+v", got)
	}

	allExcluded := !slices.ContainsFunc(objects, func(o Object) bool { return o.Result != Excluded })
	if allExcluded && record.Replacement == NoReplacement && got.Cause != ExcludedByRule {
		t.Errorf("an excluded record is kept: %+v", got)
	}
	if record.Replacement == ReplacementNotStorable && !isOwnExcluded && got.Cause != ReplacementRefused {
		t.Errorf("the record does not wait for its replacement: %+v", got)
	}
	if len(got.Remaining(record.Values)) == 0 {
		t.Errorf("a kept record has no value: %+v", got)
	}
	if got.Cause != Replaced && len(got.Remaining(record.Forbidden)) > 0 {
		t.Errorf("the record keeps a forbidden address while its deletion waits or is blocked: %+v", got)
	}
	if again := Decide(record, rapid.Permutation(objects).Draw(t, "order")); again.Cause != got.Cause {
		t.Errorf("the order of the objects changes %+v to %+v", got, again)
	}

	record.OtherCluster = "its heartbeat"
	if beside := Decide(record, objects); beside.Cause < ReplacementUnwritten && beside.Cause != Replaced || beside.Withdrawn != nil {
		t.Errorf("the record of another cluster is not kept as it is: %+v", beside)
	}
}

func TestLaws(t *testing.T) { rapid.Check(t, checkLaws) }

func FuzzLaws(f *testing.F) { f.Fuzz(rapid.MakeFuzz(checkLaws)) }
