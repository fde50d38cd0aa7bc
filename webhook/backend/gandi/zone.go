package gandi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
	"github.com/spokedns/spokedns/webhook/backend/internal/hosted"
)

// Find implements hosted.Service. It returns the domain that contains a zone: the zone itself, or the nearest name above it that the
// account has in LiveDNS.
func (a *account) Find(ctx context.Context, zone string) (string, error) {
	return a.domains.Get(ctx, zone, func(ctx context.Context, _ string) (string, error) {
		var denied error
		for name := zone; strings.Contains(name, "."); name = dnsname.Parent(name) {
			err := a.client.checkDomain(ctx, name)
			switch {
			case isNotFound(err):
				continue
			case status(err) == http.StatusForbidden:
				// A token can be limited to a parent domain.
				denied = cmp.Or(denied, err)
			default:
				return name, err
			}
		}
		return "", cmp.Or[error](denied, noDomainError(zone))
	})
}

// noDomainError is about a zone that is in no domain of the account.
type noDomainError string

func (e noDomainError) Error() string {
	return fmt.Sprintf("the account has neither %s nor a domain above it in LiveDNS", string(e))
}

// traffic coordinates reading and writing a domain.
type traffic struct {
	gate   *semaphore.Weighted // each write acquires 1; a listing acquires wholeGate to block all writes
	writes atomic.Int64        // how many writes have begun or ended
	pages  atomic.Int64        // how many requests it took to read the domain
}

// wholeGate is more than the number of concurrent writes can ever be.
const wholeGate = 1 << 20

// trafficByDomain contains the traffic of all domains.
type trafficByDomain struct {
	mu  sync.Mutex
	all map[string]*traffic
}

func (t *trafficByDomain) forDomain(domain string) *traffic {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.all[domain] == nil {
		t.all[domain] = &traffic{gate: semaphore.NewWeighted(wholeGate)}
	}
	return t.all[domain]
}

// write counts a write, and delays it while a listing blocks writes.
func (t *traffic) write(ctx context.Context, do func() error) error {
	if err := t.gate.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("waited for a listing: %w", context.Cause(ctx))
	}
	defer t.gate.Release(1)
	t.writes.Add(1)
	defer t.writes.Add(1) // so that a listing also notices a write that began before it
	return do()
}

// maxReadAttempts is the number of attempts to read a domain that changes in the meantime.
const maxReadAttempts = 4

var errChangedBetweenPages = errors.New("the domain changed while its pages were read")

// errSamePage means that the service ignores the page number, so the listing would never end.
var errSamePage = errors.New("the service returns the same page again without the number of records. " +
	"Check whether a proxy removes the query of the request and the header Total-Count of the response")

// Read implements hosted.Service.
func (a *account) Read(ctx context.Context, zone string, last *batchwrite.Content[record]) (string, *batchwrite.Content[record], error) {
	domain, err := a.Find(ctx, zone)
	if err != nil {
		return "", nil, err
	}
	all, err := a.readDomain(ctx, domain)
	if err != nil {
		a.forgetIfGone(zone, err)
		return domain, nil, err
	}
	return domain, a.content(all, domain, zone).Or(last), nil // last if nothing has changed
}

// readDomain reads every record of a domain. If a record is created or deleted in the meantime, other records move to another page and can
// be missed. The domain is then read again.
func (a *account) readDomain(ctx context.Context, domain string) ([]record, error) {
	t := a.traffic.forDomain(domain)
	for range maxReadAttempts - 1 {
		all, err := a.tryReadDomain(ctx, domain, t)
		if !errors.Is(err, errChangedBetweenPages) {
			return all, err
		}
	}

	// The last attempt blocks the writes of this backend, so that they cannot disturb it again.
	if err := t.gate.Acquire(ctx, wholeGate); err != nil {
		return nil, fmt.Errorf("waited for writes: %w", context.Cause(ctx))
	}
	defer t.gate.Release(wholeGate)
	return a.tryReadDomain(ctx, domain, t)
}

// tryReadDomain reads a domain once. It also fails if this backend has written between two pages, which the pages do not always show.
func (a *account) tryReadDomain(ctx context.Context, domain string, t *traffic) ([]record, error) {
	writesBefore := t.writes.Load()
	all, pages, err := a.readPages(ctx, domain)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, byNameAndType)
	wroteBetweenPages := pages > 1 && t.writes.Load() != writesBefore
	if hasDuplicate(all) || wroteBetweenPages {
		return nil, errChangedBetweenPages
	}
	t.pages.Store(int64(pages))
	hosted.NotePages(ctx, pages)
	return all, nil
}

// readPages reads all pages of a domain. Each page has the total number of records. Without that number, an empty page is the last one.
func (a *account) readPages(ctx context.Context, domain string) (all []record, pages int, err error) {
	var previousPage []record
	var previousTotal int
	for pages = 1; ; pages++ {
		page, total, err := a.client.page(ctx, domain, pages)
		if err != nil {
			return nil, 0, err
		}
		if total == unknownTotal && len(page) > 0 && slices.EqualFunc(page, previousPage, sameNameAndType) {
			return nil, 0, errSamePage
		}
		all = append(all, page...)

		totalChanged := pages > 1 && total != previousTotal
		hasTooMany := total != unknownTotal && len(all) > total
		endsEarly := len(page) == 0 && len(all) < total
		if totalChanged || hasTooMany || endsEarly {
			return nil, 0, errChangedBetweenPages
		}
		if len(all) == total || len(page) == 0 {
			return all, pages, nil
		}
		previousPage, previousTotal = page, total
	}
}

// hasDuplicate reports whether a record was returned twice.
func hasDuplicate(sorted []record) bool {
	for i := 1; i < len(sorted); i++ {
		if sameNameAndType(sorted[i-1], sorted[i]) {
			return true
		}
	}
	return false
}

func byNameAndType(a, b record) int {
	return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Type, b.Type))
}

func sameNameAndType(a, b record) bool { return byNameAndType(a, b) == 0 }

// content returns the content of a zone from the records of its domain.
func (a *account) content(all []record, domain, zone string) *batchwrite.Content[record] {
	c := batchwrite.NewContent[record](len(all))
	var entries []entry
	for _, r := range all {
		if e, ok := toEntry(r, domain); ok && backend.InZone(e.Name, zone) {
			entries = append(entries, e)
		}
	}
	for _, e := range markDuplicates(entries) {
		c.Add(a.markIfOutsideLimits(zone, e))
	}
	return c
}

// markIfOutsideLimits marks a record set as foreign if it is outside the limits.
func (a *account) markIfOutsideLimits(zone string, e entry) entry {
	if e.Set != nil {
		if err := a.limits.Check(zone, *e.Set); err != nil {
			e.Set, e.Foreign = nil, fmt.Errorf("%w: %w", backend.ErrConflict, err)
		}
	}
	return e
}
