package doctor

import (
	"strings"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
)

// noFlagAdvice is the advice of a result that suggests no fix.
const noFlagAdvice = ""

// checkFlags reports flags of external-dns that affect all names.
func (d *doctor) checkFlags(r *report) {
	if len(d.settings.Flags) == 0 {
		return
	}
	selection, err := externaldns.NewSelection(d.settings.Flags)
	if err != nil {
		r.add(skipped, "flags", err.Error(), noFlagAdvice)
		return
	}
	d.settings.Invocation.OfExternalDNS = selection
	if d.URL != "" && !d.isInPod() {
		r.add(skipped, "flags", "single names are not compared with these flags, because --url selects a webhook that has its own", "")
	}
	for _, effect := range selection.SideEffects() {
		if strings.HasPrefix(effect.Flag, "--policy=") { // it protects records, so it is no mistake
			r.add(passed, "flags", effect.String(), noFlagAdvice)
		} else {
			r.add(warning, "flags", effect.String(), "unless that is intended, change the flag (in the chart: webhook.externalDNS)")
		}
	}
}
