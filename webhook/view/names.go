package view

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/compat/intree"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/write"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// State is the state of a host name in a view.
type State string

// The states of a name.
const (
	Published State = "published" // its records are those that the rules specify
	Waiting   State = "waiting"   // its records change in external-dns's next synchronization, or when its zone is available
	Held      State = "held"      // its records are kept unchanged, because required information is unavailable
	Refused   State = "refused"   // its namespace is not allowed to use it, or the view cannot store its records
	Failed    State = "failed"    // its last change failed, or its deletion is blocked
	LeftAlone State = "left"      // external-dns does not own its records, which are outdated or another cluster's
	Dropped   State = "dropped"   // a rule excludes it from the view
	Unasked   State = "unasked"   // an object requests it, but external-dns does not
	Leaving   State = "leaving"   // its deletion is pending: external-dns published it and no longer requests it
	Foreign   State = "foreign"   // it has records that nothing in this cluster requests
)

// States returns all states, beginning with the states that users should check.
func States() []State {
	return []State{Failed, Refused, Held, LeftAlone, Waiting, Leaving, Unasked, Published, Dropped, Foreign}
}

// Text returns the name of a state in texts for people.
func (s State) Text() string {
	switch s {
	case Waiting:
		return "pending"
	case Refused:
		return "rejected"
	case LeftAlone:
		return "not owned by external-dns"
	case Dropped:
		return "excluded by a rule"
	case Unasked:
		return "not requested by external-dns"
	case Leaving:
		return "pending deletion"
	case Foreign:
		return "unmanaged"
	}
	return string(s)
}

// Name is the state of a host name in a view, and the reasons.
type Name struct {
	View     string      `json:"view"`
	Host     string      `json:"host"`
	Zone     string      `json:"zone"`
	State    State       `json:"state"`
	Why      string      `json:"why,omitempty"`
	Since    time.Time   `json:"since,omitzero"`     // when the rules first made the Decision
	Decision string      `json:"decision,omitempty"` // the result of the rules, such as "rewrite to hub by rule 2 (everything)"
	Rule     int         `json:"rule,omitempty"`     // the rule's number in the view's list, from 1
	Doubts   []string    `json:"doubts,omitempty"`   // warnings about ignored settings of the name's objects
	Denied   []Denial    `json:"denied,omitempty"`   // objects that are not allowed to use the name
	Dropped  []claim.Ref `json:"dropped,omitempty"`  // objects that the view drops, although it publishes the name for another object
	RuleText string      `json:"ruleText,omitempty"` // the rule in the configuration; this package leaves it empty
	Claims   []claim.Ref `json:"claims,omitempty"`   // the objects that request the name
	Records  []Record    `json:"records,omitempty"`  // the existing records, without ownership records
	Parts    []Part      `json:"parts,omitempty"`    // the records of each cluster, if several publish the name together
	Owner    string      `json:"owner,omitempty"`    // the owner ID of its records; ours, if they have several
	Object   string      `json:"object,omitempty"`   // the object for which the name was published, from the ownership record
	History  []Change    `json:"history,omitempty"`  // recent changes, the latest first
	Answers  []Answer    `json:"answers,omitempty"`  // the responses of the DNS servers, if Ask has queried them

	Hints []string `json:"hints,omitempty"` // which rules, filters, sources or annotations cause the state; only from Explain

	DeletionBlocked bool `json:"deletionBlocked,omitempty"` // the deletion limit keeps its records
	RecordsUnknown  bool `json:"recordsUnknown,omitempty"`  // its zone cannot be read
}

// Denial is an object that requests a name which belongs to another namespace.
type Denial struct {
	Object claim.Ref `json:"object"`
	Why    string    `json:"why"`
}

// Part is the records that one cluster contributes to a shared name.
type Part struct {
	Cluster  string   `json:"cluster"` // the owner ID of its external-dns
	Priority int      `json:"priority,omitempty"`
	Away     bool     `json:"away,omitempty"` // the cluster is excluded: it has no ready endpoints, or no heartbeat
	Answered bool     `json:"answered"`       // these records are in the answer of the shared name
	Records  []Record `json:"records"`
}

// Answer is the response of a DNS server to queries for a name.
type Answer struct {
	Server  string   `json:"server"`
	Records []Record `json:"records,omitempty"`
	Problem string   `json:"problem,omitempty"` // why Records are missing or incomplete
}

