package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/intree"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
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
	LeftAlone State = "left"      // external-dns does not own its records, so they follow no change
	Dropped   State = "dropped"   // a rule excludes it from the view
	Unasked   State = "unasked"   // an object requests it, but external-dns does not
	Leaving   State = "leaving"   // its deletion is pending: external-dns published it and no longer requests it
	Foreign   State = "foreign"   // it has records that nothing in this cluster requests

	// Unresolvable means that the records are those that the rules specify, but clients do not get an answer from them.
	Unresolvable State = "unresolvable"

	// Outside means that no view has a zone for the name, so only a Row has this state.
	Outside State = "outside"
)

// States returns all states, beginning with the states that users should check.
func States() []State {
	return []State{Failed, Refused, Unresolvable, Held, LeftAlone, Waiting, Leaving, Unasked, Published, Dropped, Foreign}
}

// IsWritten reports whether a name in this state has the records that the rules specify.
func (s State) IsWritten() bool { return s == Published || s == Unresolvable }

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
	case Outside:
		return "in no zone"
	case WithProblem:
		return "with a problem"
	}
	return string(s)
}

// Name is the state of a host name in a view, and the reasons.
type Name struct {
	View     string           `json:"view"`
	Host     string           `json:"host"`
	Zone     string           `json:"zone"`
	State    State            `json:"state"`
	Why      string           `json:"why,omitempty"`
	Since    time.Time        `json:"since,omitzero"`     // when the rules first made the Decision
	Decision string           `json:"decision,omitempty"` // the result of the rules, such as "rewrite to hub by rule 2 (everything)"
	Rule     int              `json:"rule,omitempty"`     // the rule's number in the view's list, from 1
	Members  string           `json:"members,omitempty"`  // what each member of its combined target does, and why
	Doubts   []string         `json:"doubts,omitempty"`   // warnings about ignored settings of the name's objects
	InNoView string           `json:"inNoView,omitempty"` // a warning that annotations leave the name in no view
	Denied   []view.Denial    `json:"denied,omitempty"`   // objects that are not allowed to use the name
	Dropped  []claim.Ref      `json:"dropped,omitempty"`  // objects that the view drops, although it publishes the name for another object
	RuleText string           `json:"ruleText,omitempty"` // the rule in the configuration; this package leaves it empty
	Claims   []claim.Ref      `json:"claims,omitempty"`   // the objects that request the name
	Records  []Record         `json:"records,omitempty"`  // the existing records, without ownership records
	Wildcard *Wildcard        `json:"wildcard,omitempty"` // answers instead, if the name has no records
	Parts    []Part           `json:"parts,omitempty"`    // the records of each cluster, if several publish the name together
	Owner    string           `json:"owner,omitempty"`    // the owner ID of its records; ours, if they have several
	Object   string           `json:"object,omitempty"`   // the object for which the name was published, from the ownership record
	History  []history.Change `json:"history,omitempty"`  // recent changes, the latest first
	Answers  []Answer         `json:"answers,omitempty"`  // the responses of the DNS servers, if Ask has queried them

	Situation Situation `json:"situation,omitempty"`
	Until     time.Time `json:"until,omitzero"` // the end of the situation Delayed

	Hints []string `json:"hints,omitempty"` // which rules, filters, sources or annotations cause the state; only from Explain

	Findings []finding.Finding `json:"-"` // what Why and Hints say about objects; only from Explain, for the commands
	Conflict string            `json:"-"` // the part of Why that says how objects contradict each other

	DeletionBlocked bool `json:"deletionBlocked,omitempty"` // its records are kept until a user confirms their deletion
	Yielded         bool `json:"yielded,omitempty"`         // another cluster with the same owner ID keeps it until a user confirms
	RecordsUnknown  bool `json:"recordsUnknown,omitempty"`  // its zone cannot be read

	// Grounds are what a user can confirm of the name, for Confirmation.Ground. They have not changed after GroundsSince.
	Grounds      []string  `json:"grounds,omitempty"`
	GroundsSince time.Time `json:"groundsSince,omitzero"`
}

// Wildcard is a wildcard that answers for a name.
type Wildcard struct {
	Host    string   `json:"host"`
	Records []Record `json:"records"`
}

// String describes the answer for users.
func (w *Wildcard) String() string {
	return "the wildcard " + w.Host + " answers with " + valuesOf(w.Records)
}

