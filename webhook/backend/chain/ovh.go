package chain

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// updatesOtherZones reports whether a provider's updates can damage other zones. That of OVHcloud overwrites or deletes the records with
// the same relative name in all zones that its filter matches. Its creations and deletions stay in their zone, and the service publishes
// all changes of a request together.
func updatesOtherZones(provider string) bool { return provider == "ovh" }

// withoutUpdates replaces each update by the deletion of the values that go, and the creation of those that come. A service may
// refuse a second CNAME before the first is deleted, so that update stays if it cannot affect another of the existing records.
func (c changes) withoutUpdates(existing []backend.RRset) changes {
	out := changes{Create: slices.Clone(c.Create), Delete: slices.Clone(c.Delete)}
	for i, before := range c.UpdateOld {
		after := c.UpdateNew[i]
		if before.RecordType == "CNAME" && !hasNamesake(before, existing) {
			out.UpdateOld, out.UpdateNew = append(out.UpdateOld, before), append(out.UpdateNew, after)
			continue
		}
		out.Delete = appendDifference(out.Delete, before, after)
		out.Create = appendDifference(out.Create, after, before)
	}
	return out
}

// hasNamesake reports whether another record of that type may have the same relative name. The provider does not tell where zones begin.
func hasNamesake(e endpoint, existing []backend.RRset) bool {
	label, _, _ := strings.Cut(e.DNSName, ".")
	prefix := label + "."
	return slices.ContainsFunc(existing, func(r backend.RRset) bool {
		return r.Type == e.RecordType && r.Name != e.DNSName && strings.HasPrefix(r.Name, prefix)
	})
}

// appendDifference appends e with the values that other lacks, if there are any.
func appendDifference(to []endpoint, e, other endpoint) []endpoint {
	e.Targets = slices.DeleteFunc(slices.Clone(e.Targets), func(value string) bool { return slices.Contains(other.Targets, value) })
	if len(e.Targets) == 0 {
		return to
	}
	return append(to, e)
}