// Record is an RRset in the form that users read.
type Record struct {
	Type   string   `json:"type"`
	SetID  string   `json:"setID,omitempty"`
	TTL    int64    `json:"ttl"` // in seconds
	Values []string `json:"values"`

	Properties map[string]string `json:"properties,omitempty"` // settings of the DNS service, such as aws/weight

	// Only the existing records of a Name have these fields, from their ownership records.
	Owner  string `json:"owner,omitempty"`
	Object string `json:"object,omitempty"`
}

// RecordOf returns the Record for an RRset.
func RecordOf(r backend.RRset) Record {
	return Record{Type: r.Type, SetID: r.SetID, TTL: int64(r.TTL / time.Second), Values: r.Values, Properties: intree.WithCurrentNames(r.Attrs)}
}

// recordOfEndpoint returns the Record for an endpoint. setID is its set identifier without the view.
func recordOfEndpoint(e *endpoint.Endpoint, setID string) Record {
	r := Record{Type: e.RecordType, SetID: setID, TTL: int64(e.RecordTTL), Values: e.Targets}
	for _, p := range e.ProviderSpecific {
		if p.Name == zones.ForceUpdate {
			continue
		}
		if r.Properties == nil {
			r.Properties = map[string]string{}
		}
		r.Properties[p.Name] = p.Value
	}
	r.Properties = intree.WithCurrentNames(r.Properties)
	return r
}

// Compare orders the records of a name.
func (r Record) Compare(other Record) int {
	return cmp.Or(strings.Compare(r.Type, other.Type), strings.Compare(r.SetID, other.SetID))
}

// Change is a change that was made to a name.
type Change struct {
	Time  time.Time `json:"time"`
	Op    string    `json:"op"` // "create", "update" or "delete"
	Type  string    `json:"type"`
	SetID string    `json:"setID,omitempty"`
	Old   []string  `json:"old,omitempty"`
	New   []string  `json:"new,omitempty"`
	By    string    `json:"by,omitempty"` // the owner ID of external-dns
	Why   string    `json:"why,omitempty"`
}

// knowledge is the information from which the states of names follow, at one moment. Its maps have decisionLog.hostHash as their key.
type knowledge struct {
	*Provider
	reasons // the last decisions of the rules, the refusals, and the failed changes

	whyNotUpdated map[uint64]string           // why external-dns does not update a name that it does not own
	verdicts      map[uint64]deletion.Verdict // the pending deletion of each name; an address or CNAME takes precedence over other types
	snapshot      *zones.Snapshot             // nil before the first list
	facts         claim.Facts                 // the objects that request names; nil if the webhook does not watch them

	publishedObjects claim.Facts         // the objects in external-dns's last complete synchronization
	outdatedHosts    map[string]bool     // host names whose last change external-dns has not read yet
	differingHosts   map[uint64]mismatch // the names whose records differ from the requested ones
	filteredZones    []string            // zones that external-dns's domain filter excludes until it restarts
}

func (p *Provider) knowledge() knowledge {
	k := knowledge{
		Provider: p, reasons: p.decisionLog.currentReasons(), snapshot: p.zones.Last(),
		verdicts: map[uint64]deletion.Verdict{}, filteredZones: p.zonesOutsideFilter(),
	}
	for _, v := range p.deletions.Pending(time.Now()) {
		if v.IsReplaced && v.Action == deletion.Delete && v.IsAttempted {
			continue // the name has the state of the replacement
		}
		host := p.decisionLog.hostHash(v.View, v.Name)
		isAddressOrCNAME := v.Type == ""
		if _, found := k.verdicts[host]; !found || isAddressOrCNAME {
			k.verdicts[host] = v
		}
	}

	p.ownershipMismatches.mu.Lock()
	k.whyNotUpdated = p.ownershipMismatches.reported
	k.differingHosts = maps.Clone(p.ownershipMismatches.differing)
	p.ownershipMismatches.mu.Unlock()
	k.publishedObjects, k.outdatedHosts = p.synchronization.LastComplete(time.Now())
	if p.config.Claims != nil {
		k.facts = p.config.Claims.Snapshot()
	}
	return k
}

// hasSynchronized reports whether external-dns has synchronized since the webhook started.
func (k *knowledge) hasSynchronized() bool { return k.decisions != nil }

