package deletion

import (
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Candidate is an existing record that external-dns owns but does not request. It can have several RRsets: A, AAAA and CNAME can
// replace each other, so they have one Key, whose Type is "" (see retention.TypeGroup).
type Candidate struct {
	Key
	// Record describes the candidate. The caller completes it, and passes what package retention decides to SetFinding.
	Record retention.Record

	viewZone zones.ViewZone
	rrsets   []*backend.RRset
	pendingDeletion
}

// SetFinding sets why the record is kept or deleted.
func (d *Candidate) SetFinding(f retention.Finding) {
	d.finding = f
	d.isReplaced = d.Record.Replacement == retention.ReplacementRequested && f.Ground != retention.Presumed
}

// Zone returns the zone of the record.
func (d *Candidate) Zone() zones.ViewZone { return d.viewZone }

// Owner returns the owner ID in the ownership record, or "".
func (d *Candidate) Owner() string { return d.owner }

// Label returns the label "resource" of the ownership record: the object for which the record was published, such as ingress/shop/www.
func (d *Candidate) Label() string { return d.object }

// newCandidate returns a candidate without RRsets. owner and object are the labels of its ownership record. The caller must hold mu.
func (t *Tracker) newCandidate(key Key, at zones.ViewZone, owner, object string) *Candidate {
	d := &Candidate{Key: key, viewZone: at, pendingDeletion: pendingDeletion{owner: owner, object: object}}
	d.Record = retention.NewRecord(key.View, key.Name, key.Type, key.SetID, nil, object, owner != "")
	state := t.states.get(key)
	d.Record.RequestedAt, d.Record.WasWanted = time.Unix(0, state.began), state.wanted > t.editedAfter
	return d
}

// CandidateOf returns an RRset as a candidate, whoever owns it. The Tracker does not store such a candidate, so its finding has no delay
// and no limit.
func (t *Tracker) CandidateOf(at zones.ViewZone, set *backend.RRset, owner zones.Owner) *Candidate {
	t.mu.RLock()
	defer t.mu.RUnlock()
	d := t.newCandidate(GroupOf(at.View, set.Key), at, owner.ID, owner.Object())
	d.add(set)
	return d
}

// Finding returns what SetFinding has set.
func (d *Candidate) Finding() retention.Finding { return d.finding }

func (d *Candidate) add(set *backend.RRset) {
	d.rrsets = append(d.rrsets, set)
	d.types = append(d.types, set.Type)
	d.Record.Values = append(d.Record.Values, set.Values...)
}

// IsReplacedBy reports whether a record of the same name takes the place of the candidate. Records whose types compete can only coexist
// if both have a set identifier, and these differ.
func (d *Candidate) IsReplacedBy(typ, setID string) bool {
	haveDistinctSetIDs := setID != d.SetID && setID != "" && d.SetID != ""
	competesForName := d.excludesType(typ) || retention.TypeGroup(typ) == d.Type
	return competesForName && !haveDistinctSetIDs
}

// excludesType reports whether the record cannot exist together with one of another type, because one of them is a CNAME.
func (d *pendingDeletion) excludesType(typ string) bool {
	return typ == endpoint.RecordTypeCNAME || slices.Contains(d.types, endpoint.RecordTypeCNAME)
}

// Remaining returns the RRsets that the candidate has while it is kept.
func (d *Candidate) Remaining() (rrsets []*backend.RRset) {
	for _, set := range d.rrsets {
		rest := *set
		rest.Values = d.finding.Remaining(set.Values)
		if len(rest.Values) > 0 {
			rrsets = append(rrsets, &rest)
		}
	}
	return rrsets
}
