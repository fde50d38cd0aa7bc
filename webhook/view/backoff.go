package view

import "github.com/spokedns/spokedns/webhook/backend"

// markBackedOff marks the creations that keep failing, and that their backends would not attempt now. Nothing is read for them.
func markBackedOff(entries []*entry) {
	for _, x := range entries {
		if !x.createsRecord() {
			continue
		}
		if b, postpones := x.view.Backend.(backend.Postponer); postpones {
			x.backedOff = b.Postponed(x.zone, backend.Change{New: x.new, Unit: x.unit})
		}
	}
}

// removeBackedOff removes the marked changes, and reports their last errors. They must not be sent even if their delay has ended since,
// because nobody has checked who has their names.
func removeBackedOff(entries []*entry, jobs []*job, out *outcome) {
	kinds := map[backend.Kind]bool{}
	for _, x := range entries {
		if x.backedOff != nil {
			kinds[x.backedOff.Kind] = true
		}
	}
	for kind := range kinds { // one call of removeForbidden reports all its failures with the same kind
		lastError := func(x *entry) error {
			if x.backedOff == nil || x.backedOff.Kind != kind {
				return nil
			}
			return x.backedOff
		}
		removeForbidden(jobs, kind, out, inEveryJob(lastError))
	}
}
