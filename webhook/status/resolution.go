package status

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// This file says what clients get for a name, where that differs from its own records.

// whyUnresolvable returns why clients get no answer from the records of a host, or "" if nothing shows that.
func (k *knowledge) whyUnresolvable(at zones.ViewZone, host string) string {
	if k.Snapshot == nil {
		return ""
	}
	if cut := k.cutAbove(at, host); cut != nil {
		return "the " + cut.Type + " records of " + cut.Name + " hide it: clients continue at " + strings.Join(cut.Values, ", ") +
			". Use another name, or publish it there. Only delete these records if they are no longer in use"
	}

	const maxAliases = 8 // resolvers give up after about as many
	name := host
	for range maxAliases {
		alias := k.recordOfType(at.View, name, endpoint.RecordTypeCNAME)
		if alias == nil || len(alias.Values) != 1 || strings.HasPrefix(name, "_") { // the target of a challenge only exists for minutes
			return ""
		}
		name = strings.TrimSuffix(alias.Values[0], ".")
		if why := k.whyDeadEnd(at, host, name); why != "" {
			return "its CNAME leads to " + name + ", " + why
		}
	}
	return ""
}

// whyDeadEnd returns why clients get no address from a name to which the CNAME of a host leads, or "".
func (k *knowledge) whyDeadEnd(at zones.ViewZone, host, target string) string {
	if target == host {
		return "and so back to itself. Correct its target"
	}
	if service, isLimited := at.View.Backend.(backend.AliasFollower); isLimited {
		if service.Follows(target) {
			return ""
		}
		return "and " + at.View.Service + " only follows a CNAME to its own records. Instead, " + backend.InsteadOfCNAME
	}
	// A copy can be empty, and a local view passes the names that it lacks to another server. So can a resolver for a subdomain.
	_, parent, _ := strings.Cut(target, ".")
	zone, isInUse := k.Zoning.ZoneOf(at.View, target)
	isListed := parent == at.Zone && zone == at.Zone && isInUse && !k.RunsOnCopies && !at.View.Local
	if !isListed || k.firstRecord(at.View, target) != nil || k.cutAbove(at, target) != nil {
		return ""
	}
	if k.wildcardFor(at, target) != nil {
		return ""
	}
	return "which this view does not have. Correct its target, or publish that name here"
}

// cutAbove returns the delegation or DNAME record because of which a zone does not answer for a host, or nil.
func (k *knowledge) cutAbove(at zones.ViewZone, host string) *backend.RRset {
	for name := host; name != at.Zone && name != ""; {
		delegation := k.recordOfType(at.View, name, endpoint.RecordTypeNS)
		if delegation != nil && !k.isPartOf(delegation, at.View, host) {
			return delegation
		}
		_, name, _ = strings.Cut(name, ".") // continues with the parent
		if redirection := k.recordOfType(at.View, name, "DNAME"); redirection != nil {
			return redirection
		}
	}
	return nil
}

// isPartOf reports whether a host only has the records of a delegation, or its glue.
func (k *knowledge) isPartOf(delegation *backend.RRset, v *zones.View, host string) bool {
	if slices.ContainsFunc(delegation.Values, func(server string) bool { return strings.TrimSuffix(server, ".") == host }) {
		return true
	}
	isOther := func(e *endpoint.Endpoint) bool { return e.RecordType != endpoint.RecordTypeNS && e.RecordType != "DS" }
	existing := k.existingRecords(v, host)
	return delegation.Name == host && !slices.ContainsFunc(existing, isOther)
}

func (k *knowledge) recordOfType(v *zones.View, name, typ string) *backend.RRset {
	for _, r := range k.Snapshot.RRsets(v, name) {
		if r.Type == typ {
			return r
		}
	}
	return nil
}

// wildcardFor returns the wildcard that answers for a host without records, or nil. A wildcard does not reach a name that exists,
// even if that only has records below it (RFC 4592 §2.2.2).
func (k *knowledge) wildcardFor(at zones.ViewZone, host string) *Wildcard {
	for name := host; name != at.Zone && name != "" && (name == host || k.firstRecord(at.View, name) == nil); {
		below := name
		_, name, _ = strings.Cut(name, ".") // continues with the parent
		if k.firstRecord(at.View, "*."+name) == nil {
			continue
		}
		if k.parents()[view.NameInView{View: at.View.Name, Host: below}] {
			return nil
		}
		w := &Wildcard{Host: "*." + name}
		for _, e := range k.existingRecords(at.View, w.Host) {
			_, setID, _ := k.Views.ViewOf(e.SetIdentifier)
			w.Records = append(w.Records, recordOfEndpoint(e, setID))
		}
		return w
	}
	return nil
}

// parentsIn returns the names that have records below them, except for the zones' own names.
func parentsIn(snapshot *zones.Snapshot) map[view.NameInView]bool {
	parents := map[view.NameInView]bool{}
	for content, r := range snapshot.Listed() {
		for _, name, _ := strings.Cut(r.Name, "."); len(name) > len(content.Zone); _, name, _ = strings.Cut(name, ".") {
			parents[view.NameInView{View: content.View.Name, Host: name}] = true
		}
	}
	return parents
}
