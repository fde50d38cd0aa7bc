package view

import (
	"encoding/base64"
	"time"

	"github.com/spokedns/spokedns/webhook/view/deletion"
)

// BlockedDeletions are the deletions in a zone that the deletion limit blocks, for the objects of one namespace.
type BlockedDeletions struct {
	View      string    `json:"view"`
	Zone      string    `json:"zone"`
	Owner     string    `json:"owner,omitempty"`     // the owner ID in the ownership records
	Namespace string    `json:"namespace,omitempty"` // the namespace of the objects for which the records were published
	Share     float64   `json:"share"`               // the rails.maxDeleteShare that blocked the deletions
	Since     time.Time `json:"since"`
	Records   string    `json:"records,omitempty"` // identifies the records in an opaque form; "" stands for all of the namespace

	Grounds   string    `json:"grounds,omitempty"`  // why each record would be deleted, in an opaque form; earlier releases omit it
	LimitedAt time.Time `json:"limitedAt,omitzero"` // when the limit last blocked a record whose object is missing
}

// BlockedDeletions returns the deletions that are blocked now, to be stored for the next start.
func (p *Provider) BlockedDeletions() (all []BlockedDeletions) {
	for _, b := range p.deletions.Blocked() {
		records := base64.StdEncoding.EncodeToString(b.Records)
		all = append(all, BlockedDeletions{b.View, b.Zone, b.Owner, b.Namespace, b.Share, b.Since, records, b.Grounds, b.LimitedAt})
	}
	return all
}

// RestoreBlockedDeletions continues to block what was blocked before a restart, or by the previous leader.
func (p *Provider) RestoreBlockedDeletions(all []BlockedDeletions) {
	var blocked []deletion.Blocked
	for _, b := range all {
		records, err := base64.StdEncoding.DecodeString(b.Records)
		if err != nil {
			records = nil
		}
		blocked = append(blocked, deletion.Blocked{
			View: b.View, Zone: b.Zone, Owner: b.Owner, Namespace: b.Namespace, Share: b.Share, Since: b.Since, Records: records,
			Grounds: b.Grounds, LimitedAt: b.LimitedAt,
		})
	}
	p.deletions.Restore(blocked, time.Now())
}
