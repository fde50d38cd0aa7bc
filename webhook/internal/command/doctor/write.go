package doctor

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/delegation"
)

// marker is the beginning of the test record's name and value.
const marker = "spokedns-doctor-"

// checkWrite creates, changes, queries and deletes a record. Its name depends on the owner ID, so that clusters do not disturb each other,
// and the next run finds a record that a killed process has left.
func (z *zone) checkWrite(ctx context.Context) {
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
	key := backend.Key{Name: fmt.Sprintf("_%s%x.%s", marker, hash[:4], domain), Type: "TXT"}
	if err := z.Limits().Check(z.zone, backend.RRset{Key: key, Values: []string{marker}}); err != nil {
		z.add(skipped, "write", "the backend cannot store the test record: "+err.Error(), "")
		return
	}
	current, err := z.put(ctx, key, ownRecord(z.records, key))
	if err == nil {
		current, err = z.put(ctx, key, current)
	}
	if err == nil {
		z.checkPrimaries("write")
		z.checkAnswers(ctx, current)
	} else {
		z.add(failed, "write", err.Error(), fixFor(err, z.View.Backend.Kind)+". If only a subdomain may be changed, add --below")
	}
	// A failed request may have taken effect, so only a new listing shows what is to be deleted.
	left := z.retry(context.WithoutCancel(ctx), func(ctx context.Context) error {
		records, err := z.List(ctx, z.zone)
		if current = ownRecord(records, key); current == nil {
			return err
		}
		return z.Apply(ctx, z.zone, []backend.Change{{Old: current}})
	})
	switch {
	case left != nil:
		z.add(failed, "write", key.String()+" may be left: "+left.Error(), fixFor(left, z.View.Backend.Kind)+", then repeat --write")
	case err == nil && current == nil:
		z.add(failed, "write", key.String()+" was accepted, but is not listed", "check whether the provider makes a dry run, or filters names")
	case err == nil:
		z.add(passed, "write", key.String()+" was created, changed and deleted", "")
	}
}

// ownRecord returns the test record, or nil. A record with other values belongs to somebody else.
func ownRecord(records []backend.RRset, key backend.Key) *backend.RRset {
	for i, r := range records {
		if r.Key == key && !slices.ContainsFunc(r.Values, func(value string) bool { return !strings.HasPrefix(value, marker) }) {
			return &records[i]
		}
	}
	return nil
}

// put creates the record, or replaces it, with a new value. A sent request is never canceled, or the cleanup could overtake it.
func (z *zone) put(ctx context.Context, key backend.Key, old *backend.RRset) (*backend.RRset, error) {
	sets := []backend.RRset{{Key: key, TTL: z.Limits().Clamp(0), Values: []string{marker + rand.Text()}}}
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

// checkAnswers waits until the servers of the backend and the zone's name servers answer with a record.
func (z *zone) checkAnswers(ctx context.Context, want *backend.RRset) {
	var current, outdated, unreachable []string
	await(ctx, z.Wait, func() bool {
		current, outdated, unreachable = nil, nil, nil
		note := func(server string, answers bool) {
			if answers {
				current = append(current, server)
			} else {
				outdated = append(outdated, server)
			}
		}
		if asker, ok := z.Backend.(backend.Asker); ok {
			for _, a := range asker.Ask(ctx, z.zone, want.Name, []string{want.Type}) {
				if len(a.RRsets) > 0 && a.RRsets[0].Same(want) { // a hidden primary need not allow queries
					note(a.Server, true)
				}
			}
		}
		for _, s := range z.servers {
			if values, err := s.Texts(ctx, want.Name); err == nil || errors.Is(err, delegation.ErrNotServed) {
				note(s.Name, slices.Equal(values, want.Values))
			} else {
				unreachable = append(unreachable, s.Name)
			}
		}
		return len(outdated) == 0
	})
	switch {
	case ctx.Err() != nil:
		return
	case len(outdated) > 0 && !z.isPublic() && len(current) > 0 && len(z.file.Views) > 1:
		z.add(warning, "answers", "the test record is missing on "+strings.Join(outdated, ", "),
			"check transfers to these servers, unless they answer this computer from another view")
	case len(outdated) > 0:
		z.add(failed, "answers", fmt.Sprintf("after %s, the test record is missing on %s", z.Wait, strings.Join(outdated, ", ")),
			"check transfers to secondaries, reloads of zone files, and that the backend writes to the zone and view of these servers")
	case len(current) > 0:
		z.add(passed, "answers", "the test record is on "+strings.Join(current, ", "), "")
	case len(unreachable) == 0:
		z.add(skipped, "answers", "the zone's name servers are unknown, or do not answer here", "")
	}
	if message := strings.Join(unreachable, ", ") + " cannot be queried from here"; len(unreachable) == len(z.servers) && unreachable != nil {
		z.add(skipped, "answers", message, "")
	} else if unreachable != nil {
		z.add(warning, "answers", message+", although other name servers can", "check the server, its address, and firewalls")
	}
}
