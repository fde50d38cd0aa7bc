package view

import (
	"cmp"
	"hash/crc32"
	"iter"
	"maps"
	"math"
	"slices"
	"unsafe"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/insync"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// defaultPartSize is the approximate number of endpoints that an Adjust decides at a time. A part fits into a processor's cache.
const defaultPartSize = 512

// request stores the endpoints that external-dns sends in an Adjust, in a fifth of the memory of endpoint.Endpoint with its map of labels.
// No name can be decided before the request has ended, because the endpoints of a name can be anywhere in the request.
// Afterwards, the request is decided in parts, and only two parts at a time are converted back to endpoint.Endpoint.
type request struct {
	registry ownership.Registry
	blocks   [][]reported  // one for each call of add
	expected int           // the number of blocks at the end that external-dns has not sent
	len      int           // the number of endpoints in all blocks
	members  [][]*reported // the endpoints of each part; set by parts
}

// reported is an endpoint of a request.
type reported struct {
	insync.Endpoint
	typ    string
	ttl    endpoint.TTL
	rare   *rareFields // nil if all these fields are empty
	bucket uint32      // see bucketOf
}

// rareFields are the fields that most endpoints do not have.
type rareFields struct {
	setID      string
	properties endpoint.ProviderSpecific
	labels     endpoint.Labels // all labels; nil if there is only the resource label
}

// add copies endpoints into the request, with their names in ASCII.
func (r *request) add(endpoints []*endpoint.Endpoint) {
	block := make([]reported, 0, len(endpoints))
	targets := make([]string, 0, len(endpoints)) // shared by the block, to save an allocation for each endpoint
	for _, e := range endpoints {
		if e == nil {
			continue
		}
		host, _ := idn.ASCII(e.DNSName) // an invalid name is refused later, by the function fit
		firstTarget := len(targets)
		targets = append(targets, e.Targets...)
		x := reported{typ: e.RecordType, ttl: e.RecordTTL, bucket: r.bucketOf(host)}
		x.Host = host
		x.Object = e.Labels[endpoint.ResourceLabelKey]
		x.Targets = slices.Clip(targets[firstTarget:])

		hasOnlyObjectLabel := len(e.Labels) == 1 && x.Object != ""
		hasOtherLabels := len(e.Labels) > 0 && !hasOnlyObjectLabel
		if hasOtherLabels || e.SetIdentifier != "" || len(e.ProviderSpecific) > 0 {
			x.rare = &rareFields{setID: e.SetIdentifier, properties: slices.Clone(e.ProviderSpecific)}
		}
		if hasOtherLabels {
			x.rare.labels = maps.Clone(e.Labels)
		}
		block = append(block, x)
	}
	r.blocks = append(r.blocks, block)
	r.len += len(block)
}

// expect adds the endpoints that external-dns is going to report. They are no evidence of what it has read, so all omits them.
func (r *request) expect(endpoints []*endpoint.Endpoint) {
	r.add(endpoints)
	r.expected++
}

// lastBucket contains the host names that could also be names of ownership records. To check them, nameChecker needs the records that are
// requested for all other names, so this bucket is in the last part.
const lastBucket = 0

// bucketOf returns a number that determines which requestPart gets a host name. It is the same for all spellings of the name.
func (r *request) bucketOf(host string) uint32 {
	if name, err := backend.Name(host); err == nil {
		host = name
	}
	// Names such as _owner-a.www are always reserved, whatever else is requested.
	if !r.registry.HasUnderscoreNames() && r.registry.Format().Fits(host) {
		return lastBucket
	}
	hostBytes := unsafe.Slice(unsafe.StringData(host), len(host)) // avoids a copy
	return max(crc32.ChecksumIEEE(hostBytes), lastBucket+1)       // never lastBucket
}

// all yields the endpoints in the order of the request.
func (r *request) all() iter.Seq[*insync.Endpoint] {
	return func(yield func(*insync.Endpoint) bool) {
		for _, block := range r.blocks[:len(r.blocks)-r.expected] {
			for i := range block {
				if !yield(&block[i].Endpoint) {
					return
				}
			}
		}
	}
}

// partOf returns the index in members for a bucket.
func (r *request) partOf(bucket uint32) int {
	if bucket == lastBucket {
		return len(r.members) - 1
	}
	return int(int64(bucket) % int64(len(r.members)))
}

// byHost returns the endpoints of some canonical host names, after parts was called. The result also has other names that are in the same
// buckets.
func (r *request) byHost(hosts []string) map[string][]*reported {
	if r.len == 0 {
		return nil
	}
	buckets, parts := make(map[uint32]bool, len(hosts)), map[int]bool{}
	for _, host := range hosts {
		bucket := r.bucketOf(host)
		buckets[bucket], parts[r.partOf(bucket)] = true, true
	}
	found := map[string][]*reported{}
	for n := range parts {
		for _, x := range r.members[n] {
			if !buckets[x.bucket] {
				continue
			}
			if name, err := backend.Name(x.Host); err == nil {
				found[name] = append(found[name], x)
			}
		}
	}
	return found
}

// endpointsOf implements immediate.Input.Endpoints.
func (r *request) endpointsOf(hosts []string) (endpoints []*endpoint.Endpoint) {
	byHost := r.byHost(hosts)
	for _, host := range hosts {
		endpoints = append(endpoints, endpointsOf(byHost[host])...)
	}
	return endpoints
}

func endpointsOf(all []*reported) (endpoints []*endpoint.Endpoint) {
	for _, x := range all {
		e := &reusedEndpoint{objectLabel: endpoint.Labels{}}
		endpoints = append(endpoints, e.fill(x))
	}
	return endpoints
}

// requestPart contains all endpoints of some host names.
type requestPart struct {
	endpoints      []*endpoint.Endpoint
	withoutAddress []string // the hosts of policy.Facts.WithoutAddress that belong to this part
	last           bool
}

// parts divides the endpoints, and the hosts of objects without an address, into parts of about this size. There is at least one part. They
// reuse their memory, so each is only valid until the one after the next.
func (r *request) parts(size int, withoutAddress []string) iter.Seq[requestPart] {
	count := (r.len+len(withoutAddress))/size + 1
	r.members = make([][]*reported, count)
	hosts := make([][]string, count)
	for _, host := range withoutAddress {
		n := r.partOf(r.bucketOf(host))
		hosts[n] = append(hosts[n], host)
	}
	for _, block := range r.blocks {
		for i := range block {
			n := r.partOf(block[i].bucket)
			r.members[n] = append(r.members[n], &block[i])
		}
	}

	return func(yield func(requestPart) bool) {
		var reused, spare []*reusedEndpoint
		for n := range count {
			reused, spare = spare, reused
			endpoints := make([]*endpoint.Endpoint, len(r.members[n]))
			for i, x := range r.members[n] {
				if i == len(reused) { // no earlier part was this long
					reused = append(reused, &reusedEndpoint{objectLabel: endpoint.Labels{}})
				}
				endpoints[i] = reused[i].fill(x)
			}
			if !yield(requestPart{endpoints: endpoints, withoutAddress: hosts[n], last: n == count-1}) {
				return
			}
		}
	}
}

// reusedEndpoint is the memory for an endpoint, which all parts reuse.
type reusedEndpoint struct {
	endpoint.Endpoint
	objectLabel endpoint.Labels
}

// fill overwrites the endpoint with x, and returns it.
func (e *reusedEndpoint) fill(x *reported) *endpoint.Endpoint {
	rare := cmp.Or(x.rare, &rareFields{})
	e.Endpoint = endpoint.Endpoint{
		DNSName: x.Host, Targets: x.Targets, RecordType: x.typ, RecordTTL: x.ttl,
		SetIdentifier: rare.setID, ProviderSpecific: rare.properties, Labels: rare.labels,
	}
	if e.Labels == nil && x.Object != "" {
		e.objectLabel[endpoint.ResourceLabelKey] = x.Object
		e.Labels = e.objectLabel
	}
	return &e.Endpoint
}

// partSizeFor returns the number of endpoints that an Adjust decides at a time.
func partSizeFor(views *zones.Views) int {
	if slices.ContainsFunc(views.All, (*zones.View).HasAdjuster) {
		return math.MaxInt // one part: only a response for all records of a zone shows whether an error is about a single record
	}
	return defaultPartSize
}
