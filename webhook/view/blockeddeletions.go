package view

import (
	"time"

	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
)

// BlockedDeletions are the deletions in a zone that the deletion limit blocks, for the objects of one namespace.
type BlockedDeletions struct {
	View      string    `json:"view"`
	Zone      string    `json:"zone"`
	Owner     string    `json:"owner,omitempty"`     // the owner ID in the ownership records
	Namespace string    `json:"namespace,omitempty"` // the namespace of the objects for which the records were published
	Share     float64   `json:"share"`               // the rails.maxDeleteShare that blocked the deletions
	Since     time.Time `json:"since"`
}

// BlockedDeletions returns the deletions that are blocked now, to be stored for the next start.
func (p *Provider) BlockedDeletions() (all []BlockedDeletions) {
	for _, b := range p.deletions.Blocked() {
		all = append(all, BlockedDeletions(b))
	}
	return all
}

// RestoreBlockedDeletions continues to block what was blocked before a restart, or by the previous leader.
func (p *Provider) RestoreBlockedDeletions(all []BlockedDeletions) {
	var blocked []deletion.Blocked
	for _, b := range all {
		blocked = append(blocked, deletion.Blocked(b))
	}
	p.deletions.Restore(blocked, time.Now())
}
