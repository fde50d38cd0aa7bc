package dryrun

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

type viewHost struct{ view, host string }

// Names returns all names by view: the requested ones, and those that exist in the zones.
func (s *Session) Names(zones map[string]Zones) (map[string][]view.Name, error) {
	hosts, existed := s.knownHosts(zones)
	explained := make([][]view.Name, len(hosts))
	err := parallel.InChunks(len(hosts), func(_, from, to int) {
		for i := from; i < to; i++ {
			explained[i] = s.ExplainName(hosts[i])
		}
	})

	names := map[string][]view.Name{}
	objects := s.Watcher().Snapshot()
	for name := range zones {
		names[name] = make([]view.Name, 0, len(hosts))
	}
	for i, host := range hosts {
		for _, n := range explained[i] {
			// A name that external-dns does not request is only listed if it had records in this view, or an object requests it.
			if n.State != view.Unasked || existed[viewHost{n.View, host}] || len(requesters(objects, host)) > 0 {
				names[n.View] = append(names[n.View], n)
			}
		}
	}
	return names, err
}

// knownHosts returns the sorted hosts of the webhook, external-dns and the zones, and which of them had records before the dry run.
func (s *Session) knownHosts(zones map[string]Zones) ([]string, map[viewHost]bool) {
	hosts := slices.AppendSeq(s.Current().Provider().Hosts(), maps.Keys(s.ExternalDNS.InvalidRecords()))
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

// requesters returns the objects that request exactly this host, whether or not a Gateway serves it.
func requesters(objects claim.Facts, host string) []*claim.Claim {
	return slices.DeleteFunc(slices.Clone(objects.ByHost(host)), func(c *claim.Claim) bool {
		requestsHost := c.Names(host) || slices.Contains(c.Unserved, host)
		return !requestsHost
	})
}

// ExplainName returns the state of a name in each view. It adds what a running webhook cannot know, because external-dns does not report
// its flags, or what it skips and ignores.
func (s *Session) ExplainName(host string) []view.Name {
	names := s.Current().Provider().Explain(host)
	whyInvalid := s.ExternalDNS.InvalidRecords()[host]
	objects := requesters(s.Watcher().Snapshot(), host)
	for i := range names {
		n := &names[i]
		switch {
		case whyInvalid == "":
			s.explainObjects(n, objects)
		case n.State == view.Unasked: // external-dns does not request the name, because it skips the invalid record
			n.State = view.Refused
			n.Why = whyInvalid
		case n.State == view.Leaving: // its deletion is pending for the same reason
			n.Why = whyInvalid
		default: // the name keeps its state, and gets a warning
			n.Doubts = append(slices.Clip(n.Doubts), whyInvalid)
		}
	}
	return names
}

// explainObjects adds why the objects of a name are not published as they request. If flags and rules exclude all of them, and nothing is
// left to delete, the name is dropped.
func (s *Session) explainObjects(n *view.Name, objects []*claim.Claim) {
	// unreported means that external-dns reports no endpoint for the name.
	unreported := n.Decision == "" || n.State == view.Unasked || n.State == view.Leaving
	found := s.examineObjects(n, objects, unreported)

	allExcluded := len(objects) > 0 && len(found.exclusions) == len(objects)
	isUnmanaged := n.State == view.Foreign // it has records that nothing in this cluster requests
	isMissing := unreported && !isUnmanaged
	needsReason := isMissing || n.State == view.Waiting
	switch {
	case !s.ExternalDNS.Manages(n.Host) && !isUnmanaged:
		n.State = view.Dropped
		n.Decision = preview.Excluded
		n.Why = "external-dns's domain filter excludes the name"
		n.Doubts = nil
	case allExcluded && unreported:
		explainExclusion(n, found)
	case n.State == view.LeftAlone && n.Owner == s.ExternalDNS.OwnerID() && s.ExternalDNS.Policy() == "create-only":
		// The records are this external-dns's own, so only its policy keeps it from updating them.
		n.State = view.Held
		n.Why = "external-dns changes no records with --policy=create-only"
	case len(found.obstacles) > 0 && needsReason:
		n.Why = strings.Join(found.obstacles, "; ")
	default: // the name keeps its state and reason, and only gets warnings
		n.Doubts = slices.Concat(n.Doubts, found.ignored)
	}
}

// explainExclusion sets the reason and the state of a name whose objects are all excluded. A pending deletion keeps its state.
func explainExclusion(n *view.Name, found objectFindings) {
	n.Why = strings.Join(found.exclusions, "; ")
	switch {
	case n.DeletionBlocked:
		n.Why += deletion.BlockedAdvice
	case n.State == view.Unasked || n.State == view.Dropped:
		n.State = view.Dropped
		n.Decision = found.decision
	case n.State == view.LeftAlone: // external-dns does not own the existing records
		n.State = view.Dropped
		n.Decision = found.decision
		n.Why += ". Its records are kept, because another external-dns may publish them"
	}
}

// objectFindings are the reasons why the objects of a name are not published as they request.
type objectFindings struct {
	exclusions []string // one for each object that flags or rules exclude
	decision   string   // the decision for the name, if all objects are excluded
	obstacles  []string // what keeps external-dns from publishing the other objects
	ignored    []string // requests and settings that have no effect
}

// examineObjects returns the findings for a name. It removes excluded objects from n.Claims if another object publishes the name.
func (s *Session) examineObjects(n *view.Name, objects []*claim.Claim, unreported bool) objectFindings {
	found := objectFindings{decision: preview.Excluded}
	for _, c := range objects {
		attachment := s.Watcher().Attachment(c.Ref, n.Host) // how a route is attached to its Gateways
		if why := s.exclusion(c, n.Host, attachment, unreported); why != "" {
			found.exclusions = append(found.exclusions, why)
			isPublishedForOthers := !unreported && len(n.Claims) > 1
			if isPublishedForOthers {
				n.Claims = slices.DeleteFunc(n.Claims, func(ref claim.Ref) bool { return ref == c.Ref })
			}
			continue
		}
		if unreported && s.Current().Provider().Rules().Excludes(n.View, c, n.Host) == policy.ExcludedByRule {
			found.exclusions = append(found.exclusions, "the rules drop "+manifest.RefOf(c.Ref).String())
			found.decision = string(policy.Drop)
			continue
		}
		if why := s.obstacle(c, n.Host, attachment); why != "" {
			why = manifest.RefOf(c.Ref).String() + ": " + why
			found.obstacles = append(found.obstacles, why)
			if isUnservedRoute := !c.Names(n.Host); isUnservedRoute { // reported even if another object publishes the name
				found.ignored = append(found.ignored, why)
			}
		}
		if why := externaldns.InvalidTTL(c); why != "" {
			found.ignored = append(found.ignored, why)
		}
	}
	return found
}

// exclusion returns why external-dns is not meant to publish a host of an object; "" if it is.
func (s *Session) exclusion(c *claim.Claim, host string, attachment watch.Attachment, unreported bool) string {
	if isUnservedRoute := !c.Names(host); isUnservedRoute {
		// No Gateway serves the host, so the filters for Gateways are applied to those that the route refers to.
		named := *c
		named.HostGateways = map[string][]claim.Gateway{host: attachment.Named}
		c = &named
	}
	filter := s.rules.FilteredBy(c, host)
	if filter != "" {
		filter = asFlags(filter)
	} else if unreported {
		filter = s.ExternalDNS.ExcludedBy(c, host)
	}
	switch {
	case filter != "":
		return fmt.Sprintf("external-dns's %s excludes %s", filter, manifest.RefOf(c.Ref))
	case attachment.Mesh:
		return manifest.RefOf(c.Ref).String() + " names no Gateway"
	}
	return ""
}

// asFlags replaces the settings of externalDNSFilters by the flags of external-dns.
func asFlags(settings string) string {
	return strings.NewReplacer(
		"externalDNSFilters.", "", "sources", "--source", "namespaces", "--namespace", "labelFilter", "--label-filter",
		"annotationFilter", "--annotation-filter", "ingressClasses", "--ingress-class", "serviceTypes", "--service-type-filter",
		"gatewayNamespace", "--gateway-namespace", "gatewayName", "--gateway-name", "gatewayLabelFilter", "--gateway-label-filter",
		"listenerSets", "",
	).Replace(settings)
}

// obstacle returns what in the objects or flags keeps external-dns from publishing a host of an object; "" if nothing is known.
func (s *Session) obstacle(c *claim.Claim, host string, attachment watch.Attachment) string {
	types := s.ExternalDNS.UnmanagedTypes(c, host)
	switch {
	case attachment.ListenerSet != "" && !s.Configuration().Filters.ListenerSets:
		return "external-dns reads ListenerSet " + attachment.ListenerSet +
			" only with --gateway-listener-sets (in the chart: webhook.externalDNS.gateway.listenerSets)"
	case len(types) > 0:
		return "external-dns's --managed-record-types (in the chart: webhook.externalDNS.managedRecordTypes) lacks " + strings.Join(types, ", ")
	case c.ServiceType == "ClusterIP" && len(c.TargetsOf(host)) == 0 && s.settings.Manifests != nil:
		return "external-dns publishes type ClusterIP only with the annotation " + s.rules.AnnotationKey("internal-hostname") + " or " +
			s.rules.AnnotationKey("target") + ", or --publish-internal-services"
	}
	return attachment.Rejected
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