// Part is the records that one cluster contributes to a shared name.
type Part struct {
	Cluster  string   `json:"cluster"` // the owner ID of its external-dns
	Priority int      `json:"priority,omitempty"`
	Away     bool     `json:"away,omitempty"` // the cluster is excluded: it has no address, object, ready endpoints or heartbeat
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
	return Record{
		Type: r.Type, SetID: r.SetID, TTL: int64(r.TTL / time.Second), Values: r.Values, Properties: intree.WithCurrentNames(r.Attrs),
	}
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

// ownerOfName returns the owner of a name's records. If they have several, it prefers ours.
func (k *knowledge) ownerOfName(existing []*endpoint.Endpoint) (best zones.Owner) {
	for _, e := range existing {
		if owner := k.Snapshot.OwnerOfEndpoint(e); owner.ID != "" && owner.State > best.State {
			best = owner
		}
	}
	return best
}

// explain returns the state of a host name in each view that has a zone for it.
func (k *knowledge) explain(host string) []Name {
	var names []Name
	for at := range k.zonesOf(host) {
		n := k.name(at, host)
		n.Findings = k.findings(&n)
		n.Hints = slices.Concat(n.otherFindings(), k.hints(&n), origins(k.claims(host), host), k.undoneEdits(n.History))
		names = append(names, n)
	}
	return names
}

// name returns the state of a name in a zone of a view.
func (k *knowledge) name(at zones.ViewZone, host string) Name {
	v := at.View
	existing := k.existingRecords(v, host)
	claims := k.claims(host)
	_, isInUse := k.Zoning.ZoneOf(v, host)
	n := Name{View: v.Name, Host: host, Zone: at.Zone, RecordsUnknown: !isInUse || k.Snapshot == nil, History: k.HistoryOf(v.Name, host)}

	n.State, n.Why = k.state(at, host, len(existing) > 0)
	n.Situation, n.Until = k.situation(at, host, n.State)
	n.DeletionBlocked = (n.State == Failed || n.State == LeftAlone) && k.Verdicts[k.HostHash(v.Name, host)].NeedsConfirmation()
	n.Yielded = k.IsYielded(view.NameInView{View: v.Name, Host: host})
	n.Grounds, n.GroundsSince = k.GroundsOf(view.NameInView{View: v.Name, Host: host})
	if d, decided := k.decisionForHost(v, host); decided {
		n.setDecision(d)
	}
	for _, c := range claims {
		n.Claims = append(n.Claims, c.Ref)
	}

	for _, e := range existing {
		_, setID, _ := k.Views.ViewOf(e.SetIdentifier)
		record, owner := recordOfEndpoint(e, setID), k.Snapshot.OwnerOfEndpoint(e)
		record.Owner, record.Object = owner.ID, owner.Object()
		n.Records = append(n.Records, record)
	}
	owner := k.ownerOfName(existing)
	n.Owner, n.Object = owner.ID, owner.Object()
	if k.Snapshot != nil {
		n.addSharedParts(k.Snapshot.SharedAt(v, host))
	}

	if len(n.Records) == 0 && !n.RecordsUnknown {
		n.Wildcard = k.wildcardFor(at, host)
	}

	if n.OwnPart().Away && n.Why != "" {
		n.Why = "another cluster answers for the name. In this cluster, " + n.Why
	}
	isShared := len(n.Parts) > 0
	if n.State == Published && owner.State == zones.Other && !isShared {
		n.addTakeoverAdvice()
	}
	// A name is contested if another cluster has it, too. Clip keeps append from writing into the warnings of the decision.
	if why := k.WhyContested(v.Name, host); why != "" {
		n.Doubts = append(slices.Clip(n.Doubts), why)
	}
	slices.SortFunc(n.Records, Record.Compare)
	return n
}

// OwnPart returns this cluster's records of a shared name, or the zero Part.
func (n *Name) OwnPart() Part {
	if i := slices.IndexFunc(n.Parts, func(p Part) bool { return p.Cluster == n.Owner }); i >= 0 {
		return n.Parts[i]
	}
	return Part{}
}

func (n *Name) setDecision(d view.Decision) {
	n.Since = time.Unix(d.Since, 0).UTC()
	n.Decision = d.Outcome
	if d.Rule >= 0 { // negative values stand for decisions that no rule has made
		n.Rule = d.Rule + 1
	}
	n.Doubts, n.Members = d.IgnoredSettings, d.Members
	n.InNoView, n.Conflict = d.InNoView, d.Conflict
	n.Denied = d.Denied
	n.Dropped = d.Dropped
}

func (n *Name) addTakeoverAdvice() {
	if n.Why != "" {
		n.Why += "; "
	}
	n.Why += "only the external-dns with the owner ID " + n.Owner + " updates it. " +
		"If that no longer runs, use `spokedns takeover --from-owner=" + shell.Quote(n.Owner) + "`"
}

// decisionForHost is view.Reasons.Decision for a caller that does not have the hash of the name.
func (k *knowledge) decisionForHost(v *zones.View, host string) (d view.Decision, decided bool) {
	return k.Decision(k.HostHash(v.Name, host))
}

// existingRecords returns the records of a name, without ownership records.
func (k *knowledge) existingRecords(v *zones.View, host string) []*endpoint.Endpoint {
	if k.Snapshot == nil {
		return nil
	}
	return slices.DeleteFunc(k.Snapshot.Published(v.Name, host), zones.IsOwnershipText)
}

func (k *knowledge) claims(host string) []*claim.Claim {
	if k.Facts == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(k.Facts.ByHost(host)), func(c *claim.Claim) bool { return !c.Names(host) })
}

// addSharedParts adds the records of each cluster to a shared name, and the resulting answer. z is nil if the name is not shared.
func (n *Name) addSharedParts(z *share.Zone) {
	if z == nil {
		return
	}
	ofHost := func(records []backend.RRset) (here []Record) {
		for _, r := range records {
			if r.Name == n.Host {
				here = append(here, RecordOf(r))
			}
		}
		return here
	}

	shared := z.Names[n.Host]
	n.Records = ofHost(shared.Answer)
	// A cluster is excluded if it is lost or cannot serve the name. If all are, the answer still uses their records as a last resort.
	anyInUse := slices.ContainsFunc(shared.Clusters, func(p share.ClusterRecords) bool { return !p.Excluded })
	for _, c := range shared.Clusters {
		isInAnswer := shared.InAnswer(c.Cluster)
		isLastResort := isInAnswer && !anyInUse
		if c.HasLastPriority() { // no user has chosen that number
			c.Priority = 0
		}
		n.Parts = append(n.Parts, Part{
			Cluster: c.Cluster, Priority: c.Priority, Away: c.Excluded && !isLastResort, Answered: isInAnswer, Records: ofHost(c.Records),
		})
	}
}
