package view

import "github.com/spokedns/spokedns/webhook/view/deletion"

// Created is which records a cluster has created while another one may use its owner ID. It is opaque, and is meant to be stored as JSON.
type Created []deletion.Key

// Created returns what must be stored for the next start, so that the cluster can still delete these records.
func (p *Provider) Created() Created {
	if !p.heartbeats.MayShareOwnerID() {
		return nil
	}
	return p.deletions.Created()
}

// RestoreCreated continues with the state from before a restart, or of the previous leader.
func (p *Provider) RestoreCreated(stored Created) { p.deletions.RestoreCreated(stored) }