// runsOnCopies reports whether a command such as plan runs the webhook on copied zones, with one external-dns that it controls itself.
func (k *knowledge) runsOnCopies() bool { return k.config.Thorough }

// ownerOfName returns the owner of a name's records. If they have several, it prefers ours.
func (k *knowledge) ownerOfName(existing []*endpoint.Endpoint) (best zones.Owner) {
	for _, e := range existing {
		if owner := k.snapshot.OwnerOfEndpoint(e); owner.ID != "" && owner.State > best.State {
			best = owner
		}
	}
	return best
}

// Explain returns the state of a host name in each view that has a zone for it.
func (p *Provider) Explain(host string) []Name {
	k := p.knowledge()
	var names []Name
	for _, v := range p.views.All {
		if zone, isInUse := p.zones.Zoning().ZoneOf(v, host); zone != "" {
			n := k.name(v, zone, host)
			n.Hints = slices.Concat(k.hints(&n), origins(k.claims(host), host), undoneEdits(n.History))
			n.RecordsUnknown = !isInUse
			names = append(names, n)
		}
	}
	return names
}

// Ask queries the DNS servers for the names, and adds their answers. Names are skipped if their backend cannot send DNS queries.
func (p *Provider) Ask(ctx context.Context, names []Name) {
	var queries errgroup.Group
	for i := range names {
		n := &names[i]
		asker, ok := p.views.ByName[n.View].Backend.(backend.Asker)
		if !ok {
			continue
		}
		var types []string
		for _, r := range n.Records {
			types = append(types, r.Type)
		}
		types = slices.Compact(types)
		if len(types) == 0 {
			types = []string{endpoint.RecordTypeA}
		}

		queries.Go(parallel.Caught(func() error {
			for _, a := range asker.Ask(ctx, n.Zone, n.Host, types) {
				answer := Answer{Server: a.Server}
				for _, r := range a.RRsets {
					answer.Records = append(answer.Records, RecordOf(r))
				}
				if a.Err != nil {
					answer.Problem = a.Err.Error()
				}
				n.Answers = append(n.Answers, answer)
			}
			return nil
		}))
	}
	_ = queries.Wait() // errors are in the answers
}

// name returns the state of a name in a zone of a view.
func (k *knowledge) name(v *zones.View, zone, host string) Name {
	existing := k.existingRecords(v, host)
	claims := k.claims(host)
	n := Name{View: v.Name, Host: host, Zone: zone}
	for _, c := range k.history.Of(v.Name, host) {
		n.History = append(n.History, Change(c))
	}

	n.State, n.Why = k.state(v.In(zone), host, len(existing) > 0)
	n.DeletionBlocked = n.State == Failed && k.verdicts[k.decisionLog.hostHash(v.Name, host)].Action == deletion.Block
	if d, decided := k.decisionForHost(v, host); decided {
		n.setDecision(d)
	}
	for _, c := range claims {
		n.Claims = append(n.Claims, c.Ref)
	}

	for _, e := range existing {
		_, setID, _ := k.views.ViewOf(e.SetIdentifier)
		record, owner := recordOfEndpoint(e, setID), k.snapshot.OwnerOfEndpoint(e)
		record.Owner, record.Object = owner.ID, owner.Object()
		n.Records = append(n.Records, record)
	}
	owner := k.ownerOfName(existing)
	n.Owner, n.Object = owner.ID, owner.Object()
	if k.snapshot != nil {
		n.addSharedParts(k.snapshot.SharedAt(v, host))
	}

	isShared := len(n.Parts) > 0
	if n.State == Published && owner.State == zones.Other && !isShared {
		n.addTakeoverAdvice()
	}
	// A name is contested if another cluster has it, too. Clip keeps append from writing into the warnings of the decision.
	if why := k.results.current().contested[hostKey{v.Name, host}]; why != "" {
		n.Doubts = append(slices.Clip(n.Doubts), why)
	}
	slices.SortFunc(n.Records, Record.Compare)
	return n
}

func (n *Name) setDecision(d decision) {
	n.Since = time.Unix(d.since, 0).UTC()
	n.Decision = d.outcome
	if d.rule >= 0 { // negative values stand for decisions that no rule has made
		n.Rule = d.rule + 1
	}
	n.Doubts = d.ignoredSettings
	n.Denied = d.denied
	n.Dropped = d.dropped
}

