package view

import (
	"encoding/base64"
	"hash/fnv"
	"maps"
	"slices"
	"sync"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/intree"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// proxiedNames has the names that were taken over behind Cloudflare's proxy. Only their records say so, and an application that is
// installed again has none. The names do not depend on a view, because no edit of the configuration makes their addresses less secret.
type proxiedNames struct {
	mu sync.Mutex
	proxyMemory
}

// proxyMemory has the results of nameHash. Its lists are replaced, and never modified.
type proxyMemory struct {
	Deleted  []string `json:"deleted,omitempty"`  // the latest first
	Existing []string `json:"existing,omitempty"` // sorted
}

// maxProxiedNames limits the deleted names, and the sum of the stored ones, so that they fit into a Lease.
const maxProxiedNames = 1000

func nameHash(name string) string {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	return base64.RawStdEncoding.EncodeToString(h.Sum(nil))
}

// after returns the memory after a listing. keepsProxy has each name that exists at Cloudflare.
func (m proxyMemory) after(keepsProxy map[string]bool) (next proxyMemory) {
	next.Deleted = slices.DeleteFunc(slices.Concat(m.Existing, m.Deleted), func(name string) bool {
		_, exists := keepsProxy[name]
		return exists
	})
	next.Deleted = next.Deleted[:min(len(next.Deleted), maxProxiedNames)]
	next.Existing = slices.DeleteFunc(slices.Sorted(maps.Keys(keepsProxy)), func(name string) bool { return !keepsProxy[name] })
	return next
}

// deletedIn learns from a listing, and returns the hashes of the names that must get the proxy when they are created again.
func (p *proxiedNames) deletedIn(snapshot *zones.Snapshot) map[string]bool {
	keepsProxy := map[string]bool{}
	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		for j := 0; content.View.HasAdjuster() && j < len(content.RRsets); j++ {
			r := &content.RRsets[j]
			if proxied := proxySetting(r); proxied != "" {
				name := nameHash(r.Name)
				keepsProxy[name] = keepsProxy[name] || proxied == "true" && keepsProperties(snapshot.OwnerOf(content.View, r.Key))
			}
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.proxyMemory = p.after(keepsProxy)
	deleted := map[string]bool{}
	for _, name := range p.Deleted {
		deleted[name] = true
	}
	return deleted
}

// proxySetting returns "true" or "false" for an address or CNAME at Cloudflare, and "" for other records.
func proxySetting(r *backend.RRset) string {
	for name, value := range r.Attrs {
		if zones.IsAddressOrCNAME(r.Type) && intree.CurrentName(name) == intree.CloudflareProxied {
			return value
		}
	}
	return ""
}

func keepsProperties(owner zones.Owner) bool { return owner.Labels()[ownership.KeepsProperties] != "" }

// toStore prefers the deleted names, because the next listing has the others.
func (p *proxiedNames) toStore() proxyMemory {
	p.mu.Lock()
	defer p.mu.Unlock()
	m := p.proxyMemory
	if m.Existing = m.Existing[:min(len(m.Existing), max(0, maxProxiedNames-len(m.Deleted)))]; len(m.Existing)+len(m.Deleted) == 0 {
		return proxyMemory{}
	}
	return m
}

func (p *proxiedNames) restore(m proxyMemory) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.proxyMemory = m
}
