package view

import (
	"time"

	"github.com/spokedns/spokedns/webhook/view/deletion"
)

// BlockedDeletions returns the deletions that are blocked now, to be stored for the next start.
func (p *Provider) BlockedDeletions() []deletion.Blocked { return p.deletions.Blocked() }

// RestoreBlockedDeletions continues to block what was blocked before a restart, or by the previous leader.
func (p *Provider) RestoreBlockedDeletions(all []deletion.Blocked) {
	p.deletions.Restore(all, time.Now())
}
