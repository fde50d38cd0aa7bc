package view

import "github.com/spokedns/spokedns/webhook/backend"

// markBackedOff marks the creations that keep failing, and that their backends would not attempt now. The mark is the error
// of the last attempt. To save requests, the current owners of these names are not read.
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
// because the owners of their names were not checked.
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