func (n *Name) addTakeoverAdvice() {
	if n.Why != "" {
		n.Why += "; "
	}
	n.Why += "only the external-dns with the owner ID " + n.Owner + " updates it. " +
		"If that no longer runs, use `spokedns takeover --from-owner=" + shell.Quote(n.Owner) + "`"
}

// decision returns the last decision about a name. If two external-dns instances share the webhook, they take turns, so the names of the
// other instance are in previousDecisions.
func (r *reasons) decision(key uint64) (d decision, decided bool) {
	d, decided = r.decisions[key]
	if !decided {
		d, decided = r.previousDecisions[key]
	}
	return d, decided
}

// reasonForChange returns the reason for a change.
func (k *knowledge) reasonForChange(x *write.Entry) string {
	key := k.decisionLog.hostHash(x.View.Name, x.Unit)
	isDeletion := x.New == nil
	if verdict, isPending := k.verdicts[key]; isPending && isDeletion {
		return verdict.Reason
	}
	if d, decided := k.reasons.decision(key); decided {
		return d.outcome
	}
	return "no object requests it any more"
}

// decisionForHost is reasons.decision for a caller that does not have the hash of the name.
func (k *knowledge) decisionForHost(v *zones.View, host string) (d decision, decided bool) {
	return k.reasons.decision(k.decisionLog.hostHash(v.Name, host))
}

// existingRecords returns the records of a name, without ownership records.
func (k *knowledge) existingRecords(v *zones.View, host string) []*endpoint.Endpoint {
	if k.snapshot == nil {
		return nil
	}
	return slices.DeleteFunc(k.snapshot.Published(v.Name, host), zones.IsOwnershipText)
}

func (k *knowledge) claims(host string) []*claim.Claim {
	if k.facts == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(k.facts.ByHost(host)), func(c *claim.Claim) bool { return !c.Names(host) })
}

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
	if k.config.DryRun && (s == Waiting || s == Leaving) {
		why = dryRunReason
	}
	return s, why
}

// stateWithOutages returns the state after the last synchronization, corrected for a zone that cannot be read now.
func (k *knowledge) stateWithOutages(at zones.ViewZone, host string, exists bool) (s State, why string) {
	s, why = k.stateWithoutOutages(at.View, host, exists)
	if s != Waiting && s != Unasked && s != Published {
		return s, why // the other states have a cause of their own
	}
	outage, cause := k.zones.Trouble(at) // outage is a text such as "unreachable since …"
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
	if zoning := k.zones.Zoning(); hasUnusedZones(zoning) {
		if zone, isInUse := zoning.ZoneOf(v, host); !isInUse {
			return Waiting, "zone " + zone + " waits: " + zoning.Of[v.In(zone)].Waits
		}
	}

	changed := k.hasChangedObjects(host)
	key := k.decisionLog.hostHash(v.Name, host)
	verdict, hasVerdict := k.verdicts[key]
	// The verdict is not shown if the records are gone, or if the next synchronization may request them again.
	isDeletionPending := hasVerdict && exists && !changed && !k.otherMayRequest(verdict)
	isKeptOnPurpose := isDeletionPending && verdict.Action != deletion.Delete // this explains more than an earlier failure
	switch {
	case k.failedChanges[key] != "" && !isKeptOnPurpose:
		return Failed, k.failedChanges[key]
	case isDeletionPending:
		return stateOf(verdict), verdict.Explanation()
	case changed:
		return Waiting, "external-dns has not synchronized since an object that requests the name has changed"
	}
	return k.stateByDecision(v, host, key, exists)
}

// hasChangedObjects reports whether an object that requests a host has changed since the last synchronization.
func (k *knowledge) hasChangedObjects(host string) bool {
	if !k.hasSynchronized() || k.runsOnCopies() {
		return false
	}
	return k.outdatedHosts[host] || objectsDiffer(host, k.publishedObjects, k.facts)
}

// otherMayRequest reports whether another external-dns that shares the webhook may still request a record whose deletion is pending.
// That is so if this external-dns does not select the object, and the other one may not have synchronized since. No other instance is
// expected while the zones are being emptied for the removal of the cluster, or in a run on copies.
func (k *knowledge) otherMayRequest(v deletion.Verdict) bool {
	return v.Cause == retention.NotSelected && v.IsRecent() && !k.config.rails().EmptiesZones() && !k.runsOnCopies()
}

