package doctor

import (
	"github.com/spokedns/spokedns/webhook/internal/dryrun/externaldns"
)

// noFlagAdvice is the advice of a result that suggests no fix.
const noFlagAdvice = ""

// checkFlags reports flags of external-dns that affect all names. The running webhook does not know them.
func (d *doctor) checkFlags(r *report) {
	if len(d.settings.Flags) == 0 {
		return
	}
	selection, err := externaldns.NewSelection(d.settings.Flags)
	if err != nil {
		r.add(skipped, "flags", err.Error(), noFlagAdvice)
		return
	}
	d.selection = selection
	for _, effect := range selection.SideEffects() {
		r.add(warning, "flags", effect, "unless that is intended, change the flag (in the chart: webhook.externalDNS)")
	}
}
