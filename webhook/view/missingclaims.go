package view

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spokedns/spokedns/webhook/claim"
)

// claimsFor returns the objects that request names. It first fetches those that external-dns reports and the index does not have yet.
func claimsFor(ctx context.Context, index Claims, in *request) (claim.Facts, error) {
	if index == nil {
		return nil, nil
	}
	if err := index.Synced(); err != nil {
		return nil, fmt.Errorf("the webhook has not read all Kubernetes objects yet: %w", err)
	}
	facts := index.Snapshot()
	refs := missingClaims(in, facts)
	if len(refs) == 0 {
		return facts, nil
	}
	if err := cmp.Or(index.Resolve(ctx, refs), index.Synced()); err != nil {
		return nil, fmt.Errorf("look up claims: %w", err)
	}
	return index.Snapshot(), nil
}

// missingClaims returns the objects that the endpoints refer to, and that are missing or incomplete in facts.
func missingClaims(in *request, facts claim.Facts) []claim.Ref {
	var missing []claim.Ref
	for e := range in.all() {
		ref, ok := claim.ParseRef(e.Object)
		if !ok {
			continue
		}
		if c := facts.ByRef(ref); c != nil && c.Unknown == "" {
			continue
		}
		// The CRD of an unwatched kind may just have been installed. If the kind is unwatched for another reason, reading would fail.
		isWatched, whyUnwatched := facts.Watched(ref.Kind)
		lacksCRD := whyUnwatched == ""
		if isWatched || lacksCRD {
			missing = append(missing, ref)
		}
	}
	return missing
}
