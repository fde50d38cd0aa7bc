package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/exclusive"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/zones"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim"
)

// Query selects names. Empty fields match all names.
type Query struct {
	Text      string // a part of the host name, in ASCII or Unicode
	View      string
	Zone      string // the canonical name of a zone
	State     State
	Situation Situation
	Namespace string // the namespace of an object that requests the name, or for which the name was published
	Owner     string // an owner ID that has records of the name
	After     string // the last host name of the previous page
	Limit     int    // host names per page; the default is DefaultLimit
}

// selectsZone reports whether a zone matches View and Zone.
func (q *Query) selectsZone(at zones.ViewZone) bool {
	if q.View != "" && q.View != at.View.Name {
		return false
	}
	return q.Zone == "" || q.Zone == at.Zone
}

// DefaultLimit is how many host names are on a page.
const DefaultLimit = 50

// Listing is a page of names.
type Listing struct {
	At     time.Time     `json:"at"`             // when the states were determined
	Found  int           `json:"found"`          // number of names that match; a name in two views counts twice
	Before int           `json:"before"`         // number of matching names on previous pages
	States map[State]int `json:"states"`         // number of names in each state that match all but Query.State
	All    map[State]int `json:"all"`            // number of all names in each state
	Names  []Name        `json:"names"`          // sorted by host, and in the order of the views
	Next   string        `json:"next,omitempty"` // Query.After of the next page
	Owners []view.Owner  `json:"owners"`         // of the zones that Query.View and Query.Zone select

	// SecondsBehind is how long ago an object can have changed whose names do not show that yet.
	SecondsBehind float64 `json:"secondsBehind"`

	// Hosts counts a name in two views once.
	Hosts HostCounts `json:"hosts,omitzero"`
}

// survey is the states of all names.
type survey struct {
	chunks    [][]listed
	hostCount int
	upTo      time.Time // they show all changes of objects before this time
}

// Names returns a page of the names that match a query. A query for Suspicious names also starts a synchronization, because
// `spokedns confirm` waits for the next one.
func (j *Judge) Names(q Query) Listing {
	if q.Situation == Suspicious {
		j.EndQuiet()
	}
	all, determinedAt := j.survey.Get(func() survey {
		upTo := j.CompleteUpTo() // first, so that the states are at least that new
		chunks := j.knowledge().allNames()
		return survey{chunks: chunks, hostCount: numberHosts(chunks), upTo: upTo}
	})
	k := j.knowledge()
	states := States()
	matching, total := newTally(all.hostCount), newTally(all.hostCount)
	namespaceHosts := k.hostsOf(q.Namespace)
	chosen := page{views: k.Views.All, after: q.After, limit: cmp.Or(q.Limit, DefaultLimit), seen: make([]bool, all.hostCount)}
	for _, chunk := range all.chunks {
		for i := range chunk {
			n := &chunk[i]
			total.add(n)
			if !k.matches(n, &q, namespaceHosts) {
				continue
			}
			matching.add(n)
			if q.State == "" || q.State == states[n.state] {
				chosen.add(n)
			}
		}
	}
	chosen.cut()

	out := Listing{
		At: determinedAt, SecondsBehind: time.Since(all.upTo).Seconds(), Found: chosen.found, Before: chosen.before, Owners: k.owners(&q),
		States: countsByState(matching.names), All: countsByState(total.names), Names: make([]Name, len(chosen.names)),
		Hosts: HostCounts{
			Found: chosen.hostsFound, Before: chosen.hostsBefore, States: countsByState(matching.hosts), All: countsByState(total.hosts),
		},
	}
	for i, n := range chosen.names {
		out.Names[i] = k.name(n.View, n.Zone, n.host)
	}
	if chosen.more {
		out.Next = chosen.last
	}
	return out
}

// countsByState converts numbers in the order of States to a map without zeros.
func countsByState(counts []int) map[State]int {
	byState := map[State]int{}
	for i, state := range States() {
		if counts[i] > 0 {
			byState[state] = counts[i]
		}
	}
	return byState
}

// page collects the names of a page: the first limit host names that sort behind after. Names can be added in any order.
type page struct {
	views []*zones.View // the order of the views, for sorting
	after string
	limit int // maximum number of host names

	found       int // number of added names
	before      int // number of those that belong on previous pages
	names       []*listed
	last        string // the last host name that can still be on the page; "" if not known yet
	lenAfterCut int    // number of names after the last cut
	more        bool   // there is a next page

	hostsFound, hostsBefore int    // like found and before, but a host counts once
	seen                    []bool // by hostIndex
}

