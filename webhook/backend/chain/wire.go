package chain

import (
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/spokedns/spokedns/webhook/backend"
)

// mediaType is the media type of the protocol.
const mediaType = "application/external.dns.webhook+json;version=1"

// endpoint is an RRset in external-dns's JSON format.
type endpoint struct {
	DNSName          string     `json:"dnsName,omitempty"`
	Targets          []string   `json:"targets,omitempty"`
	RecordType       string     `json:"recordType,omitempty"`
	SetIdentifier    string     `json:"setIdentifier,omitempty"`
	RecordTTL        int64      `json:"recordTTL,omitempty"` // seconds; 0: the provider decides
	Labels           labels     `json:"labels,omitzero"`
	ProviderSpecific []property `json:"providerSpecific,omitempty"`
}

// labels contains the labels that an RRset can have. external-dns stores its other labels in ownership records.
type labels struct {
	OwnedRecord string `json:"ownedRecord,omitempty"` // for an ownership record: the name of the owned record
}

type property struct {
	Name  string `json:"name,omitempty"`
	Value string `json:"value,omitempty"`
}

// changes is the body of POST /records. The elements of updateOld and updateNew correspond by index.
type changes struct {
	Create    []endpoint `json:"create,omitempty"`
	UpdateOld []endpoint `json:"updateOld,omitempty"`
	UpdateNew []endpoint `json:"updateNew,omitempty"`
	Delete    []endpoint `json:"delete,omitempty"`
}

// changesOf converts writes to a request. Deleted and replaced records are sent in their existing form, which the other webhook knows.
// Providers differ in how they expect existing TXT values: as they have listed them, or in quotes. texts has the listed values, and
// learned is the spelling that earlier requests have shown to work.
func changesOf(writes []write, texts *listedTexts, learned spelling) changes {
	existing := func(w write) endpoint {
		e := w.endpoint(w.current)
		if listed := texts.byKey[w.Key()]; listed != nil && texts.spellingToSend(learned) == asListed {
			e.Targets = listed
		}
		return e
	}
	var out changes
	for _, w := range writes {
		switch {
		case w.current == nil:
			out.Create = append(out.Create, w.endpoint(w.New))
		case w.New == nil:
			out.Delete = append(out.Delete, existing(w))
		default:
			out.UpdateOld = append(out.UpdateOld, existing(w))
			out.UpdateNew = append(out.UpdateNew, texts.keepListedSpelling(w.Key(), w.endpoint(w.New)))
		}
	}
	return out
}

// endpoint converts an RRset. Like external-dns, it labels an ownership record with the name of the owned record.
func (w *write) endpoint(r *backend.RRset) endpoint {
	e := endpointOf(r)
	if isOwnership(w.Change) {
		e.Labels.OwnedRecord = w.Unit
	}
	return e
}

// endpointOf converts an RRset like external-dns: TXT values in quotes, hosts of SRV and NAPTR records with a final dot, and others
// without.
func endpointOf(r *backend.RRset) endpoint {
	e := endpoint{DNSName: r.Name, Targets: r.Values, RecordType: r.Type, SetIdentifier: r.SetID, RecordTTL: int64(r.TTL / time.Second)}
	switch r.Type {
	case "TXT":
		e.Targets = mapValues(r.Values, backend.QuoteText)
	case "SRV", "NAPTR":
		e.Targets = mapValues(r.Values, func(v string) string { return strings.TrimSuffix(v, ".") + "." })
	}
	for name, value := range r.Attrs {
		e.ProviderSpecific = append(e.ProviderSpecific, property{name, value})
	}
	slices.SortFunc(e.ProviderSpecific, func(a, b property) int { return strings.Compare(a.Name, b.Name) })
	return e
}

func mapValues(values []string, f func(string) string) []string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = f(v)
	}
	return out
}

var errNoTargets = errors.New("it has no targets")

// rrset converts an endpoint. After an error, the result still has a key, as far as the key could be read.
func (e *endpoint) rrset() (backend.RRset, error) {
	seconds := max(e.RecordTTL, 0)
	seconds = min(seconds, int64(backend.MaxTTL/time.Second))
	r := backend.RRset{
		Key: backend.Key{Name: e.DNSName, Type: strings.ToUpper(e.RecordType), SetID: e.SetIdentifier},
		TTL: time.Duration(seconds) * time.Second,
	}
	name, err := canonicalName(e.DNSName)
	if err != nil {
		return r, err
	}
	r.Name = name
	if len(e.Targets) == 0 {
		return r, errNoTargets
	}

	for _, p := range e.ProviderSpecific {
		if r.Attrs == nil {
			r.Attrs = make(map[string]string, len(e.ProviderSpecific))
		}
		r.Attrs[p.Name] = p.Value
	}

	r.Values = e.Targets
	switch r.Type {
	case "TXT":
		r.Values = mapValues(e.Targets, backend.Text)
	case "A", "AAAA": // the targets are used unchanged
	default:
		r.Values = mapValues(e.Targets, asciiHost)
	}
	canonical, err := backend.Canonical(r)
	if err != nil {
		return r, err
	}
	return canonical, nil
}

// asciiHost converts the host at the end of a value to A-labels. Invalid hosts are returned unchanged and rejected by Canonical.
func asciiHost(v string) string {
	trimmed := strings.TrimSpace(v)
	head, host := "", trimmed
	if space := strings.LastIndexByte(trimmed, ' '); space >= 0 {
		head, host = trimmed[:space+1], trimmed[space+1:]
	}
	if !strings.ContainsFunc(host, func(r rune) bool { return r > unicode.MaxASCII }) {
		return v
	}
	if name, err := canonicalName(host); err == nil {
		return head + name
	}
	return v
}
