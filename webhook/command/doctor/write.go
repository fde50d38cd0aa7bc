package doctor

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/command/internal/owners"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// marker is the beginning of the test record's name and value.
const marker = "spokedns-doctor-"

// checkWrite tests whether the credentials may change records. If they may only change a subdomain that no setting names, the names of
// this cluster show where that is.
func (z *zone) checkWrite(ctx context.Context) {
	domain, ownDomain := z.testDomain(), z.ownDomain()
	denied := z.testBelow(ctx, domain)
	isChosen := slices.ContainsFunc(z.Below, func(below string) bool { return below != "" })
	if denied != nil && ownDomain != "" && ownDomain != domain && !isChosen {
		denied = z.testBelow(ctx, ownDomain)
	}

	switch {
	case denied == nil:
	case backendkind.CauseOf(denied) != backendkind.NoPermission:
		z.add(failed, "write", denied.Error(), fixFor(denied, z.View))
	case ownDomain != "" && !z.Write && z.mayAllowOtherNames(denied):
		z.add(warning, "write", denied.Error(), "unless the credentials are limited to single names on purpose, "+fixFor(denied, z.View))
	default:
		z.add(failed, "write", denied.Error(), fixFor(denied, z.View)+". If only a subdomain may be changed, "+
			"set domainFilter: {include: [SUBDOMAIN]} "+z.View.Where()+", or run doctor with --write --below=SUBDOMAIN")
	}
}

// mayAllowOtherNames reports whether credentials that may not write the test record can still have the permission for single names.
func (z *zone) mayAllowOtherNames(denied error) bool {
	kind := z.View.Backend.Kind
	isAboutRecord := backend.Errors(denied)[0].Key != backend.Key{}
	return kind == "rfc2136" && isAboutRecord || kind == "route53" || kind == "azuredns"
}

// mayLackDeletion reports whether credentials that suffice for external-dns may be unable to delete a record. A name server has one
// permission for all updates.
func (z *zone) mayLackDeletion() bool {
	policy, isGiven := externaldns.FlagValue(z.settings.Flags, "policy")
	return isGiven && policy != "sync" && z.View.Backend.Kind != "rfc2136"
}

// testBelow creates, changes, queries and deletes a record in a domain. It returns the error if that is denied, and reports all other
// results.
func (z *zone) testBelow(ctx context.Context, domain string) (denied error) {
	key := z.testRecordKey(domain)
	if err := z.Limits().Check(z.zone, backend.RRset{Key: key, Values: []string{marker}}); err != nil {
		z.add(skipped, "write", "the backend cannot store the test record: "+err.Error(), "")
		return nil //nolint:nilerr // it is no denial
	}

	interrupt.NeedsCleanup(ctx)
	leftOver := ownRecord(z.records, key)
	current, err := z.put(ctx, key, leftOver)
	if err == nil {
		current, err = z.put(ctx, key, current) // changes the value
	}
	switch {
	case err == nil:
		z.checkPrimaries("write")
		if z.Write {
			z.checkAnswers(ctx, current)
		}
	case backend.KindOf(err) == backend.Denied:
		denied = err
	default:
		z.add(failed, "write", err.Error(), fixFor(err, z.View))
	}

	wasListed, cleanupErr := z.deleteTestRecord(ctx, key)
	mayStoreNoText := z.View.Backend.Kind == "chain" && z.file.ExternalDNS.Registry != "txt"
	switch {
	case cleanupErr != nil:
		z.add(failed, "write", key.String()+" may be left: "+cleanupErr.Error(),
			fixFor(cleanupErr, z.View)+", then repeat --write")
	case err != nil: // reported above, or returned
	case !wasListed && mayStoreNoText:
		z.add(skipped, "write", key.String()+" was accepted, but is not listed: the provider stores no TXT records, or makes a dry run", "")
	case !wasListed:
		severity := failed
		if !z.Write { // a dry run of the provider can be intended
			severity = warning
		}
		z.add(severity, "write", key.String()+" was accepted, but is not listed", "check whether the provider makes a dry run, or filters names")
	default:
		z.add(passed, "write", key.String()+" was created, changed and deleted", "")
	}
	return denied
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

// testRecordKey returns the name and type of the test record in a domain. The name depends on the owner ID, so that clusters do not disturb
// each other, and the next run finds a record that a killed process has left.
func (z *zone) testRecordKey(domain string) backend.Key {
	hash := sha256.Sum256([]byte(z.file.ExternalDNS.TXTOwnerID))
	shortHash := hash[:4]
	return backend.Key{Name: fmt.Sprintf("_%s%x.%s", marker, shortHash, domain), Type: "TXT"}
}

// testDomain returns the last domain of --below that belongs to the zone, otherwise a domain to which the view's filter limits the zone,
// otherwise the zone.
func (z *zone) testDomain() string {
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
	return domain
}

// ownDomain returns the first of the names that this cluster has published in the zone, without a wildcard, or "".
func (z *zone) ownDomain() string {
	registry := ownership.New(z.file.ExternalDNS)
	var names []string
	if registry.UsesTXTRecords() {
		for _, o := range owners.Of(z.records, registry) {
			if o.Owner == registry.Owner() {
				names = append(names, o.Record.Name)
			}
		}
	} else { // only the webhook knows which names it requests
		for _, c := range z.judged {
			if c.Check == "owners" && c.View == z.view && c.Zone == z.zone {
				names = append(names, c.Hosts...)
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	return strings.TrimPrefix(slices.Min(names), "*.")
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
