package doctor

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/policy"
)

const inExtraArgs = " (in the chart: webhook.externalDNS.extraArgs)"

// checkFlags reports flags of external-dns that affect all names. The running webhook does not know them.
func (d *doctor) checkFlags(r *report) {
	if len(d.settings.Flags) == 0 {
		return
	}
	selection, err := externaldns.NewSelection(d.settings.Flags)
	if err != nil {
		r.add(skipped, "flags", err.Error(), "")
		return
	}
	d.selection = selection
	for _, effect := range selection.SideEffects() {
		r.add(warning, "flags", effect, "unless that is intended, change the flag (in the chart: webhook.externalDNS)")
	}
}

// checkOmitted reports the names that objects request in a zone, but that external-dns omits.
func (z *zone) checkOmitted() {
	if z.cluster == nil {
		return
	}
	exists := map[string]bool{}
	for _, r := range z.records {
		exists[r.Name] = true
	}

	rules := z.rules.InParts(policy.Facts{})
	byFlag := findings{}
	byFilter := findings{}
	for c := range claim.All(z.cluster.Watcher().Snapshot()) {
		for _, host := range c.Hosts {
			if !backend.InZone(host, z.zone) {
				continue
			}
			if filter := z.rules.FilteredBy(c, host); filter != "" {
				byFilter.add(host, "excluded by "+filter)
			} else if why := z.whyOmitted(c, host, exists[host]); why != "" && rules.Excludes(z.view, c, host) == policy.NotExcluded {
				byFlag.add(host, why)
			}
		}
	}
	byFilter.report(z.report, passed, "flags", "")
	byFlag.report(z.report, warning, "flags", "unless that is intended, change the flag")
}

// whyOmitted returns which flag keeps external-dns from publishing what an object requests for a host, or "".
func (d *doctor) whyOmitted(c *claim.Claim, host string, hasRecords bool) string {
	if d.selection == nil {
		return ""
	}
	flag := d.selection.ExcludedBy(c, host)
	ignoresOneField := strings.HasPrefix(flag, "--ignore-") // an object can have the host in several fields
	isPublishedAnyway := ignoresOneField && hasRecords
	types := slices.Concat(d.selection.UnmanagedTypes(c, host), d.selection.UnmanagedTargetTypes(c, host))
	switch {
	case !d.selection.Manages(host):
		return "excluded by external-dns's " + d.selection.DomainFlags() + inExtraArgs
	case flag != "" && !isPublishedAnyway:
		return "excluded by external-dns's " + flag + inExtraArgs
	case len(types) > 0:
		return "external-dns does not manage the requested type " + strings.Join(types, ", ") +
			": check --managed-record-types (in the chart: webhook.externalDNS.managedRecordTypes) and --exclude-record-types"
	}
	return ""
}
