package doctor

import (
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/server"
)

// checkObjects reports mistakes in the objects that external-dns reads.
func (d *doctor) checkObjects(r *report) {
	keys := server.MetadataKeys(d.file)
	found, optOuts := findings{}, findings{}
	for c := range claim.All(d.cluster.Watcher().Snapshot()) {
		const noSpecificHost = ""
		if isFilteredOut := d.rules.FilteredBy(c, noSpecificHost) != ""; isFilteredOut {
			continue
		}
		mistakes := append(keys.Mistakes(c), server.ObjectProblem(d.cluster.Watcher(), c))
		for _, mistake := range mistakes {
			found.add(c.String(), mistake)
		}
		optOuts.add(c.String(), keys.OptOut(c))
	}
	found.report(r, warning, "objects", "correct the object")
	optOuts.report(r, passed, "objects", "")
}
