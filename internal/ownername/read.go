package ownername

import "slices"

// Text is an ownership record.
type Text struct{ Name, Owner string }

// Match is a record that an ownership record describes, or may describe.
type Match struct {
	Reading
	Certainty Certainty
}

// Certainty is how well a Match is supported.
type Certainty int8

// The certainties, from the lowest to the highest.
const (
	Missing    Certainty = iota // the record does not exist: it was deleted, or is about to be created
	Doubtful                    // the record exists, but the ownership record may well be a leftover of a Missing one
	Ambiguous                   // another record fits as well
	Guessed                     // the record fits best, with other flags than the configured ones
	Configured                  // the record fits best, with the configured flags
)

// AllowsDeletion reports whether the record may be deleted as the owner's. A guessed suffix or wildcard is not enough, because a-www-old
// and a-any can always be leftovers of the hosts www-old and any.
func (m Match) AllowsDeletion() bool {
	return m.Certainty == Configured || m.Certainty == Guessed && m.IsLiteral()
}

// IsPlausible reports whether the record counts as the owner's, unless it has a better ownership record. An affix without a type does not
// count, because it would include the manual records of the host.
func (m Match) IsPlausible() bool {
	return m.Form == AsConfigured || m.IsLiteral() || m.Certainty > Doubtful && m.Type != AnyType
}

// IsLiteral reports whether the host is the whole name of the ownership record, or all that follows the type.
func (r Reading) IsLiteral() bool {
	return (r.Form == Prefixed || r.Form == SameName) && r.Affix.Wildcard == ""
}

// Read returns the matches of each ownership record of a zone: at least one, and the most likely first. exists reports whether the zone has
// a record, other than an ownership record, that the text with an index could describe. Its type can be AnyType.
//
// The most likely reading that exists is chosen. The other ownership records of the same owner confirm it or put it in doubt, because an
// external-dns names all of them in the same way.
func Read(texts []Text, configured Format, exists func(text int, host, typ string) bool) [][]Match {
	usages := map[string]usage{}
	found := make([]candidates, len(texts))
	for i, text := range texts {
		if usages[text.Owner] == nil {
			usages[text.Owner] = usage{}
		}
		found[i] = usages[text.Owner].collect(text.Name, configured, func(r Reading) bool { return exists(i, r.Host, r.Type) })
	}
	matches := make([][]Match, len(texts))
	for i, text := range texts {
		matches[i] = usages[text.Owner].choose(found[i])
	}
	return matches
}

// candidates contains the readings of one name, with the most likely first.
type candidates struct {
	existing []Reading
	missing  []Reading // those that are more likely than all existing ones
	unlikely []Reading // the other missing ones
}

// usage contains the hosts that exist for one owner's ownership records, by the scheme that leads to them.
type usage map[scheme]map[string]bool

// scheme is what the names of all ownership records of an external-dns have in common.
type scheme struct {
	prefix, suffix string
	hasType        bool
}

func (r Reading) scheme() scheme { return scheme{r.Affix.Prefix, r.Affix.Suffix, r.Type != AnyType} }

// fitsAnyLeftover reports whether r takes an arbitrary label for a wildcard. Such a reading says nothing about the owner's scheme.
func (r Reading) fitsAnyLeftover() bool {
	return r.Form == Unusual && r.Affix.Wildcard != "" && !isCommonReplacement(r.Affix.Wildcard)
}

// established is the number of hosts from which a scheme is beyond doubt. A large zone then needs one lookup for each ownership record.
const established = 100

// count returns the number of hosts that support the scheme of a reading.
func (u usage) count(r Reading) int { return len(u[r.scheme()]) }

func (u usage) add(r Reading) {
	if u[r.scheme()] == nil {
		u[r.scheme()] = map[string]bool{}
	}
	if !r.fitsAnyLeftover() && u.count(r) < established {
		u[r.scheme()][r.Host] = true
	}
}

