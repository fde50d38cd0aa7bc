package doctor

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/webhook/backend"
)

// marker is the beginning of the test record's name and value.
const marker = "spokedns-doctor-"

// checkWrite creates, changes, queries and deletes a record. Its name depends on the owner ID, so that clusters do not disturb each other,
// and the next run finds a record that a killed process has left.
func (z *zone) checkWrite(ctx context.Context) {
	key := z.testRecordKey()
	if err := z.Limits().Check(z.zone, backend.RRset{Key: key, Values: []string{marker}}); err != nil {
		z.add(skipped, "write", "the backend cannot store the test record: "+err.Error(), "")
		return
	}

	interrupt.NeedsCleanup(ctx)
	leftOver := ownRecord(z.records, key)
	current, err := z.put(ctx, key, leftOver)
	if err == nil {
		current, err = z.put(ctx, key, current) // changes the value
	}
	if err == nil {
		z.checkPrimaries("write")
		z.checkAnswers(ctx, current)
	} else {
		z.add(failed, "write", err.Error(), fixFor(err, z.View)+". If only a subdomain may be changed, add --below")
	}

	wasListed, cleanupErr := z.deleteTestRecord(ctx, key)
	mayStoreNoText := z.View.Backend.Kind == "chain" && z.file.ExternalDNS.Registry != "txt"
	switch {
	case cleanupErr != nil:
		z.add(failed, "write", key.String()+" may be left: "+cleanupErr.Error(),
			fixFor(cleanupErr, z.View)+", then repeat --write")
	case err != nil: // reported above
	case !wasListed && mayStoreNoText:
		z.add(skipped, "write", key.String()+" was accepted, but is not listed: the provider stores no TXT records, or makes a dry run", "")
	case !wasListed:
		z.add(failed, "write", key.String()+" was accepted, but is not listed", "check whether the provider makes a dry run, or filters names")
	default:
		z.add(passed, "write", key.String()+" was created, changed and deleted", "")
	}
}

// deleteTestRecord deletes the record, even if ctx has ended. A failed request may have taken effect, so only a new listing shows what is
// to be deleted.
func (z *zone) deleteTestRecord(ctx context.Context, key backend.Key) (wasListed bool, err error) {
	err = z.retry(context.WithoutCancel(ctx), func(ctx context.Context) error {
		if cache, hasCache := z.Backend.(backend.Refresher); hasCache {
			if err := cache.Refresh(ctx, z.zone, []backend.Key{key}); err != nil {
				return err
			}
		}
		records, listErr := z.List(ctx, z.zone)
		record := ownRecord(records, key)
		wasListed = record != nil
		if !wasListed {
			return listErr
		}
		return z.Apply(ctx, z.zone, []backend.Change{{Old: record}})
	})
	return wasListed, err
}

// testRecordKey returns the name and type of the test record. It is in the last domain of --below that belongs to the zone, otherwise in
// a domain to which the view's filter limits the zone, otherwise directly in the zone.
func (z *zone) testRecordKey() backend.Key {
	hash := sha256.Sum256([]byte(z.file.ExternalDNS.TXTOwnerID))
	domain := z.zone
	var included []string // the credentials may only allow these
	if filter := z.View.DomainFilter; filter != nil && !filter.Names().Match(z.zone) {
		included = filter.Domains()
	}
	for _, below := range slices.Concat(included, z.Below) {
		if name, err := backend.Name(below); err == nil && backend.InZone(name, z.zone) {
			domain = name
		}
	}
	shortHash := hash[:4]
	return backend.Key{Name: fmt.Sprintf("_%s%x.%s", marker, shortHash, domain), Type: "TXT"}
}

// ownRecord returns the test record, or nil. A record with other values belongs to somebody else.
func ownRecord(records []backend.RRset, key backend.Key) *backend.RRset {
	isForeign := func(value string) bool { return !strings.HasPrefix(value, marker) }
	for i, r := range records {
		if r.Key == key && !slices.ContainsFunc(r.Values, isForeign) {
			return &records[i]
		}
	}
	return nil
}

// put creates the record, or replaces it, with a new value. A sent request is never canceled, or the cleanup could overtake it.
func (z *zone) put(ctx context.Context, key backend.Key, old *backend.RRset) (*backend.RRset, error) {
	sets := []backend.RRset{{Key: key, TTL: z.Limits().Clamp(0), Values: []string{marker + rand.Text()}}} // 0: the default TTL
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	err := z.retry(context.WithoutCancel(ctx), func(ctx context.Context) error {
		if adjuster, ok := z.Backend.(backend.Adjuster); ok {
			adjusted, err := adjuster.Adjust(ctx, z.zone, sets)
			if err != nil {
				return err
			}
			copy(sets, adjusted)
		}
		return z.Apply(ctx, z.zone, []backend.Change{{Old: old, New: &sets[0]}})
	})
	return &sets[0], err
}
