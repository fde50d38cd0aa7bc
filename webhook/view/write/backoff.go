package write

import "github.com/spokedns/spokedns/webhook/backend"

// MarkBackedOff marks the creations that keep failing, and that their backends would not attempt now. The mark is the error
// of the last attempt. To save requests, the current owners of these names are not read.
func MarkBackedOff(entries []*Entry) {
	for _, x := range entries {
		if !x.CreatesRecord() {
			continue
		}
		if b, postpones := x.View.Backend.(backend.Postponer); postpones {
			x.BackedOff = b.Postponed(x.Zone, backend.Change{New: x.New, Unit: x.Unit})
		}
	}
}

// RemoveBackedOff removes the marked changes, and reports their last errors. They must not be sent even if their delay has ended since,
// because the owners of their names were not checked.
func RemoveBackedOff(entries []*Entry, jobs []*Job, out *Outcome) {
	kinds := map[backend.Kind]bool{}
	for _, x := range entries {
		if x.BackedOff != nil {
			kinds[x.BackedOff.Kind] = true
		}
	}
	for kind := range kinds { // one call of RemoveForbidden reports all its failures with the same kind
		lastError := func(x *Entry) error {
			if x.BackedOff == nil || x.BackedOff.Kind != kind {
				return nil
			}
			return x.BackedOff
		}
		RemoveForbidden(jobs, kind, out, InEveryJob(lastError))
	}
}
