// Package chaintest provides an external-dns webhook provider for tests that can misbehave: it sends invalid responses, hangs, rejects
// single records, stops halfway, is slow, or stores something else than it was given. Its settings name the real providers that do so.
package chaintest

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// MediaType is the media type of the protocol.
const MediaType = "application/external.dns.webhook+json;version=1"

// Endpoint is a record in the protocol's format.
type Endpoint struct {
	DNSName          string            `json:"dnsName,omitempty"`
	Targets          []string          `json:"targets,omitempty"`
	RecordType       string            `json:"recordType,omitempty"`
	SetIdentifier    string            `json:"setIdentifier,omitempty"`
	RecordTTL        int64             `json:"recordTTL,omitempty"`
	Labels           map[string]string `json:"labels,omitempty"`
	ProviderSpecific []Property        `json:"providerSpecific,omitempty"`
}

// Property is an attribute of an Endpoint.
type Property struct {
	Name  string `json:"name,omitempty"`
	Value string `json:"value,omitempty"`
}

// Changes is the body of an apply request.
type Changes struct {
	Create    []Endpoint `json:"create,omitempty"`
	UpdateOld []Endpoint `json:"updateOld,omitempty"`
	UpdateNew []Endpoint `json:"updateNew,omitempty"`
	Delete    []Endpoint `json:"delete,omitempty"`
}

// Peer is the provider, an http.Handler. Its fields may be changed between requests, within Do.
type Peer struct {
	Filter  string                                            // response to the negotiation; the default is {}
	Replace func(w http.ResponseWriter, r *http.Request) bool // runs before the peer's handler; true means that it has responded
	Refuse  func(e Endpoint) (status int)                     // status for a created, changed or deleted record; 0: accepted
	Adjust  func(e Endpoint) []Endpoint                       // how it stores a requested record; nil: unchanged

	AllOrNothing  bool // a rejected record rejects the request before any change; otherwise the peer stops at that record
	EachValue     bool // lists an endpoint for each value
	ReplacesLast  bool // deletes the old values of updates first, and creates their new ones after all other records, like Cloudflare
	CreatesFirst  bool // creates before it deletes, and silently loses a CNAME beside other records, like BIND
	Jealous       bool // rejects a CNAME beside other records and other records beside a CNAME, like PowerDNS
	DeletesFirst  bool // deletes replaced records before it creates any, and may stop in between
	ForgetsReply  bool // responds with 500 to the next apply after executing it
	UnstableOrder bool // changes the order in each listing

	NeedsListing      bool // rejects an apply unless it has listed the records since the last one, like OVH
	ContinuesOnError  bool // makes the other changes of a request after a failed one, like Cloudflare
	HidesErrors       bool // continues after a failed change and reports success, like Alibaba Cloud, Civo and Linode
	RespondsOnError   bool // responds at the first failed change, and makes the others afterwards, like STACKIT
	Unordered         bool // makes the changes in reverse order, as OVH may, which makes them in parallel
	WritesValues      bool // a creation or deletion only concerns the values in it, as at OVH
	StopsOnDisconnect bool // stops when the client disconnects, like DigitalOcean; otherwise it continues, like external-dns

	// RefuseWrite is like Refuse, but the record passes Adjust, because only the service rejects it.
	RefuseWrite func(e Endpoint) (status int)
	// Store returns what the service stores for a written record, without announcing it in Adjust. If nil, records are stored unchanged.
	Store func(e Endpoint) Endpoint
	// Unlisted is a record type that is written but never listed, like MX in most providers.
	Unlisted string
	// ListsAfter is the time until a written record is listed, as in IONOS Cloud.
	ListsAfter time.Duration

	ListTime    time.Duration // duration of each listing
	RequestTime time.Duration // duration of each apply, in addition to ChangeTime
	ChangeTime  time.Duration // duration of each change of a record
	// WriteTimeout imitates --webhook-provider-write-timeout of external-dns: if a request takes longer, the peer completes it and then closes
	// the connection without a response. 0 means no timeout.
	WriteTimeout time.Duration
	// GatewayTimeout is the time after which a proxy responds with 504, while the apply continues; 0: never.
	GatewayTimeout time.Duration
	// ChangesPerMinute is the service's rate limit. Further changes in the same minute fail. 0 means no limit.
	ChangesPerMinute int
	// MaxRecords is the number of values that the service stores at most. 0 means no limit.
	MaxRecords int

	mu       sync.Mutex
	held     map[key]Endpoint
	requests map[string]int
	applied  []Changes
	turn     int // by how many records UnstableOrder rotates the listing

	listed   bool              // the records were listed since the last apply
	written  map[key]lastWrite // the last write of each existing record
	applying int               // number of running applies
	minute   time.Time         // when the current minute of the rate limit began
	changes  int               // number of changes in that minute
	faults   Faults
}

type lastWrite struct {
	Endpoint
	at time.Time
}

// Faults counts what a client should never cause.
type Faults struct {
	Overlapping    int // applies that arrived while another one was running
	WithoutListing int // applies that were rejected because of NeedsListing
	Duplicates     int // creations of a record that exists
	Repeated       int // updates with the same content as the last write of the record
}

type key struct{ name, typ, setID string }

