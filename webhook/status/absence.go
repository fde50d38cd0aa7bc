package status

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// This file says why a view lacks a name.

// isExcluded reports whether the rules of a view exclude all objects of a host, whatever external-dns has read of them.
func (k *knowledge) isExcluded(v *zones.View, host string) bool {
	objects := k.claims(host)
	if len(objects) == 0 { // there is nothing to apply the rules to, so their last decision counts
		d, isDecided := k.decisionForHost(v, host)
		if !isDecided {
			return false
		}
		isNameForbidden := d.Rule == policy.Refused // such a name is dropped too, but not by a rule
		return d.Action == policy.Drop && !isNameForbidden
	}
	rules := k.RulesWithFacts()
	for _, c := range objects {
		if rules.Excludes(v.Name, c, host) != policy.ExcludedByRule {
			return false
		}
	}
	return true
}

// hasOwnRecord reports whether a name has a record that this external-dns may own.
func (k *knowledge) hasOwnRecord(v *zones.View, host string) bool {
	return slices.ContainsFunc(k.existingRecords(v, host), func(e *endpoint.Endpoint) bool {
		state := k.Snapshot.OwnerOfEndpoint(e).State
		return state.MayBeOurs() || state == zones.Unreadable
	})
}

// hints returns what users can change if a name is missing.
func (k *knowledge) hints(n *Name) (all []string) {
	if n.State == Foreign && n.Owner == "" {
		return []string{"it was created by hand, by a DNSRecord, by the nameServers of a DNSZone, or by another program: change it there"}
	}
	isMissing := n.State == Dropped || n.State == Unasked || n.State == Leaving
	if !isMissing {
		return nil
	}

	for _, c := range k.claims(n.Host) {
		isExcluded := func(f finding.Finding) bool { return f.Object == c.Ref && f.Kind == finding.Filter }
		if n.State == Dropped && !slices.ContainsFunc(n.Findings, isExcluded) {
			all = append(all, k.Rules.Mismatches(n.View, c, n.Host)...)
		}
	}
	if wildcard := k.wildcardHint(n); wildcard != "" {
		all = append(all, wildcard)
	}

	return append(all, k.missingObjectHints(n)...)
}

// missingObjectHints returns where to look if no known object requests a name, but there are sources that the webhook does not read.
func (k *knowledge) missingObjectHints(n *Name) []string {
	sources := k.unreadSources()
	if former, isKnown := claim.ParseRef(n.Object); isKnown { // the name was published for this object, so only its source matters
		sources = slices.DeleteFunc(sources, func(source string) bool { return source != claim.Source(former.Kind) })
	}
	if len(sources) == 0 || k.isWanted(n.Host) || n.HasKnownCause() {
		return nil
	}
	return []string{
		"the annotation " + k.Rules.AnnotationKey("hostname") + " belongs on a Service, Ingress or route, not on a Deployment or Pod",
		"the object's source may be missing (in the chart: webhook.externalDNS.sources), such as " + strings.Join(sources, ", "),
	}
}

// isWanted reports whether an object requests a host, even if it is a route that no Gateway accepts.
func (k *knowledge) isWanted(host string) bool {
	return k.Facts != nil && slices.ContainsFunc(k.Facts.ByHost(host), func(c *claim.Claim) bool { return c.Requests(host) })
}

// wildcardHint describes a requested wildcard that would answer for a name without an answer, or returns "".
func (k *knowledge) wildcardHint(n *Name) string {
	if len(n.Records) > 0 || n.Wildcard != nil {
		return ""
	}
	for name := n.Host; name != n.Zone && name != ""; {
		_, name, _ = strings.Cut(name, ".") // continues with the parent
		if objects := k.claims("*." + name); len(objects) > 0 && k.firstRecord(k.Views.ByName[n.View], "*."+name) == nil {
			return objects[0].String() + " requests a wildcard that this view lacks: see `spokedns explain " + shell.Quote("*."+name) + "`"
		}
	}
	return ""
}

// unreadSources returns the usual sources whose objects the webhook is not configured to read.
func (k *knowledge) unreadSources() (sources []string) {
	if k.Facts == nil {
		return nil
	}
	for _, kind := range claim.Kinds() {
		if _, why := k.Facts.Watched(kind); why == claim.NotWanted {
			sources = append(sources, claim.Source(kind))
		}
	}
	return slices.Compact(sources)
}
