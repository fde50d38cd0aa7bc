package status

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// message returns the text of a report: its hosts, their state, and the reasons for the first host.
func (r *reporter) message(of *report.Report) string {
	state, details := r.describe(of)
	if len(of.Hosts) > 1 && of.View != "" && details != "" {
		details = "for " + of.Hosts[0] + ", " + details
	}
	parts := []string{report.ListHosts(of.Hosts), state, details}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ": ")
}

// describe returns the state of a report's first host as text, and the reasons.
func (r *reporter) describe(of *report.Report) (state, details string) {
	c, host := of.Object, of.Hosts[0]
	var reasons []string
	switch {
	case of.View != "":
		state, reasons = r.describeInView(of)
	case of.Reason == report.OutsideZones:
		state, reasons = Outside.Text()+" of this installation", []string{of.Why, r.spelling.whyOutside(host)} // another may have its zone
	case of.Reason == report.Refused:
		state, reasons = Refused.Text(), r.denialsOf(c, host)
	case of.Reason == report.Defended:
		state, reasons = "kept for this object", r.requestersOf(c)
	case of.Reason == report.Doubtful: // the remarks are about the object
		reasons = reasonsOf(r.examiner.Remarks(c))
	default:
		state, reasons = Unasked.Text(), []string{of.Why}
	}
	return state, joinDetails(reasons)
}

// describeInView returns the state of a report's first host in its view, and the reasons.
func (r *reporter) describeInView(of *report.Report) (state string, reasons []string) {
	c, host, v := of.Object, of.Hosts[0], r.Views.ByName[of.View]
	n := r.nameIn(of.View, host)
	why := strings.TrimPrefix(n.Why, n.State.Text()+": ")
	switch {
	case of.Reason == report.Published && (n.State != Published || n.Members != ""):
		// The records can be written before external-dns has synchronized, and so be newer than the reasons.
		n.State, reasons = Published, []string{valuesOf(n.Records)}
	case of.Reason == report.Dropped && r.rulesNow.Excludes(v.Name, c, host) == policy.ExcludedByRule:
		// The state may be that of another object. The text must not depend on whether external-dns has synchronized.
		if reasons = r.Rules.Mismatches(v.Name, c, host); n.State == Dropped && (reasons == nil || r.isOverridden(v, host)) {
			reasons = slices.Concat([]string{n.Decision, why}, origins([]*claim.Claim{c}, host))
		}
		if n.State = Dropped; of.Level == report.Warning {
			reasons = slices.Insert(reasons, 0, r.mistypedClass(c, host))
		}
	case n.State == Dropped:
		reasons = slices.Concat([]string{n.Decision, why}, origins([]*claim.Claim{c}, host))
	case n.State == Published:
		reasons = append([]string{valuesOf(n.Records), why}, ignoredSettingsOf(c.Namespace, n.Doubts)...)
	case of.Reason == report.WithoutAddress:
		cause := r.examiner.Why(c, host, finding.Unreported)
		n.State, reasons = Unasked, []string{cmp.Or(cause.Reason, "the object has no address. "+r.Rules.AdviceWithoutAddress(c))}
	case of.Reason == report.NotRequested:
		n.State, reasons = Unasked, []string{cmp.Or(r.examiner.Why(c, host, finding.Unreported).Reason, why)}
	case n.Situation == Suspicious && !strings.Contains(why, "spokedns confirm"):
		reasons = []string{why, Suspicious.Text(n.Until)}
	default:
		reasons = []string{why}
	}
	return n.State.Text() + " in view " + v.Name, reasons
}

// isOverridden reports whether an annotation has decided about a name, and no rule.
func (r *reporter) isOverridden(v *zones.View, host string) bool {
	d, isDecided := r.decisionForHost(v, host)
	return isDecided && d.Rule == policy.Override
}

// records implements report.Survey.Records.
func (r *reporter) records(view, host string) string { return valuesOf(r.nameIn(view, host).Records) }

// namesOf returns the state of a host in each view that has a zone for it. A row needs it several times, so the last result is kept.
func (r *reporter) namesOf(host string) []Name {
	if len(r.lastNames) > 0 && r.lastNames[0].Host == host {
		return r.lastNames
	}
	r.lastNames = make([]Name, 0, len(r.Views.All))
	for at := range r.zonesOf(host) {
		r.lastNames = append(r.lastNames, r.name(at, host))
	}
	return r.lastNames
}

// nameIn returns the state of a host in a view, or the zero value if the view has no zone for it.
func (r *reporter) nameIn(view, host string) Name {
	names := r.namesOf(host)
	if i := slices.IndexFunc(names, func(n Name) bool { return n.View == view }); i >= 0 {
		return names[i]
	}
	return Name{}
}

// denialsOf returns why an object may not use a host.
func (r *reporter) denialsOf(c *claim.Claim, host string) (reasons []string) {
	i := slices.IndexFunc(r.Views.All, func(v *zones.View) bool { return r.isDenied(c, v, host) })
	d, _ := r.decisionForHost(r.Views.All[i], host)
	for _, denial := range d.Denied {
		if denial.Object == c.Ref {
			reasons = append(reasons, denial.ForTeam)
		}
	}
	return reasons
}

// requestersOf describes the objects that request names of an object in vain.
func (r *reporter) requestersOf(c *claim.Claim) (reasons []string) {
	for _, d := range r.defenses[c.Ref] {
		reasons = append(reasons, d.Requester.String()+" is not allowed to use "+d.Host)
	}
	slices.Sort(reasons)
	return reasons
}

func reasonsOf(findings []finding.Finding) (reasons []string) {
	for _, f := range findings {
		reasons = append(reasons, f.Reason)
	}
	return reasons
}

// valuesOf returns, for example, "A 10.0.0.1 10.0.0.2, AAAA fd00::1".
func valuesOf(records []Record) string {
	var all []string
	for _, r := range records {
		all = append(all, r.Type+" "+strings.Join(r.Values, " "))
	}
	return strings.Join(all, ", ")
}

// joinDetails joins the reasons that no earlier one contains.
func joinDetails(reasons []string) (joined string) {
	for _, reason := range reasons {
		joined = view.JoinReasons(joined, reason)
	}
	return joined
}
