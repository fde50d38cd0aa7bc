package status

import (
	"cmp"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// state returns the state of a name, and why. exists reports whether it has records.
func (k *knowledge) state(at zones.ViewZone, host string, exists bool) (s State, why string) {
	s, why = k.stateWithOutages(at, host, exists)
	// A name does not wait for its publication if the next synchronization is going to exclude it.
	if s == Waiting && k.isExcluded(at.View, host) {
		if !k.hasOwnRecord(at.View, host) {
			return Dropped, ""
		}
		s = Leaving
	}
	if s == Published {
		if obstacle := k.whyUnresolvable(at, host); obstacle != "" {
			return Unresolvable, obstacle
		}
	}
	if k.DryRun && (s == Waiting || s == Leaving) {
		why = view.DryRunReason
	}
	return s, why
}

// stateWithOutages returns the state after the last synchronization, corrected for a zone that cannot be read now.
func (k *knowledge) stateWithOutages(at zones.ViewZone, host string, exists bool) (s State, why string) {
	s, why = k.stateWithoutOutages(at.View, host, exists)
	if s != Waiting && s != Unasked && s != Published {
		return s, why // the other states have a cause of their own
	}
	outage, cause := k.TroubleOf(at) // outage is a text such as "unreachable since …"
	if outage == "" {
		return s, why
	}
	problem := "zone " + at.Zone + " is " + outage + ": " + cause
	if s == Published {
		return s, "these are the last known records, and changes are paused: " + problem
	}
	return Waiting, problem
}

// stateWithoutOutages returns the state after the last synchronization. A waiting zone, a failed change, a pending deletion and a changed
// object take precedence over what the rules have decided.
func (k *knowledge) stateWithoutOutages(v *zones.View, host string, exists bool) (s State, why string) {
	if k.Zoning.HasUnused() {
		if zone, isInUse := k.Zoning.ZoneOf(v, host); !isInUse {
			return Waiting, "zone " + zone + " waits: " + k.Zoning.Of[v.In(zone)].Waits
		}
	}

	changed := k.hasChangedObjects(host)
	key := k.HostHash(v.Name, host)
	verdict, hasVerdict := k.Verdicts[key]
	// The verdict is not shown if the records are gone, or if the next synchronization may request them again.
	isDeletionPending := hasVerdict && exists && !changed && !k.otherMayRequest(verdict)
	isKeptOnPurpose := isDeletionPending && verdict.Action != deletion.Delete // this explains more than an earlier failure
	switch {
	case k.FailedChanges[key] != "" && !isKeptOnPurpose:
		return Failed, k.FailedChanges[key]
	case isDeletionPending:
		return stateOf(verdict), k.explainVerdict(verdict)
	case changed:
		return Waiting, "external-dns has not synchronized since an object that requests the name has changed. " +
			"If this stays, check whether it runs"
	case k.WasReread != nil && k.WasReread(host):
		return Waiting, "external-dns has not synchronized since its records were changed by somebody else"
	}
	return k.stateByDecision(v, host, key, exists)
}

// hasChangedObjects reports whether an object that requests a host has changed since the last synchronization.
func (k *knowledge) hasChangedObjects(host string) bool {
	if ahead := k.Ahead[host]; !k.HasSynchronized() || k.RunsOnCopies || ahead != nil && slices.Equal(k.claims(host), []*claim.Claim{ahead}) {
		return false
	}
	return k.OutdatedHosts[host] || objectsDiffer(host, k.PublishedObjects, k.Facts)
}

// otherMayRequest reports whether another external-dns that shares the webhook may still request a record whose deletion is pending.
// That is so if this external-dns does not select the object, and the other one may not have synchronized since. No other instance is
// expected while the zones are being emptied for the removal of the cluster, or in a run on copies.
func (k *knowledge) otherMayRequest(v deletion.Verdict) bool {
	return v.Cause == retention.NotSelected && v.Suspicion == "" && v.IsRecent() && !k.EmptiesZones && !k.RunsOnCopies
}

// stateByDecision returns the state that follows from the last decision about a name. key is its HostHash.
func (k *knowledge) stateByDecision(v *zones.View, host string, key uint64, exists bool) (s State, why string) {
	d, decided := k.Decision(key)
	switch {
	case !decided:
		return k.stateOfUnrequested(v, host)
	case d.Action == policy.Hold:
		return Held, d.Detail
	case d.Rule == policy.Refused:
		return Refused, d.Detail
	case k.AwaitsZone[key]:
		return Waiting, k.Refusals[key]
	case k.Refusals[key] != "":
		return Refused, k.Refusals[key]
	case d.Action == policy.Drop:
		return Dropped, d.Detail
	case k.WhyNotUpdated[key] != "":
		return LeftAlone, k.WhyNotUpdated[key]
	case exists && k.HasUnwrittenRecords(key):
		return Waiting, "external-dns has not updated its records yet. If it does not, check its --policy: create-only never updates"
	case exists:
		return Published, d.Detail
	}
	return k.stateBeforeCreation(v, host, d)
}

// stateBeforeCreation returns the state of a name that the decision d publishes, but that has no records.
func (k *knowledge) stateBeforeCreation(v *zones.View, host string, d view.Decision) (s State, why string) {
	switch {
	case k.LeftToOtherViews[k.HostHash(v.Name, host)] != "" && !k.wasInLastResponse(v, host):
		return Dropped, k.LeftToOtherViews[k.HostHash(v.Name, host)]
	case k.WhyFiltered(host) != "":
		return Waiting, k.WhyFiltered(host)
	case d.Detail == "" && !k.wasInLastResponse(v, host):
		// A decision without a remark has records. The last response had none, so the decision is from an earlier synchronization.
		return k.stateOfUnrequested(v, host)
	case !k.wasInLastResponse(v, host):
		return Dropped, d.Detail
	}
	return Waiting, k.whyNotCreated(host)
}

// stateOf returns the state of a name whose deletion is pending.
func stateOf(v deletion.Verdict) State {
	switch {
	case v.Action == deletion.Block:
		return Failed
	case v.Action == deletion.Delete && v.IsReplaced && !v.IsIgnored: // another record takes its place, and external-dns has not skipped that
		return Waiting
	case v.Action == deletion.Delete:
		return Leaving
	}

	// The records are kept for now, and the state shows why.
	switch v.Cause {
	case retention.ObjectIncomplete, retention.Held:
		return Held
	case retention.ReplacementRefused:
		return Refused
	case retention.ReplacementUnwritten:
		return Failed
	case retention.OtherPublisher, retention.OtherCluster:
		return LeftAlone
	}
	return Leaving
}

// stateOfUnrequested returns the state of a name that external-dns did not request in its last synchronization.
func (k *knowledge) stateOfUnrequested(v *zones.View, host string) (s State, why string) {
	if !k.HasSynchronized() {
		return Waiting, "external-dns has not synchronized since the webhook started. If this stays, check external-dns's log"
	}
	existing := k.existingRecords(v, host)
	owner := k.ownerOfName(existing)
	switch {
	case len(existing) == 0:
		return k.stateOfMissing(v, host)
	case owner.ID == "":
		return Foreign, "the record has no ownership record, and external-dns does not request the name, so it is not changed"
	case owner.State != zones.Ours:
		return Foreign, "external-dns does not own it: its owner ID is " + owner.ID
	}
	found := k.findingFor(v, host)
	return Leaving, cmp.Or(k.causeOf(found.Object, host), found.Reason)
}

// stateOfMissing returns the state of a name that has no records, and that external-dns does not request.
func (k *knowledge) stateOfMissing(v *zones.View, host string) (s State, why string) {
	found := k.findingFor(v, host)
	cause := k.causeOf(found.Object, host)
	switch {
	case found.Cause == retention.NotSelected && k.lacksAddress(found.Object, host):
		return Dropped, cmp.Or(cause, found.Reason)
	case cause != "":
		return Unasked, cause
	case found.Cause == retention.ExcludedByRule:
		return Unasked, "external-dns does not report " + found.Object.String() + ", and the rules exclude it from this view"
	default:
		return Unasked, found.Reason
	}
}

// findingFor returns what would be decided about the address of a host that external-dns does not request. If its objects only request
// other records, such as SRV, it decides about the first of those.
func (k *knowledge) findingFor(v *zones.View, host string) retention.Finding {
	typ, objects := endpoint.RecordTypeA, finding.Requesters(k.Facts, host)
	requestsAddress := slices.ContainsFunc(objects, func(c *claim.Claim) bool { return !c.OnlyBeside(host) })
	if len(objects) > 0 && !requestsAddress && len(objects[0].Others[host]) > 0 {
		typ, _, _ = strings.Cut(objects[0].Others[host][0], " ")
	}
	record := retention.NewRecord(v.Name, host, typ, "", nil, "", false)
	if len(k.Decisions) == 0 && k.EmptiesZones {
		record.Filter = retention.EmptyLabelFilter // external-dns requests nothing on purpose, before the cluster is removed
	}
	return k.RulesWithFacts().Review(&record, nil)
}

// lacksAddress reports whether an object requests the host without having an address for it.
func (k *knowledge) lacksAddress(object claim.Ref, host string) bool {
	c := k.Facts.ByRef(object)
	return c != nil && c.LacksAddress(host)
}

// wasInLastResponse reports whether the last response to external-dns had a record for the name.
func (k *knowledge) wasInLastResponse(v *zones.View, host string) bool {
	return slices.ContainsFunc(v.Backend.Limits().Types, func(typ string) bool {
		return k.WasDesired(deletion.Key{View: v.Name, Name: host, Type: typ})
	})
}

// objectsDiffer reports whether the objects that request a host name differ in two snapshots. Objects without an address yet are ignored.
func objectsDiffer(host string, before, now claim.Facts) bool {
	if before == now || now == nil {
		return false
	}
	current, requested := addressedObjectsOf(host, now)
	published, _ := addressedObjectsOf(host, before)
	return requested && !slices.Equal(current, published)
}

// addressedObjectsOf returns the objects that request a host and do not wait for an address. requested reports whether any object
// requests the host. f may be nil.
func addressedObjectsOf(host string, f claim.Facts) (addressed []*claim.Claim, requested bool) {
	if f == nil {
		return nil, false
	}
	for _, c := range f.ByHost(host) {
		if !c.Names(host) { // it only requests a wildcard that covers the host
			continue
		}
		requested = true
		if !c.Awaits(host) {
			addressed = append(addressed, c)
		}
	}
	return addressed, requested
}
