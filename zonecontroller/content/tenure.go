package content

import (
	"time"

	"github.com/spokedns/spokedns/internal/tenancy"
)

// HandoverDelay is how long the answer of a deleted DNSRecord stays while another namespace requests its host.
const HandoverDelay = 30 * time.Second

// Tenure is what must be remembered about a host. It is stored as JSON.
type Tenure struct {
	tenancy.Tenure
	// PartlyLeft is since when the answers of some deleted DNSRecords stay, although the owner still has others at the host.
	PartlyLeft time.Time `json:"partlyLeft,omitzero"`
}

// Tenures are the tenures of those hosts whose published records do not show them.
type Tenures map[tenancy.Title]Tenure

// Due returns when the next wait ends, or the zero time.
func (all Tenures) Due() (first time.Time) {
	for _, t := range all {
		for _, due := range []time.Time{t.Due(HandoverDelay), tenancy.Tenure{Left: t.PartlyLeft}.Due(HandoverDelay)} {
			if !due.IsZero() && (first.IsZero() || due.Before(first)) {
				first = due
			}
		}
	}
	return first
}
