package dryrun

import (
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/status/finding"
)

// maxFindings is the number of different findings that a plan shows.
const maxFindings = 15

// addFindings adds a note for the labels and annotations that have no effect, or hide a name. The plan has no line for such a name.
func (s *Session) addFindings(p *preview.Plan) {
	found := finding.Summary{}
	for _, f := range s.Examiner().AllRemarks(s.Watcher().Snapshot()) {
		if f.Kind != finding.InvalidTTL { // the name has that
			found.Add(f.Object.String(), f.Reason)
		}
	}
	lines := found.Lines()
	if more := len(lines) - maxFindings; more > 0 {
		lines = append(lines[:maxFindings], preview.Counted(more, "note is", "notes are")+" omitted. `spokedns doctor` checks all objects")
	}
	p.Notes = append(p.Notes, lines...)
}
