package policy

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// allViews is the view of a record that is for all views.
const allViews = ""

// rec is one record of a host: the merged endpoints with one type, set identifier and view.
type rec struct {
	typ       string
	setID     string // the set identifier, without the name of a view
	view      string // the only view that publishes it, or allViews
	targets   []string
	ttl       endpoint.TTL
	labels    map[string]string
	props     endpoint.ProviderSpecific
	targetErr error              // why its targets cannot be published
	ep        *endpoint.Endpoint // one of its endpoints
}

// isAddressOrCNAME reports whether the record has an address or a CNAME. These records of a host are decided together.
func (r *rec) isAddressOrCNAME() bool { return typeRank(r.typ) < rankOther }

// kindInLabel returns the kind of the object in the record's label "resource", or "" if it has no such label.
func (r *rec) kindInLabel() string { return kindOf(r.labels[endpoint.ResourceLabelKey]) }

// isIn reports whether a view can publish the record.
func (r *rec) isIn(view string) bool { return r.view == allViews || r.view == view }

// The order of the record types of a host.
const (
	rankA = iota
	rankAAAA
	rankCNAME
	rankOther
)

func typeRank(typ string) int {
	switch typ {
	case endpoint.RecordTypeA:
		return rankA
	case endpoint.RecordTypeAAAA:
		return rankAAAA
	case endpoint.RecordTypeCNAME:
		return rankCNAME
	}
	return rankOther
}

// compare orders records by set identifier, and then by type, so that the addresses of a host are adjacent.
func (r *rec) compare(o *rec) int {
	return cmp.Or(
		strings.Compare(r.setID, o.setID),
		cmp.Compare(typeRank(r.typ), typeRank(o.typ)),
		strings.Compare(r.typ, o.typ),
		strings.Compare(r.view, o.view),
	)
}

// newRec converts an endpoint of the host. It shares the slice of targets if they are canonical.
func (r *run) newRec(name string, ep *endpoint.Endpoint) rec {
	out := rec{typ: ep.RecordType, ttl: ep.RecordTTL, labels: ep.Labels, props: ep.ProviderSpecific, ep: ep}
	out.view, out.setID = r.splitSetID(name, ep.SetIdentifier)
	out.targets, out.targetErr = canonicalTargets(ep.RecordType, ep.Targets)
	return out
}

// splitSetID returns the only view in which a host is published with a set identifier, or allViews, and the rest of the identifier.
func (r *run) splitSetID(host, id string) (view, own string) {
	if len(r.policy.views) > 1 && id != "" {
		if view, own, ok := SplitSetID(r.policy.viewNames, id); ok && r.covers(r.policy.view(view), host) {
			return view, own
		}
	}
	return allViews, id
}

// merged returns one record for several endpoints. Of conflicting labels, properties or errors, it takes the one that sorts first, so
// that the order of the endpoints does not matter.
func merged(recs []rec) rec {
	out := recs[0]
	out.targets = nil
	out.props = nil
	out.labels = map[string]string{}
	for i := range recs {
		rc := &recs[i]
		out.targets = append(out.targets, rc.targets...)
		out.props = append(out.props, rc.props...)
		out.ttl = lowerTTL(out.ttl, rc.ttl)
		for k, v := range rc.labels {
			if have, ok := out.labels[k]; !ok || v < have {
				out.labels[k] = v
			}
		}
		out.targetErr = lesserError(out.targetErr, rc.targetErr)
	}

	out.targets = sortedSet(out.targets)
	slices.SortFunc(out.props, func(a, b endpoint.ProviderSpecificProperty) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Value, b.Value))
	})
	out.props = slices.CompactFunc(out.props, func(a, b endpoint.ProviderSpecificProperty) bool { return a.Name == b.Name })
	return out
}

// lesserError returns the error whose text sorts first, ignoring nil.
func lesserError(a, b error) error {
	if a != nil && b != nil && b.Error() < a.Error() {
		return b
	}
	return cmp.Or(a, b)
}

// mergeRecs sorts records and merges those of one type, set identifier and view, in place.
func mergeRecs(recs []rec) []rec {
	if len(recs) < 2 {
		return recs
	}
	slices.SortFunc(recs, func(a, b rec) int { return a.compare(&b) })
	kept := 0
	for i := 0; i < len(recs); {
		end := i + 1
		for end < len(recs) && recs[end].compare(&recs[i]) == 0 {
			end++
		}
		recs[kept] = recs[i]
		if end > i+1 {
			recs[kept] = merged(recs[i:end])
		}
		kept++
		i = end
	}
	return recs[:kept]
}

var errNoTargets = errors.New("it has no targets")

