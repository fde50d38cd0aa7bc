package chain

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// listedTexts are the TXT values of a listing, as the provider spells them.
type listedTexts struct {
	byKey map[backend.Key][]string
	// anyQuoted reports that a listed value has quotes, which proves that the provider keeps them.
	anyQuoted bool
	// unquotedOwner reports that an ownership record has no quotes. This suggests that the provider removes quotes, because external-dns
	// always writes them there.
	unquotedOwner bool
}

func (t *listedTexts) add(key backend.Key, targets []string) {
	t.byKey[key] = append(t.byKey[key], targets...)
	for _, target := range targets {
		t.anyQuoted = t.anyQuoted || strings.HasPrefix(target, `"`)
		t.unquotedOwner = t.unquotedOwner || strings.HasPrefix(target, "heritage=external-dns")
	}
}

// spelling is how a provider expects existing TXT values. The providers for Cloudflare and OVH find a record by its listed content.
// The provider for rfc2136 lists values without quotes, but only finds a value with spaces if it is quoted.
type spelling int

const (
	unknownSpelling spelling = iota
	asListed
	inQuotes
)

func (s spelling) opposite() spelling {
	if s == asListed {
		return inQuotes
	}
	return asListed
}

// spellingToSend returns how existing values are sent. Proof in the listing comes first, then what was learned from earlier requests, and
// last what the listing suggests.
func (t *listedTexts) spellingToSend(learned spelling) spelling {
	switch {
	case t.anyQuoted:
		return asListed
	case t.unquotedOwner:
		return cmp.Or(learned, inQuotes)
	}
	return cmp.Or(learned, asListed)
}

// keepListedSpelling restores in e the listed spelling of the values that an update does not change.
func (t *listedTexts) keepListedSpelling(key backend.Key, e endpoint) endpoint {
	if !t.anyQuoted {
		return e // the provider may remove quotes, and would then split a value without them at its spaces
	}
	for _, listed := range t.byKey[key] {
		ourSpelling := backend.QuoteText(backend.Text(listed))
		if i := slices.Index(e.Targets, ourSpelling); i >= 0 {
			e.Targets[i] = listed
		}
	}
	return e
}

// learnSpelling reads the spelling from the listing after a request. New TXT values are always sent in quotes. If the request has created
// one, and still no value is listed with quotes, the provider removes them.
func (r *sentRequest) learnSpelling(texts *listedTexts) {
	b := r.call.backend
	createdText := func(w write) bool { return w.current == nil && texts.byKey[w.Key()] != nil }
	removesQuotes := !texts.anyQuoted && slices.ContainsFunc(r.writes, createdText)
	if removesQuotes && b.spelling == unknownSpelling {
		b.spelling = inQuotes
	}
}

// onlyChangesExistingText reports whether each remaining write of the unit updates or deletes a TXT record.
func (u *unit) onlyChangesExistingText() bool {
	for _, w := range u.writes {
		if w.Key().Type != "TXT" || w.current == nil {
			return false
		}
	}
	return true
}

// tryOtherSpelling handles a request that the provider has accepted, although the next listing lacks some of its changes. names identify
// the request's units (changes that are made together).
//
// The provider may not have found the old TXT values in the used spelling. So they are sent again in the other spelling, which the backend
// keeps if it works. The error is errNotListed if changes are still missing.
func (a *applyCall) tryOtherSpelling(ctx context.Context, names []string, used spelling) error {
	hasOtherChanges := func(name string) bool { return !a.pending[name].onlyChangesExistingText() }
	textUnits := slices.DeleteFunc(a.remaining(names), hasOtherChanges)
	isSpellingProven := a.existing.texts.anyQuoted
	if isSpellingProven || len(textUnits) == 0 {
		return errNotListed
	}

	before := a.backend.spelling
	a.backend.spelling = used.opposite()
	if err := a.finishUnits(ctx, textUnits); err != nil {
		a.backend.spelling = before
		return err
	}
	if len(a.remaining(names)) > 0 {
		return errNotListed
	}
	return nil
}