func keyOf(e Endpoint) key { return key{e.DNSName, e.RecordType, e.SetIdentifier} }

// New returns a peer without records that serves every zone.
func New() *Peer {
	return &Peer{held: map[key]Endpoint{}, requests: map[string]int{}, written: map[key]lastWrite{}}
}

// Faults returns the faults since the last call.
func (p *Peer) Faults() Faults {
	p.mu.Lock()
	defer p.mu.Unlock()
	counted := p.faults
	p.faults = Faults{}
	return counted
}

// Do runs f while no request is being served.
func (p *Peer) Do(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

// Put sets the record with e's name, type and set identifier, or deletes it if e has no targets.
func (p *Peer) Put(e Endpoint) {
	p.Do(func() {
		if len(e.Targets) == 0 {
			delete(p.held, keyOf(e))
			return
		}
		p.held[keyOf(e)] = e
	})
}

// Held returns all records, sorted.
func (p *Peer) Held() []Endpoint {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sorted()
}

// Requests returns the number of requests since the last call, by "GET /records" and so on.
func (p *Peer) Requests() map[string]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	counted := p.requests
	p.requests = map[string]int{}
	return counted
}

// Applied returns the requested changes since the last call, whether they were executed or not.
func (p *Peer) Applied() []Changes {
	p.mu.Lock()
	defer p.mu.Unlock()
	seen := p.applied
	p.applied = nil
	return seen
}

func (p *Peer) sorted() []Endpoint {
	var all []Endpoint
	all = slices.Grow(all, len(p.held))
	all = slices.AppendSeq(all, maps.Values(p.held))
	slices.SortFunc(all, func(a, b Endpoint) int {
		if order := strings.Compare(a.DNSName, b.DNSName); order != 0 {
			return order
		}
		return cmp.Or(cmp.Compare(a.RecordType, b.RecordType), cmp.Compare(a.SetIdentifier, b.SetIdentifier))
	})
	return all
}

// ServeHTTP implements http.Handler.
func (p *Peer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	asked := r.Method + " " + r.URL.Path
	began := time.Now()
	var replace func(http.ResponseWriter, *http.Request) bool
	p.Do(func() {
		p.requests[asked]++
		replace = p.Replace
	})
	if replace != nil && replace(w, r) {
		return // Replace runs without the lock, because it may hang and must not block other requests
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client has disconnected
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch asked {
	case "GET /":
		w.Header().Set("Content-Type", MediaType)
		_, _ = io.WriteString(w, cmp.Or(p.Filter, "{}"))
	case "GET /records":
		p.sleep(p.ListTime)
		p.listed = true
		p.abortIfLate(began)
		p.reply(w, p.list())
	case "POST /adjustendpoints":
		p.adjust(w, body)
	case "POST /records":
		var c Changes
		if json.Unmarshal(body, &c) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		p.applied = append(p.applied, c)
		status := p.respondToApply(r.Context(), c)
		p.abortIfLate(began)
		if p.ForgetsReply {
			p.ForgetsReply = false
			status = http.StatusInternalServerError
		}
		w.WriteHeader(status)
	default:
		w.WriteHeader(http.StatusNotFound)
	}
}

// sleep waits while other requests are served. The caller must hold mu.
func (p *Peer) sleep(d time.Duration) {
	if d > 0 {
		p.mu.Unlock()
		defer p.mu.Lock()
		time.Sleep(d)
	}
}

func (p *Peer) abortIfLate(began time.Time) {
	if p.WriteTimeout > 0 && time.Since(began) > p.WriteTimeout {
		panic(http.ErrAbortHandler)
	}
}

func (p *Peer) reply(w http.ResponseWriter, eps []Endpoint) {
	w.Header().Set("Content-Type", MediaType)
	_ = json.NewEncoder(w).Encode(eps) // fails if the client has disconnected
}

func (p *Peer) list() []Endpoint {
	all := slices.DeleteFunc(p.sorted(), func(e Endpoint) bool {
		unlisted := e.RecordType == p.Unlisted && p.Unlisted != ""
		tooRecent := p.ListsAfter > 0 && time.Since(p.written[keyOf(e)].at) < p.ListsAfter
		return unlisted || tooRecent
	})
	if p.EachValue {
		var each []Endpoint
		for _, e := range all {
			for _, t := range e.Targets {
				e.Targets = []string{t}
				each = append(each, e)
			}
		}
		all = each
	}
	if p.UnstableOrder && len(all) > 0 {
		p.turn++
		at := p.turn % len(all)
		all = slices.Concat(all[at:], all[:at])
	}
	return all
}

func (p *Peer) adjust(w http.ResponseWriter, body []byte) {
	var asked []Endpoint
	if json.Unmarshal(body, &asked) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	var out []Endpoint
	for _, e := range asked {
		if status := p.refuses(e); status != statusAccepted {
			w.WriteHeader(status)
			return
		}
		if p.Adjust == nil {
			out = append(out, e)
		} else {
			out = append(out, p.Adjust(e)...)
		}
	}
	p.reply(w, out)
}

func (p *Peer) refuses(e Endpoint) int {
	if p.Refuse == nil {
		return statusAccepted
	}
	return p.Refuse(e)
}
