package zones

import (
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/webhook/backend"
)

// RRsetOf converts an endpoint to an RRset in canonical form, with the set identifier id. It omits properties that the view cannot store.
// If the endpoint is invalid, it returns the reason, and an RRset that has only the key, as far as that is valid.
func (v *View) RRsetOf(e *endpoint.Endpoint, id string) (backend.RRset, error) {
	name, nameErr := idn.ASCII(e.DNSName)
	seconds := max(e.RecordTTL, 0)
	seconds = min(seconds, endpoint.TTL(backend.MaxTTL/time.Second))
	r := backend.RRset{
		Key:   backend.Key{Name: name, Type: e.RecordType, SetID: id},
		TTL:   time.Duration(seconds) * time.Second,
		Attrs: v.attrsOf(e.ProviderSpecific),
	}
	if nameErr != nil {
		return r, nameErr
	}
	var err error
	r.Values, err = valuesOf(e.RecordType, e.Targets)
	if err != nil {
		return r, err
	}
	c, err := backend.Canonical(r)
	if err != nil {
		r.Values = nil
		return r, err
	}
	return c, nil
}

// ForceUpdate is a property that external-dns's TXT registry uses internally. It must not be stored.
const ForceUpdate = "txt/force-update"

// attrsOf returns the properties that the view's backend stores.
func (v *View) attrsOf(ps endpoint.ProviderSpecific) map[string]string {
	if len(ps) == 0 {
		return nil
	}
	var attrs map[string]string
	limits := v.Backend.Limits()
	for _, p := range ps {
		if limits.HasAttr(p.Name) && p.Name != ForceUpdate {
			if attrs == nil {
				attrs = make(map[string]string, len(ps))
			}
			attrs[p.Name] = p.Value
		}
	}
	return attrs
}

// valuesOf converts targets to values: it removes the quotes of TXT values, and converts host names to A-labels.
func valuesOf(typ string, targets []string) ([]string, error) {
	switch typ {
	case endpoint.RecordTypeTXT:
		values := make([]string, len(targets))
		for i, t := range targets {
			values[i] = textOf(t)
		}
		return values, nil
	case endpoint.RecordTypeCNAME, endpoint.RecordTypeNS, endpoint.RecordTypePTR, endpoint.RecordTypeMX, endpoint.RecordTypeSRV:
		if !slices.ContainsFunc(targets, idn.NotASCII) {
			return targets, nil
		}
		values := make([]string, len(targets))
		for i, t := range targets {
			head, host := "", strings.TrimSpace(t) // in MX and SRV values, numbers precede the host
			if at := strings.LastIndexByte(host, ' '); at >= 0 {
				head, host = host[:at+1], host[at+1:]
			}
			ascii, err := idn.ASCII(host)
			if err != nil {
				return nil, err
			}
			values[i] = head + ascii
		}
		return values, nil
	}
	return targets, nil
}

// Fill makes e the endpoint of r, with the set identifier id.
func Fill(e *endpoint.Endpoint, r *backend.RRset, id string) {
	e.DNSName, e.RecordType, e.SetIdentifier = r.Name, r.Type, id
	e.RecordTTL = endpoint.TTL(r.TTL / time.Second)
	e.Targets = targetsOf(r)
	if len(r.Attrs) == 0 {
		return
	}
	e.ProviderSpecific = make(endpoint.ProviderSpecific, 0, len(r.Attrs))
	for name, value := range r.Attrs {
		e.ProviderSpecific = append(e.ProviderSpecific, endpoint.ProviderSpecificProperty{Name: name, Value: value})
	}
	slices.SortFunc(e.ProviderSpecific, func(a, b endpoint.ProviderSpecificProperty) int { return strings.Compare(a.Name, b.Name) })
}

// targetsOf returns the values as targets, without copying them if they are identical. An ownership value comes first, because external-dns
// reads only the first one.
func targetsOf(r *backend.RRset) endpoint.Targets {
	if r.Type != endpoint.RecordTypeTXT {
		return endpoint.Targets(r.Values)
	}
	values := r.Values
	if i := slices.IndexFunc(values, isOwnershipValue); i > 0 {
		values = slices.Concat(values[i:i+1], values[:i], values[i+1:])
	}
	differsAsTarget := func(value string) bool { return targetOf(value) != value }
	if slices.ContainsFunc(values, differsAsTarget) {
		return converted(values, targetOf)
	}
	return endpoint.Targets(values)
}
