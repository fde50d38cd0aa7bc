package deletion

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Refusal is the report about the blocked deletions in a zone.
type Refusal struct {
	View, Zone  string
	Records     int
	ByNamespace map[string]int
	Message     string
	First       bool // the last review had no Refusal for this zone
}

// Problems returns a problem for each current Refusal.
func (t *Tracker) Problems() (all []problem.Problem) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for at, message := range t.limitMessages {
		all = append(all, problem.Problem{Kind: problem.DeletionsRefused, View: at.view, Zone: at.zone, Message: message})
	}
	return problem.Sorted(all)
}

// refusalIn returns the report about the blocked deletions among the candidates of a zone, if there is anything to report.
func (r *review) refusalIn(zone zones.ViewZone, candidates []*Candidate) (_ Refusal, found bool) {
	refusal := Refusal{View: zone.View.Name, Zone: zone.Zone, ByNamespace: map[string]int{}}
	var example *Candidate
	for _, candidate := range candidates {
		// external-dns may never delete anything, as with --policy=upsert-only.
		if r.verdict(candidate).isReportedAsBlocked() && (r.sawDeletion || candidate.finding.Ground == retention.Presumed) {
			refusal.Records += len(candidate.rrsets)
			refusal.ByNamespace[ownership.Namespace(candidate.object)] += len(candidate.rrsets)
			// Prefer a record whose object external-dns does not select: the message below can then name a wrong filter as the cause.
			if example == nil || candidate.finding.Cause == retention.NotSelected {
				example = candidate
			}
		}
	}
	if example == nil {
		return Refusal{}, false
	}

	refusal.First = r.limitMessages[zoneKey{refusal.View, refusal.Zone}] == ""
	refusal.Message = fmt.Sprintf("refused to delete %d records in view %s, zone %s", refusal.Records, refusal.View, refusal.Zone)
	if edit := example.finding.Suspicion; edit != "" {
		refusal.Message += fmt.Sprintf("%s, such as %s: %s", namespaceList(refusal.ByNamespace), example.Name, edit)
	} else {
		refusal.Message += fmt.Sprintf(": that is more than %.0f%% of the records of owner %q%s. Example: %s: %s. "+
			"The limit is rails.maxDeleteShare, and also counts the records that were deleted just before. %s",
			example.blockedShare*100, example.owner, namespaceList(refusal.ByNamespace), example.Name, example.finding.Reason,
			adviceFor(example.finding))
	}
	return refusal, true
}

// maxNamed is the number of namespaces that namespaceList lists.
const maxNamed = 5

// namespaceList returns the namespaces of blocked deletions as a part of a message; "" if they are unknown.
func namespaceList(namespaces map[string]int) string {
	known := slices.DeleteFunc(slices.Sorted(maps.Keys(namespaces)), func(namespace string) bool { return namespace == "" })
	if len(known) > maxNamed {
		known = append(known[:maxNamed], fmt.Sprintf("%d more", len(known)-maxNamed))
	}
	if len(known) == 0 {
		return ""
	}
	return ", for namespace " + strings.Join(known, ", ")
}
