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
	// anyQuoted reports that a listed value has quotes, which proves that the provider keeps them. unquotedOwner reports that an ownership
	// record has no quotes. This suggests that the provider removes quotes, because external-dns always writes them there.
	anyQuoted, unquotedOwner bool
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

// spelling returns how existing values are sent. learned is what earlier requests have shown.
func (t *listedTexts) spelling(learned spelling) spelling {
	switch {
	case t.anyQuoted:
		return asListed
	case t.unquotedOwner:
		return cmp.Or(learned, inQuotes)
	}
	return cmp.Or(learned, asListed)
}

// keep restores the listed spelling of the values that an update does not change. It does nothing if the provider may remove quotes,
// because such a provider could split the values at their spaces.
func (t *listedTexts) keep(key backend.Key, e endpoint) endpoint {
	for _, listed := range t.byKey[key] {
		quoted := backend.QuoteText(backend.Text(listed))
		if i := slices.Index(e.Targets, quoted); i >= 0 && t.anyQuoted {
			e.Targets[i] = listed
		}
	}
	return e
}

// learnSpelling notes whether the provider has removed the quotes of a record that a request has created.
func (r *sentRequest) learnSpelling(texts *listedTexts) {
	b := r.call.backend
	createdText := func(w write) bool { return w.current == nil && texts.byKey[w.Key()] != nil }
	if !texts.anyQuoted && slices.ContainsFunc(r.writes, createdText) {
		b.spelling = cmp.Or(b.spelling, inQuotes)
	}
}

// tryOtherSpelling retries units (changes that are made together) with the other quoting of their old TXT values, if an accepted request
// has left these values in the zone and the quoting may be the cause.
func (a *applyCall) tryOtherSpelling(ctx context.Context, names []string, used spelling) error {
	hasNoOldText := func(w write) bool { return w.Key().Type != "TXT" || w.current == nil }
	failedForOtherReason := func(name string) bool { return slices.ContainsFunc(a.pending[name].writes, hasNoOldText) }
	left := slices.DeleteFunc(a.remaining(names), failedForOtherReason)
	if a.existing.texts.anyQuoted || len(left) == 0 {
		return errNotListed
	}

	before := a.backend.spelling
	a.backend.spelling = asListed
	if used == asListed {
		a.backend.spelling = inQuotes
	}
	if err := a.write(ctx, ctx, left, everyWrite); err != nil {
		a.backend.spelling = before
		return err
	}
	if len(a.remaining(names)) > 0 {
		return errNotListed
	}
	return nil
}