// collect looks up the readings of a name, and counts those that exist.
func (u usage) collect(txtName string, configured Format, exists func(Reading) bool) (c candidates) {
	lookUp := func(r Reading) {
		switch {
		case exists(r):
			c.existing = append(c.existing, r)
			u.add(r)
		case r.Form >= Unusual || r.Type == AnyType && (c.missing != nil || c.existing != nil):
			// Nearly every name has such readings, so they only count if the record exists.
		case c.existing == nil:
			c.missing = append(c.missing, r)
		default:
			c.unlikely = append(c.unlikely, r)
		}
	}
	for r := range configured.Readings(txtName) {
		lookUp(r)
	}
	for form := Prefixed; form <= Joined && (c.existing == nil || u.count(c.existing[0]) < established); form++ {
		for _, r := range readingsIn(form, txtName) {
			lookUp(r)
		}
	}
	return c
}

func (u usage) choose(c candidates) (matches []Match) {
	// An unusual scheme that fits only once is a coincidence, if the owner's other ownership records show that this one is a leftover.
	if slices.ContainsFunc(c.missing, func(r Reading) bool { return u.count(r) > 0 }) {
		c.existing = slices.DeleteFunc(c.existing, func(r Reading) bool { return r.Form >= Unusual && u.count(r) <= 1 && !r.fitsAnyLeftover() })
	}
	if len(c.existing) > 0 {
		matches = u.chooseExisting(c)
		if matches[0].AllowsDeletion() {
			return matches
		}
	}
	for _, r := range c.missing {
		matches = appendNew(matches, Match{r, Missing})
	}
	return matches
}

func (u usage) chooseExisting(c candidates) []Match {
	best := c.existing[0]
	matches := []Match{{best, Guessed}}
	if best.Form == AsConfigured {
		matches[0].Certainty = Configured
	} else if slices.ContainsFunc(c.missing, func(deleted Reading) bool { return u.mayBeLeftover(deleted, best) }) {
		matches[0].Certainty = Doubtful
	}
	if slices.ContainsFunc(c.unlikely, func(r Reading) bool { return r.scheme() != best.scheme() && u.count(r) >= u.count(best) }) {
		matches[0].Certainty = min(matches[0].Certainty, Ambiguous)
	}
	for _, other := range c.existing[1:] {
		isLonger := len(other.Host) > len(best.Host)
		isBetter := u.count(other) > max(u.count(best), 1)
		isAsGood := u.count(other) == u.count(best) && (other.Form < Unusual || isLonger)
		if !isBetter && !isAsGood || !other.competesWith(best) {
			continue
		}
		shared := min(matches[0].Certainty, Ambiguous)
		matches[0].Certainty = shared
		switch {
		case other.fitsAnyLeftover():
			matches = appendNew(matches, Match{other, Doubtful})
		case isBetter:
			matches = appendNew(matches, Match{other, Ambiguous})
		case other.Affix.Wildcard != "" || isLonger: // the owner of www-api alone does not block www
			matches = appendNew(matches, Match{other, shared})
		}
	}
	return matches
}

// competesWith reports whether r is a reason to doubt a more likely reading, if the owner uses its scheme.
func (r Reading) competesWith(best Reading) bool {
	if r.fitsAnyLeftover() && (r.Type == AnyType || r.scheme() == best.scheme()) {
		return false
	}
	return r.Host != best.Host
}

// mayBeLeftover reports whether an ownership record may be that of a deleted record, and not of an existing one. a-b-a-www is the host
// b-a-www without a prefix, or www with the prefix a-b-. The latter only counts if the owner uses that prefix more than once.
func (u usage) mayBeLeftover(deleted, existing Reading) bool {
	if existing.fitsAnyLeftover() || deleted.scheme() == existing.scheme() {
		return existing.fitsAnyLeftover()
	}
	onlyPrefixDiffers := existing.Form == Prefixed && deleted.Affix.Suffix == ""
	return u.count(existing) <= 1 || !onlyPrefixDiffers && u.count(deleted) > u.count(existing)
}

func appendNew(matches []Match, m Match) []Match {
	if slices.ContainsFunc(matches, func(known Match) bool { return known.Host == m.Host && known.Type == m.Type }) {
		return matches
	}
	return append(matches, m)
}
