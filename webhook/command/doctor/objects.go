package doctor

import (
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status/finding"
)

// findingLines has the findings of each kind.
type findingLines map[finding.Kind]finding.Summary

func (l findingLines) add(subject string, f finding.Finding) {
	if l[f.Kind] == nil {
		l[f.Kind] = finding.Summary{}
	}
	l[f.Kind].Add(subject, f.Reason)
}

// addTo adds a line for each reason. An exclusion passes if the configuration or the object shows that it is intended.
func (l findingLines) addTo(r *report) {
	for _, kind := range slices.Sorted(maps.Keys(l)) {
		switch kind {
		case finding.Filter:
			r.addAll(passed, "flags", l[kind], "")
		case finding.ForOthers, finding.Mesh:
			r.addAll(passed, "objects", l[kind], "")
		case finding.Flag, finding.MissingFlag:
			r.addAll(warning, "flags", l[kind], "unless that is intended, change the flag")
		case finding.UnusedKey:
			r.addAll(warning, "rules", l[kind], "correct the rule or the objects")
		default:
			r.addAll(warning, "objects", l[kind], "correct the object")
		}
	}
}

// isOfObject reports whether checkObjects reports a cause. checkOmitted reports the others, which depend on a view or on its records.
func isOfObject(c *claim.Claim, f finding.Finding) bool {
	return f.Kind == finding.NoGateway && len(c.Hosts) == 0 || f.Kind == finding.NoClass || f.Kind == finding.Mistake
}

// checkObjects reports mistakes in the objects that external-dns reads.
func (d *doctor) checkObjects(r *report) {
	objects, examiner := d.cluster.Watcher().Snapshot(), d.cluster.Judge().Examiner(d.selection)
	lines := findingLines{}
	for _, f := range examiner.AllRemarks(objects) {
		lines.add(f.Object.String(), f)
	}
	for c := range claim.All(objects) {
		for _, host := range slices.Concat(c.Hosts, c.Unserved) {
			if f := examiner.Why(c, host, finding.Unreported); isOfObject(c, f) {
				lines.add(c.String(), f)
				r.markExplained(host)
			}
		}
	}
	lines.addTo(r)
}

// checkOmitted reports the names that objects request in a zone, but that external-dns omits.
func (z *zone) checkOmitted() {
	if z.cluster == nil {
		return
	}
	evidence := map[string]finding.Evidence{}
	for _, r := range z.records {
		evidence[r.Name] = finding.Reported
	}

	provider := z.cluster.Judge()
	rules, examiner := provider.Rules(), provider.Examiner(z.selection)
	lines := findingLines{}
	for c := range claim.All(z.cluster.Watcher().Snapshot()) {
		for _, host := range slices.Concat(c.Hosts, c.Unserved) {
			if !backend.InZone(host, z.zone) {
				continue
			}
			switch f := examiner.Why(c, host, evidence[host]); {
			case f.Kind == finding.Filter, f.Kind == finding.Mesh:
				lines.add(host, f)
			case f.IsCause() && !isOfObject(c, f) && rules.Excludes(z.view, c, host) == policy.NotExcluded:
				lines.add(host, f)
				z.markExplained(host)
			}
		}
	}
	lines.addTo(z.report)
}
