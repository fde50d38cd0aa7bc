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

// checkOmitted reports the names that objects request in a zone, but that external-dns omits. A name that the webhook's own
// externalDNSFilters excludes passes the check. One that only a flag excludes is a warning, if the view would publish it.
func (z *zone) checkOmitted() {
	if z.cluster == nil {
		return
	}
	hasRecords := map[string]bool{}
	for _, r := range z.records {
		hasRecords[r.Name] = true
	}

	rules := z.cluster.Current().Provider().Rules()
	viewWouldPublish := func(c *claim.Claim, host string) bool { return rules.Excludes(z.view, c, host) == policy.NotExcluded }
	byFlag := findings{}
	byFilter := findings{}
	for c := range claim.All(z.cluster.Watcher().Snapshot()) {
		for _, host := range c.Hosts {
			if !backend.InZone(host, z.zone) {
				continue
			}
			if filter := z.rules.FilteredBy(c, host); filter != "" {
				byFilter.add(host, "excluded by "+filter)
			} else if why := z.whyOmitted(c, host, hasRecords[host]); why != "" && viewWouldPublish(c, host) {
				byFlag.add(host, why)
			}
		}
	}
	byFilter.report(z.report, passed, "flags", noFlagAdvice)
	byFlag.report(z.report, warning, "flags", "unless that is intended, change the flag")
}

// whyOmitted returns which flag keeps external-dns from publishing what an object requests for a host, or "".
func (d *doctor) whyOmitted(c *claim.Claim, host string, hasRecords bool) string {
	if d.selection == nil {
		return ""
	}
	flag := d.selection.ExcludedBy(c, host)
	// A flag such as --ignore-ingress-tls-spec hides one field. If the host has records nevertheless, another field may have it, too.
	ignoresOneField := strings.HasPrefix(flag, "--ignore-")
	isPublishedAnyway := ignoresOneField && hasRecords
	unmanagedTypes := slices.Concat(d.selection.UnmanagedTypes(c, host), d.selection.UnmanagedTargetTypes(c, host))
	switch {
	case !d.selection.Manages(host):
		return "excluded by external-dns's " + d.selection.DomainFlags() + inExtraArgs
	case flag != "" && !isPublishedAnyway:
		return "excluded by external-dns's " + flag + inExtraArgs
	case len(unmanagedTypes) > 0:
		return "external-dns does not manage the requested type " + strings.Join(unmanagedTypes, ", ") +
			": check --managed-record-types (in the chart: webhook.externalDNS.managedRecordTypes) and --exclude-record-types"
	}
	return ""
}
