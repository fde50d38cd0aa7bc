package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/zones"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim"
)

// Query selects names. Empty fields match all names.
type Query struct {
	Text      string // a part of the host name, in ASCII or Unicode
	Anywhere  bool   // Text can also be a part of a row's object, namespace or answer, or its host with a path
	OrOutside bool   // the state WithProblem also selects the rows in no zone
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
func (q *Query) selectsZone(viewName, zone string) bool {
	return cmp.Or(q.View, viewName) == viewName && cmp.Or(q.Zone, zone) == zone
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

// listed is a name and its state.
type listed struct {
	*zones.ViewZone
	host  string
	state State
}

// survey is the states of all names.
type survey struct {
	names []listed // in the order of a Listing
	total tallies
	upTo  time.Time // they show all changes of objects before this time
}

func (j *Judge) surveyNames() survey {
	s := survey{upTo: j.CompleteUpTo(), total: tallies{}} // first, so that the states are at least that new
	k := j.knowledge()
	for host, at := range k.allNames(k.Facts) {
		s.names = append(s.names, listed{ViewZone: at, host: host})
	}
	_ = parallel.InChunks(len(s.names), func(_, from, to int) { // it only fails after a panic
		for i := from; i < to; i++ {
			n := &s.names[i]
			n.state, _ = k.state(*n.ViewZone, n.host, k.firstRecord(n.View, n.host) != nil)
		}
	})
	slices.SortFunc(s.names, func(a, b listed) int {
		return cmp.Or(strings.Compare(a.host, b.host), slices.Index(k.Views.All, a.View)-slices.Index(k.Views.All, b.View))
	})
	for i := range s.names {
		s.total.add(&s.names[i])
	}
	return s
}

// Names returns a page of the names that match a query. A query for Suspicious names also starts a synchronization, because
// `spokedns confirm` waits for the next one.
func (j *Judge) Names(q Query) Listing {
	if q.Situation == Suspicious {
		j.EndQuiet()
	}
	all, determinedAt := j.survey.Get(j.surveyNames)
	k := j.knowledge()
	out := Listing{At: determinedAt, Names: []Name{}, Owners: k.owners(&q)}
	namespaceHosts, matching := k.hostsOf(q.Namespace), tallies{}
	var found, before tally
	for i := range all.names {
		n := &all.names[i]
		if !k.matches(n, &q, namespaceHosts) {
			continue
		}
		matching.add(n)
		if q.State != "" && q.State != n.state {
			continue
		}
		found.add(n.host)
		switch {
		case n.host <= q.After:
			before = found
		case found.hosts-before.hosts <= cmp.Or(q.Limit, DefaultLimit):
			out.Names = append(out.Names, k.name(*n.ViewZone, n.host))
		default:
			out.Next = out.Names[len(out.Names)-1].Host
		}
	}

	out.Found, out.Hosts.Found = found.names, found.hosts
	out.Before, out.Hosts.Before = before.names, before.hosts
	out.States, out.Hosts.States = matching.counts()
	out.All, out.Hosts.All = all.total.counts()
	out.SecondsBehind = time.Since(all.upTo).Seconds()
	return out
}

// matches reports whether a name matches all fields of the query but State. namespaceHosts is the result of hostsOf.
func (k *knowledge) matches(n *listed, q *Query, namespaceHosts map[string]bool) bool {
	switch {
	case !q.selectsZone(n.View.Name, n.Zone):
		return false
	case !q.isPartOf(n.host):
		return false
	case q.Owner != "" && !slices.Contains(k.ownerIDs(n.View, n.host), q.Owner):
		return false
	case q.Situation != "" && !k.isIn(q.Situation, n):
		return false
	case q.Namespace == "" || namespaceHosts[n.host]:
		return true
	}
	// If the object is unwatched or deleted, only the ownership record shows its namespace.
	_, isDeletionPending := k.Verdicts[k.HostHash(n.View.Name, n.host)]
	mayLackObject := k.Facts == nil || n.state == Leaving || isDeletionPending
	return mayLackObject && k.wasPublishedFor(n, q.Namespace)
}

func (k *knowledge) isIn(wanted Situation, n *listed) bool {
	situation, _ := k.situation(*n.ViewZone, n.host, n.state)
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
		if q.selectsZone(content.View.Name, content.Zone) {
			all = append(all, view.OwnersOf(content, k.Snapshot)...)
		}
	}
	return all
}

// ownerIDs returns the owner IDs that have records of a name.
func (k *knowledge) ownerIDs(v *zones.View, host string) (ids []string) {
	if k.Snapshot == nil {
		return nil
	}
	for _, holder := range k.Snapshot.Holders(v, host) {
		if holder.Exists {
			ids = append(ids, holder.Owner)
		}
	}
	return ids
}