// pagesBetweenCuts is how many pages of names add collects before it sorts them and discards the surplus.
const pagesBetweenCuts = 4

func (p *page) add(n *listed) {
	p.found++
	if !p.seen[n.hostIndex] {
		p.seen[n.hostIndex] = true
		p.hostsFound++
		if n.host <= p.after {
			p.hostsBefore++
		}
	}
	switch {
	case n.host <= p.after:
		p.before++
	case p.last != "" && n.host > p.last:
		p.more = true
	default:
		p.names = append(p.names, n)
		if len(p.names) > p.lenAfterCut+pagesBetweenCuts*p.limit {
			p.cut()
		}
	}
}

// cut removes the names after the end of the page.
func (p *page) cut() {
	slices.SortFunc(p.names, func(a, b *listed) int {
		return cmp.Or(strings.Compare(a.host, b.host), cmp.Compare(slices.Index(p.views, a.View), slices.Index(p.views, b.View)))
	})

	hosts := 0
	for i, n := range p.names {
		if i > 0 && n.host == p.names[i-1].host {
			continue // the same host in another view
		}
		hosts++
		if hosts > p.limit {
			p.last = p.names[i-1].host
			p.names = p.names[:i]
			p.more = true
			break
		}
	}
	p.lenAfterCut = len(p.names)
}

// matches reports whether a name matches all fields of the query but State. namespaceHosts is the result of hostsOf.
func (k *knowledge) matches(n *listed, q *Query, namespaceHosts map[string]bool) bool {
	switch {
	case !q.selectsZone(*n.ViewZone):
		return false
	case !q.isPartOf(n.host):
		return false
	case q.Owner != "" && !k.hasOwner(n, q.Owner):
		return false
	case q.Situation != "" && !k.isIn(q.Situation, n):
		return false
	case q.Namespace == "" || namespaceHosts[n.host]:
		return true
	}
	// If the object is unwatched or deleted, only the ownership record shows its namespace.
	_, isDeletionPending := k.Verdicts[k.HostHash(n.View.Name, n.host)]
	mayLackObject := k.Facts == nil || States()[n.state] == Leaving || isDeletionPending
	return mayLackObject && k.wasPublishedFor(n, q.Namespace)
}

func (k *knowledge) isIn(wanted Situation, n *listed) bool {
	situation, _ := k.situation(*n.ViewZone, n.host, States()[n.state])
	return situation == wanted
}

// wasPublishedFor reports whether an ownership record of a name refers to an object in a namespace.
func (k *knowledge) wasPublishedFor(n *listed, namespace string) bool {
	return slices.ContainsFunc(k.existingRecords(n.View, n.host), func(e *endpoint.Endpoint) bool {
		return ownership.Namespace(k.Snapshot.OwnerOfEndpoint(e).Object()) == namespace
	})
}

// hostsOf returns the host names that objects of a namespace request.
func (k *knowledge) hostsOf(namespace string) map[string]bool {
	if namespace == "" {
		return nil
	}
	hosts := map[string]bool{}
	for c := range claim.All(k.Facts) {
		if c.Namespace == namespace {
			for _, host := range c.Hosts {
				hosts[host] = true
			}
		}
	}
	return hosts
}

// Owners returns the owners of the zones that Query.View and Query.Zone select.
func (j *Judge) Owners(q Query) []view.Owner { return j.knowledge().owners(&q) }

func (k *knowledge) owners(q *Query) []view.Owner {
	all := []view.Owner{}
	if k.Snapshot == nil {
		return all
	}
	for i := range k.Snapshot.Contents {
		content := &k.Snapshot.Contents[i]
		if q.selectsZone(content.ViewZone) {
			all = append(all, view.OwnersOf(content, k.Snapshot)...)
		}
	}
	return all
}

// hasOwner reports whether an owner ID has records of a name.
func (k *knowledge) hasOwner(n *listed, id string) bool {
	isOwner := func(h exclusive.Holder) bool { return h.Owner == id && h.Exists }
	return k.Snapshot != nil && slices.ContainsFunc(k.Snapshot.Holders(n.View, n.host), isOwner)
}
