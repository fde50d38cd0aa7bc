package view

import (
	"time"

	"github.com/spokedns/spokedns/webhook/stored"
	"github.com/spokedns/spokedns/webhook/view/deletion"
)

// StoredState lists what protects names, and must survive a restart or a change of the leader. Keys and formats never change.
func (p *Provider) StoredState() []stored.Part {
	created := func() []deletion.Key {
		if !p.heartbeats.MayShareOwnerID() { // otherwise, only this knowledge lets the cluster delete its records
			return nil
		}
		return p.deletions.Created()
	}
	return append(p.tenures.storedState(),
		stored.Of("blockedDeletions", p.deletions.Blocked, func(all []deletion.Blocked) { p.deletions.Restore(all, time.Now()) }),
		stored.Of("created", created, p.deletions.RestoreCreated),
		stored.Of("edits", p.storedEdits, p.restoreEdits, stored.Standby, stored.Diagnosis),
		stored.Of("silentClusters", p.monitors.Silences, p.monitors.Restore),
	)
}
