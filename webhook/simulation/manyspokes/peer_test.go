package manyspokes

import (
	"cmp"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"
	upstream "sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/registry/txt"
)

// peerRequests returns how many requests external-dns's own provider needs with its default settings, one instance for each spoke and
// zone, if the service does not throttle it. All changes are made. The listing, which each interval repeats, is made once and multiplied.
func peerRequests(t *testing.T, c *cloud, w workload) (requests int) {
	t.Helper()
	w.fill(c)
	for _, kind := range []string{public, private} {
		settings := peerSettings()
		provider := c.peer(kind, settings)
		before := c.requests()
		const recordsPerHost = 2 // the address and its ownership record
		if listed := must(provider.Records(t.Context())); len(listed) < recordsPerHost*len(c.hosts(kind)) {
			t.Fatalf("the peer has listed only %d records", len(listed))
		}
		perListing := c.requests() - before
		requests += perListing * len(w.existing) * peerIntervals()

		before = c.requests()
		for _, change := range w.changes {
			settings.TXTOwnerID = ownerOf(cmp.Or(change.old, change.new).spoke)
			if planned := planOf(change, kind); planned.HasChanges() {
				if err := must(txt.New(settings, provider)).ApplyChanges(t.Context(), planned); err != nil {
					t.Fatal(err)
				}
			}
		}
		requests += c.requests() - before
	}
	w.requireHosts(t, c)
	return requests
}

func peerSettings() *upstream.Config {
	settings := upstream.NewConfig()
	mustSucceed(settings.ParseFlags(flagsOf(0)))
	return settings
}

// peerIntervals returns how often the peer synchronizes in the counted time.
func peerIntervals() int { return int(*period / peerSettings().Interval) }

func planOf(c change, kind string) *plan.Changes {
	endpoints := func(i *ingress) []*endpoint.Endpoint {
		if i == nil || i.addresses()[kind] == "" {
			return nil
		}
		e := endpoint.NewEndpoint(i.host(), "A", i.addresses()[kind])
		e.Labels = endpoint.Labels{endpoint.OwnerLabelKey: ownerOf(i.spoke), endpoint.ResourceLabelKey: i.resource()}
		return []*endpoint.Endpoint{e}
	}
	if c.old != nil && c.new != nil {
		return &plan.Changes{UpdateOld: endpoints(c.old), UpdateNew: endpoints(c.new)}
	}
	return &plan.Changes{Create: endpoints(c.new), Delete: endpoints(c.old)}
}
