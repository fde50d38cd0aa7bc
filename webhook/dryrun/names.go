package dryrun

import (
	"maps"
	"slices"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view/parallel"
)

type viewHost struct{ view, host string }

// Names returns all names by view: the requested ones, and those that exist in the zones.
func (s *Session) Names(zones map[string]Zones) (map[string][]status.Name, error) {
	hosts, existed := s.knownHosts(zones)
	explained := make([][]status.Name, len(hosts))
	err := parallel.InChunks(len(hosts), func(_, from, to int) {
		explain := s.NameExplainer()
		for i := from; i < to; i++ {
			explained[i] = explain(hosts[i])
		}
	})

	names := map[string][]status.Name{}
	objects := s.Watcher().Snapshot()
	for name := range zones {
		names[name] = make([]status.Name, 0, len(hosts))
	}
	for i, host := range hosts {
		for _, n := range explained[i] {
			// A name that external-dns does not request is only listed if it had records in this view, or an object requests it.
			if n.State != status.Unasked || existed[viewHost{n.View, host}] || len(finding.Requesters(objects, host)) > 0 {
				names[n.View] = append(names[n.View], n)
			}
		}
	}
	return names, err
}

// knownHosts returns the sorted hosts of the webhook, external-dns and the zones, and which of them had records before the dry run.
func (s *Session) knownHosts(zones map[string]Zones) ([]string, map[viewHost]bool) {
	hosts := slices.AppendSeq(s.Judge().Hosts(), maps.Keys(s.ExternalDNS.InvalidRecords()))
	existed := map[viewHost]bool{}
	for name, z := range zones {
		for _, r := range z.Before {
			isOwnershipRecord := ownership.Noted(r.Type, r.Values)
			if !isOwnershipRecord && !backend.Reserved(r.Name) {
				hosts = append(hosts, r.Name)
				existed[viewHost{name, r.Name}] = true
			}
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts), existed
}

// Examiner returns an examiner of the current objects that knows the flags of external-dns.
func (s *Session) Examiner() *finding.Examiner { return s.Judge().Examiner(s.ExternalDNS) }

// NameExplainer returns a function with the current state of a name in each view. A running webhook cannot know some of these states,
// because external-dns does not report its flags, or what it skips.
func (s *Session) NameExplainer() func(host string) []status.Name {
	explain, invalid := s.Judge().Explainer(s.Examiner()), s.ExternalDNS.InvalidRecords()
	return func(host string) []status.Name { return s.withFlagsOfExternalDNS(host, explain(host), invalid[host]) }
}

// withFlagsOfExternalDNS corrects the states of a name. whySkipped is why external-dns has skipped one of its records, or "".
func (s *Session) withFlagsOfExternalDNS(host string, names []status.Name, whySkipped string) []status.Name {
	for i := range names {
		switch n := &names[i]; {
		case whySkipped != "":
			markSkipped(n, whySkipped)
		case n.State == status.Foreign: // it has records that nothing in this cluster requests
		case !s.ExternalDNS.Manages(host): // also for a name without a known object
			n.State, n.Decision, n.Doubts = status.Dropped, preview.Excluded, nil
			n.Why = finding.ExcludedBy(s.ExternalDNS.DomainFlags())
		case n.IsUnreported():
			s.dropIfExcluded(n)
		case n.State == status.LeftAlone && n.Owner == s.ExternalDNS.OwnerID() && s.ExternalDNS.Policy() == "create-only":
			// The records are this external-dns's own, so only its policy keeps it from updating them.
			n.State = status.Held
			n.Why = "external-dns changes no records with --policy=create-only"
		default:
			markIgnored(n)
		}
	}
	return names
}

// markSkipped marks a name with a record that external-dns has logged as invalid.
func markSkipped(n *status.Name, logged string) {
	if n.State != status.Unasked && n.State != status.Leaving {
		n.Doubts = append(slices.Clip(n.Doubts), logged)
		return
	}
	if n.State == status.Unasked {
		n.State = status.Refused
	}
	if !n.HasKnownCause() {
		n.Why = logged
	}
}

// markIgnored adds the requests that have no effect to a name that external-dns reports, and removes its excluded objects.
func markIgnored(n *status.Name) {
	for _, f := range n.Findings {
		switch {
		case isExclusion(f) && len(n.Claims) > 1:
			n.Claims = slices.DeleteFunc(n.Claims, func(ref claim.Ref) bool { return ref == f.Object })
		case f.Kind == finding.NoGateway, f.Kind == finding.InvalidTTL && !isExcluded(n, f.Object):
			n.Doubts = append(slices.Clip(n.Doubts), f.String())
		}
	}
}

func isExclusion(f finding.Finding) bool { return f.IsCause() && f.Kind.IsExclusion() }

func isExcluded(n *status.Name, object claim.Ref) bool {
	return slices.ContainsFunc(n.Findings, func(f finding.Finding) bool { return f.Object == object && isExclusion(f) })
}

// dropIfExcluded drops a name if flags and rules exclude all its objects. A pending deletion keeps its state.
func (s *Session) dropIfExcluded(n *status.Name) {
	objects := finding.Requesters(s.Watcher().Snapshot(), n.Host)
	if len(objects) == 0 || !slices.Contains([]status.State{status.Unasked, status.Dropped, status.LeftAlone}, n.State) {
		return
	}
	decision := preview.Excluded
	for _, c := range objects {
		if isExcluded(n, c.Ref) {
			continue
		}
		if s.Current().Provider().Rules().Excludes(n.View, c, n.Host) != policy.ExcludedByRule {
			return
		}
		decision = string(policy.Drop)
	}
	if i := slices.IndexFunc(n.Findings, isExclusion); i >= 0 && n.State == status.LeftAlone {
		n.Why = n.Findings[i].String() + ". Its records are kept, because another external-dns may publish them"
	}
	n.State, n.Decision = status.Dropped, decision
}

// UnknownHosts returns why objects may request names that neither the webhook nor external-dns reports now, or "".
func (s *Session) UnknownHosts() string {
	objects := s.Watcher().Snapshot()
	for _, kind := range slices.Concat(claim.Kinds(), claim.OptionalKinds()) {
		watched, _ := objects.Watched(kind)
		if !watched && slices.Contains(externaldns.FlagValues(s.flags, "source"), claim.Source(kind)) {
			return "the webhook does not read objects of kind " + kind + ": check kubernetes.kinds"
		}
	}
	for c := range claim.All(objects) {
		switch {
		case slices.Contains(c.Unserved, ""): // a route without its own host names
			return c.Ref.String() + " gets its names from a Gateway that does not accept it yet"
		case c.Pending && externaldns.HasFlag(s.flags, "fqdn-template"):
			return c.Ref.String() + " has no address yet, and may get names from --fqdn-template"
		}
	}
	return ""
}
