// Package archive keeps the records of other programs after a zone was removed from its last server, so that they come back with the zone.
//
// The ConfigMap spokedns-archive lists the copies, so that they are found without a listing of ConfigMaps. Each copy consists of
// numbered ConfigMaps whose names depend on the content, so that no copy overwrites another.
package archive

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Retention is how long a copy is kept.
const Retention = 7 * 24 * time.Hour

// Origin is a zone on one server.
type Origin struct {
	ZoneName  string `json:"zoneName"`
	Namespace string `json:"namespace"`
	DNSZone   string `json:"dnsZone"`
	Server    string `json:"server"` // its address and control channel

	// Copies of earlier releases lack these fields.
	DNSServer  string    `json:"dnsServer,omitempty"` // <namespace>/<name>
	Selector   string    `json:"selector,omitempty"`  // the serverSelector that had selected the DNSServer
	Ledger     types.UID `json:"ledger,omitempty"`
	ReturnedTo types.UID `json:"returnedTo,omitempty"` // the DNSZone of a parent zone that has also got the records
}

// Copy describes saved records.
type Copy struct {
	Origin
	Name    string    `json:"name"` // the name of its ConfigMaps, without the number
	Parts   int       `json:"parts"`
	Serial  uint32    `json:"serial"`
	Expires time.Time `json:"expires"`
}

// Archive stores copies in the ConfigMaps of a namespace. It is safe for concurrent use, but only the leader may use it.
type Archive struct {
	client    client.Client
	namespace string

	mu     sync.Mutex
	loaded bool
	copies []Copy // the newest first
}

// New returns an archive. The client must not have a cache. If it is nil, nothing is read or written.
func New(c client.Client, namespace string) *Archive {
	return &Archive{client: c, namespace: namespace, loaded: c == nil}
}

// Save stores sorted records.
func (a *Archive) Save(ctx context.Context, from Origin, serial uint32, sets []backend.RRset) (Copy, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.loadIndex(ctx); err != nil || a.client == nil {
		return Copy{}, err
	}
	parts := encode(sets)
	const hashBytes = 10
	sum := sha256.Sum256(fmt.Append(nil, from, parts))
	saved := Copy{
		Origin:  from,
		Name:    fmt.Sprintf("%s-%x", indexName, sum[:hashBytes]),
		Parts:   len(parts),
		Serial:  serial,
		Expires: time.Now().Add(Retention).Truncate(time.Second),
	}
	// The index is written first, so that the parts of an interrupted call expire, too.
	if err := a.saveIndex(ctx, slices.Insert(a.without(saved), 0, saved)); err != nil {
		return Copy{}, err
	}
	for i, part := range parts {
		if err := a.write(ctx, saved.part(i), part); err != nil {
			return Copy{}, err
		}
	}
	return saved, nil
}

// Find returns the copies whose origin matches, and their records, the newest first.
func (a *Archive) Find(ctx context.Context, matches func(Origin) bool) (found []Copy, sets []backend.RRset, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.loadIndex(ctx); err != nil {
		return nil, nil, err
	}
	for _, c := range a.copies {
		if c.isExpired() || !matches(c.Origin) {
			continue
		}
		records, err := a.records(ctx, c)
		if err != nil {
			return nil, nil, err
		}
		found = append(found, c)
		sets = append(sets, records...)
	}
	return found, sets, nil
}

// Drop deletes some copies, and all expired ones.
func (a *Archive) Drop(ctx context.Context, copies ...Copy) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := a.loadIndex(ctx); err != nil {
		return err
	}
	for _, c := range a.copies {
		if !c.isExpired() && !slices.Contains(copies, c) {
			continue
		}
		for i := range c.Parts {
			if err := a.delete(ctx, c.part(i)); err != nil {
				return err
			}
		}
		if err := a.saveIndex(ctx, a.without(c)); err != nil {
			return err
		}
	}
	return nil
}

func (a *Archive) without(c Copy) []Copy {
	return slices.DeleteFunc(slices.Clone(a.copies), func(other Copy) bool { return other.Name == c.Name })
}

func (c Copy) isExpired() bool { return time.Now().After(c.Expires) }

func (c Copy) part(i int) string { return fmt.Sprintf("%s-%d", c.Name, i) }