// canonicalTargets returns the targets of a record in canonical form, sorted and without duplicates. If they already are, it returns the
// same slice. Targets of types that are never rewritten are only sorted. On error, it returns the valid targets.
func canonicalTargets(typ string, targets []string) ([]string, error) {
	if typeRank(typ) == rankOther {
		if !slices.IsSorted(targets) {
			targets = slices.Sorted(slices.Values(targets))
		}
		return targets, nil
	}
	if len(targets) == 0 {
		return nil, errNoTargets
	}
	if areCanonicalAndSorted(typ, targets) {
		return targets, nil
	}

	out := make([]string, 0, len(targets))
	bad := "" // the invalid target that sorts first, so that the error does not depend on the order
	for _, t := range targets {
		parsedType, text, err := canonicalTarget(typ, t)
		if err != nil || parsedType != typ {
			bad = lesser(bad, fmt.Sprintf("%q", t))
			continue
		}
		out = append(out, text)
	}
	switch {
	case bad != "" && typ == endpoint.RecordTypeCNAME: // external-dns creates a CNAME for every target that is not an address
		return sortedSet(out), errors.New(bad + " is neither an IP address nor a host name")
	case bad != "":
		return sortedSet(out), errors.New(bad + " is no target for a record of type " + typ)
	}
	return sortedSet(out), nil
}

// areCanonicalAndSorted reports, without allocating, whether the targets are certainly canonical, sorted and without duplicates.
func areCanonicalAndSorted(typ string, targets []string) bool {
	for i, t := range targets {
		isInOrder := i == 0 || targets[i-1] < t
		if !isInOrder || !isCanonical(typ, t) {
			return false
		}
	}
	return true
}

// canonicalTarget parses a target from an object. Unlike parseValue, it accepts every name that can be resolved.
func canonicalTarget(typ, t string) (parsedType, text string, err error) {
	if typ == endpoint.RecordTypeCNAME {
		t, err = idn.ASCII(t)
		if err == nil {
			text, err = backend.Name(t)
		}
		if err == nil && !recordvalue.IsHost(text) {
			err = recordvalue.ErrNoAddress
		}
		return typ, text, err
	}
	return recordvalue.ParseTarget(t)
}

// isCanonical reports, without allocating, whether a target is certainly in canonical form.
func isCanonical(typ, t string) bool {
	if typ == endpoint.RecordTypeCNAME {
		return isPlainName(t) && recordvalue.IsHost(t)
	}
	a, err := netip.ParseAddr(t)
	wantsIPv4 := typ == endpoint.RecordTypeA
	isOfWantedFamily := a.Is4() == wantsIPv4
	if err != nil || a.Zone() != "" || a.Is4In6() || !isOfWantedFamily {
		return false
	}
	var buf [64]byte // enough for the text of any address
	return string(a.AppendTo(buf[:0])) == t
}

// Maximum lengths in DNS (RFC 1035).
const (
	maxLabelLength = 63
	maxNameLength  = 253
)

// isPlainName reports, without allocating, whether a name is certainly canonical: it only has lower-case letters, digits, "-" and "_", in
// labels of valid length. All other names need backend.Name.
func isPlainName(s string) bool {
	if len(s) == 0 || len(s) > maxNameLength {
		return false
	}
	labelLength := 0
	for i := range len(s) {
		switch c := s[i]; {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9', c == '-', c == '_':
			labelLength++
		case c == '.' && 0 < labelLength && labelLength <= maxLabelLength:
			labelLength = 0
		default:
			return false
		}
	}
	return 0 < labelLength && labelLength <= maxLabelLength
}

func canonicalName(s string) (string, error) {
	if isPlainName(s) {
		return s, nil
	}
	return backend.Name(s)
}

func isAddress(s string) bool {
	_, err := netip.ParseAddr(s)
	return err == nil
}

// SetID returns the set identifier with which external-dns distinguishes the records of several views: the view's name, or "<view>/<orig>"
// if the endpoint has its own set identifier. If there is only one view, set identifiers are not changed.
func SetID(view, orig string) string {
	if orig == "" {
		return view
	}
	return view + "/" + orig
}

// SplitSetID is the inverse of SetID: it returns the view of an endpoint, and its own set identifier. ok is false if id belongs to no view.
// If there is only one view, every id belongs to it.
func SplitSetID(views []string, id string) (view, orig string, ok bool) {
	if len(views) == 1 {
		return views[0], id, true
	}
	view, orig, cut := strings.Cut(id, "/")
	endsAfterSlash := cut && orig == ""
	if !slices.Contains(views, view) || endsAfterSlash {
		return "", id, false
	}
	return view, orig, true
}

// ownSetID returns the set identifier of a published endpoint without the view's part.
func (p *Policy) ownSetID(published *endpoint.Endpoint) string {
	_, own, _ := SplitSetID(p.viewNames, published.SetIdentifier)
	return own
}
