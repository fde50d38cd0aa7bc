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
		stored.Of("yielded", p.yields.Stored, p.yields.Restore, stored.Plan, stored.Diagnosis),
		stored.Of("proxied", p.proxied.toStore, p.proxied.restore, stored.Plan, stored.Diagnosis),
		stored.Of("takenOver", p.takenOver.get, p.takenOver.set, stored.Plan),
		stored.Of("silentClusters", p.monitors.Silences, p.monitors.Restore),
		stored.Of("restore", p.sinceInstallation, p.resumeInstallation, stored.Standby, stored.Plan),
	)
}

// installation is what only holds for the objects of one installation. A Lease from a backup has another UID. Its cluster then waits for
// a restore, and has not created any record.
type installation struct {
	Lease       string           `json:"lease"`
	RestoreEnds time.Time        `json:"ends"`
	Young       []deletion.Young `json:"young,omitempty"`
}

func (p *Provider) sinceInstallation() installation {
	ends := p.restore.get()
	if ends.IsZero() {
		return installation{}
	}
	current := installation{RestoreEnds: ends.UTC(), Young: p.deletions.Young(time.Now())}
	if p.config.LeaseUID != nil {
		current.Lease = p.config.LeaseUID()
	}
	return current
}

func (p *Provider) resumeInstallation(before installation) {
	if p.config.LeaseUID == nil || before.Lease == p.config.LeaseUID() {
		p.restore.resume(before.RestoreEnds)
		p.deletions.RestoreYoung(before.Young)
	}
}
