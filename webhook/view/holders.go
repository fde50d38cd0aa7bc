package view

import (
	"maps"
	"sync/atomic"

	"github.com/spokedns/spokedns/webhook/policy"
)

// holders has the policy.Holders of the last synchronization. The zero value has none.
type holders struct{ atomic.Pointer[policy.Holders] }

func (h *holders) get() policy.Holders {
	if all := h.Load(); all != nil {
		return *all
	}
	return nil
}

// Holders returns what must be stored, so that all replicas give a name of a local view to the same namespace.
func (p *Provider) Holders() policy.Holders { return p.holders.get() }

// RestoreHolders continues with the decisions of the leader, or those from before a restart. They replace this replica's own ones.
func (p *Provider) RestoreHolders(stored policy.Holders) {
	all := policy.Holders{}
	maps.Copy(all, p.holders.get())
	maps.Copy(all, stored)
	p.holders.Store(&all)
}