// stateByDecision returns the state that follows from the last decision about a name. key is its decisionLog.hostHash.
func (k *knowledge) stateByDecision(v *zones.View, host string, key uint64, exists bool) (s State, why string) {
	d, decided := k.reasons.decision(key)
	switch {
	case !decided:
		return k.stateOfUnrequested(v, host)
	case d.action == policy.Hold:
		return Held, d.detail
	case d.rule == policy.Refused:
		return Refused, d.detail
	case k.refusals[key] != "":
		return Refused, k.refusals[key]
	case d.action == policy.Drop:
		return Dropped, d.detail
	case k.whyNotUpdated[key] != "":
		return LeftAlone, k.whyNotUpdated[key]
	case exists && k.differingHosts[key].requested != nil: // external-dns has not tried to write some requested records
		return Waiting, "external-dns has not updated its records yet. If it does not, check its --policy: create-only never updates"
	case exists:
		return Published, d.detail
	}
	return k.stateBeforeCreation(v, host, d)
}

// stateBeforeCreation returns the state of a name that the decision d publishes, but that has no records.
func (k *knowledge) stateBeforeCreation(v *zones.View, host string, d decision) (s State, why string) {
	switch {
	case within(host, k.filteredZones):
		return Waiting, restartAdvice(k.filteredZones)
	case d.action == policy.Keep && d.detail == "" && !k.wasInLastResponse(v, host):
		// A plain Keep passes the requested records on. The last response had none, so the decision is from an earlier synchronization.
		return k.stateOfUnrequested(v, host)
	case !k.wasInLastResponse(v, host):
		return Dropped, cmp.Or(d.detail, "the rule's target has no address of this family (IPv4 or IPv6), so there is nothing to publish")
	}
	return Waiting, "external-dns creates the record in its next synchronization. " +
		"If it does not, check its --managed-record-types and --domain-filter. `spokedns doctor` checks all its flags"
}

// stateOf returns the state of a name whose deletion is pending.
func stateOf(v deletion.Verdict) State {
	switch {
	case v.Action == deletion.Block: // by the deletion limit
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
	case retention.OtherPublisher:
		return LeftAlone
	}
	return Leaving
}

// stateOfUnrequested returns the state of a name that external-dns did not request in its last synchronization.
func (k *knowledge) stateOfUnrequested(v *zones.View, host string) (s State, why string) {
	if !k.hasSynchronized() {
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
	return Leaving, k.findingFor(v, host).Reason
}

// stateOfMissing returns the state of a name that has no records, and that external-dns does not request.
func (k *knowledge) stateOfMissing(v *zones.View, host string) (s State, why string) {
	found := k.findingFor(v, host)
	switch {
	case found.Cause == retention.NotSelected && k.lacksAddress(found.Object, host):
		return Dropped, found.Reason
	case found.Cause == retention.ExcludedByRule:
		return Unasked, "external-dns does not report " + found.Object.String() + ", and the rules exclude it from this view"
	default:
		return Unasked, found.Reason
	}
}

// findingFor returns what would be decided about the address of a host that external-dns does not request.
func (k *knowledge) findingFor(v *zones.View, host string) retention.Finding {
	record := &retention.Record{View: v.Name, Name: host}
	if len(k.decisions) == 0 && k.config.rails().EmptiesZones() {
		record.Filter = retention.EmptyLabelFilter // external-dns requests nothing on purpose, before the cluster is removed
	}
	rules := k.config.Policy.InParts(policy.Facts{Claims: k.facts})
	var noEndpoints []*endpoint.Endpoint
	return rules.Review(record, noEndpoints)
}

// lacksAddress reports whether an object requests the host without having an address for it.
func (k *knowledge) lacksAddress(object claim.Ref, host string) bool {
	c := k.facts.ByRef(object)
	return c != nil && c.LacksAddress(host)
}

// wasInLastResponse reports whether the last response to external-dns had a record for the name.
func (k *knowledge) wasInLastResponse(v *zones.View, host string) bool {
	return slices.ContainsFunc(v.Backend.Limits().Types, func(typ string) bool {
		return k.deletions.WasDesired(deletion.Key{View: v.Name, Name: host, Type: typ})
	})
}
