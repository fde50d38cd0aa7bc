package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Survey returns what Explain says about the names of each object. Records count as changed if they were written since a time.
func (j *Judge) Survey(since time.Time) report.Survey {
	r := j.knowledge().reporter(since)
	return report.Survey{
		Reports: r.all, Message: r.message, Records: r.records, Objects: r.Facts, ListedAt: r.listedAt, IsDecided: r.HasSynchronized(),
	}
}

func (k *knowledge) reporter(since time.Time) *reporter {
	r := &reporter{
		knowledge: k, since: since, listedAt: since, rulesNow: k.RulesWithFacts(), defenses: map[claim.Ref][]view.Defense{},
		spelling: NewZoneSpelling(k.Zoning.Names()),
	}
	if k.Snapshot != nil {
		r.listedAt = slices.MaxFunc([]time.Time{since, k.Snapshot.ListedAt, k.Snapshot.WrittenUpTo}, time.Time.Compare)
	}
	for _, ruling := range k.Rulings {
		for _, d := range ruling.Defended {
			r.defenses[d.Holder] = append(r.defenses[d.Holder], d)
		}
	}
	return r
}

// reporter sorts the names of each object by what its users should know. Only one goroutine may use it.
type reporter struct {
	*knowledge
	since, listedAt time.Time // the records that were written in between count as changed
	rulesNow        policy.Parts
	defenses        map[claim.Ref][]view.Defense // by the owner of the name
	spelling        *ZoneSpelling

	reports   []report.Report // of the current object
	lastNames []Name          // see namesOf
}

func (r *reporter) all(yield func([]report.Report) bool) {
	for c := range r.objects {
		if !yield(r.reportsOf(c, r.requestedBy(c))) {
			return
		}
	}
}

// objects yields the known objects, and those of which only external-dns has reported names.
func (r *reporter) objects(yield func(*claim.Claim) bool) {
	for c := range claim.All(r.Facts) {
		if !yield(c) {
			return
		}
	}
	for object := range r.Noticed.Unlisted {
		if r.Facts.ByRef(object) == nil && !yield(&claim.Claim{Ref: object}) {
			return
		}
	}
}

// requestedBy returns the hosts of an object. A route without a Gateway can have finding.NoHost.
func (r *reporter) requestedBy(c *claim.Claim) []string {
	if len(c.Unserved)+len(r.Noticed.Unlisted[c.Ref]) == 0 {
		return c.Hosts
	}
	return slices.Concat(c.Hosts, c.Unserved, r.Noticed.Unlisted[c.Ref])
}

// reportsOf returns the reports about some hosts of an object, and about the object itself.
func (r *reporter) reportsOf(c *claim.Claim, hosts []string) []report.Report {
	r.reports = r.reports[:0]
	for _, host := range hosts {
		r.addHost(c, host)
	}
	lacksHosts := c.Kind == "ingress" && len(c.Hosts) == 0 && !c.IsTerminating
	remarks := r.examiner.Remarks(c)
	hidesHosts := slices.ContainsFunc(remarks, func(f finding.Finding) bool { return f.Kind.IsExclusion() })
	if lacksHosts && !hidesHosts && len(r.reports) == 0 && r.Rules.ExcludingFilters(c, finding.NoHost) == nil {
		r.add(c, finding.NoHost, subjectOfCause(finding.Finding{}), finding.NoHostReason)
	}
	for _, d := range r.defenses[c.Ref] {
		r.add(c, d.Host, report.Subject{Reason: report.Defended, Level: report.Remark}, "")
	}
	isOurs := len(r.reports) > 0 || len(c.Hosts) == 0
	if len(remarks) > 0 && isOurs && r.Rules.ExcludingFilters(c, finding.NoHost) == nil {
		r.add(c, finding.NoHost, subjectOfRemarks(remarks), remarks[0].Reason)
	}
	return r.reports
}

// add adds a host to the report with a subject.
func (r *reporter) add(c *claim.Claim, host string, subject report.Subject, why string) {
	i := slices.IndexFunc(r.reports, func(other report.Report) bool { return other.Subject == subject })
	switch {
	case subject.Reason == "":
	case i < 0:
		r.reports = append(r.reports, report.Report{Subject: subject, Object: c, Hosts: []string{host}, Why: why})
	case r.reports[i].Hosts[len(r.reports[i].Hosts)-1] != host: // otherwise another view has added it
		r.reports[i].Hosts = append(r.reports[i].Hosts, host)
	}
}

// addHost adds a host to the reports about the object itself, or else to those of each view.
func (r *reporter) addHost(c *claim.Claim, host string) {
	isInZone := r.isInZone(host)
	isFiltered := r.Rules.ExcludingFilters(c, host) != nil
	switch {
	case host == finding.NoHost && !isFiltered, isInZone && (isFiltered || slices.Contains(c.Unserved, host)) && !r.isLeaving(c, host):
		cause := r.examiner.Why(c, host, finding.Unreported)
		r.add(c, host, subjectOfCause(cause), cmp.Or(cause.Reason, finding.NoHostReason))
	case isInZone:
		for at := range r.zonesOf(host) {
			r.addInZone(c, at, host)
		}
	case isFiltered: // it is meant for another installation
	default:
		r.addOutside(c, host)
	}
}

// addOutside adds a host that is in no zone. Another installation may have its zone, so that alone is no mistake.
func (r *reporter) addOutside(c *claim.Claim, host string) {
	subject, why := report.Subject{Reason: report.OutsideZones, Level: report.Remark}, ""
	if cause := r.examiner.Why(c, host, finding.Unreported); cause.Kind == finding.Mistake {
		why = cause.Reason
	}
	if why != "" || r.spelling.Missed(host) != "" {
		subject.Level = report.Warning
	}
	switch {
	case r.Noticed.Outside[host]:
		r.add(c, host, subject, why)
	case c.Awaits(host) || c.LacksAddress(host) || why != "": // external-dns does not report it yet
		subject.Patience = report.Long
		r.add(c, host, subject, why)
	}
}

func (r *reporter) addInZone(c *claim.Claim, at zones.ViewZone, host string) {
	key := r.HostHash(at.View.Name, host)
	d, isDecided := r.Decision(key)
	if !isDecided {
		d.Ruling = &view.Ruling{}
	}
	if d.Denies(c.Ref) {
		r.add(c, host, warningOf(report.Refused, report.Brief), "") // a denial applies to all views
		return
	}
	subject, why := r.subjectOf(c, at, host, key, d)
	subject.View = at.View.Name
	r.add(c, host, subject, why)
}

// isLeaving reports whether a view still has records that were published for the object, and that external-dns no longer requests.
func (r *reporter) isLeaving(c *claim.Claim, host string) bool {
	return slices.ContainsFunc(r.Views.All, func(v *zones.View) bool { return r.Verdicts[r.HostHash(v.Name, host)].Object == c.Ref })
}

func (r *reporter) isDenied(c *claim.Claim, v *zones.View, host string) bool {
	d, isDecided := r.decisionForHost(v, host)
	return isDecided && d.Denies(c.Ref)
}

func warningOf(reason report.Reason, patience report.Patience) report.Subject {
	return report.Subject{Reason: reason, Level: report.Warning, Patience: patience}
}

// subjectOfRemarks returns the subject for the remarks on an object. An annotation that hides something from external-dns is no mistake.
func subjectOfRemarks(remarks []finding.Finding) report.Subject {
	if slices.ContainsFunc(remarks, func(f finding.Finding) bool { return !f.Kind.IsExclusion() }) {
		return warningOf(report.Doubtful, report.Brief)
	}
	return report.Subject{Reason: report.Doubtful, Level: report.Remark}
}

// subjectOfCause returns the subject for a host that external-dns does not request for an object.
func subjectOfCause(cause finding.Finding) report.Subject {
	if cause.IsCause() && !cause.Kind.IsExclusion() {
		return warningOf(report.NotRequested, report.Long)
	}
	return report.Subject{Reason: report.NotRequested, Level: report.Intended}
}

// subjectOf returns the subject for a host of an object in a view, or the zero value if there is nothing to report.
func (r *reporter) subjectOf(c *claim.Claim, at zones.ViewZone, host string, key uint64, d view.Decision) (_ report.Subject, why string) {
	v := at.View
	exists := r.firstRecord(v, host) != nil
	state, why := r.state(at, host, exists)
	switch {
	case state == Dropped && d.InNoView != "":
		return warningOf(report.Doubtful, report.Brief), why
	case state == Dropped && d.Rule == policy.Implied: // a wildcard certificate is no request for a name
		return report.Subject{}, ""
	case state == Dropped && r.LeftToOtherViews[key] != "":
		return report.Subject{Reason: report.Dropped, Level: report.Intended}, why
	case state == Dropped, slices.Contains(d.Dropped, c.Ref):
		return r.subjectOfExclusion(c, host), ""
	case exists && r.Verdicts[key].IsLeftOver():
		return warningOf(report.StillPublished, report.Brief), why
	case state == Failed:
		return warningOf(report.Failed, report.Brief), why
	case state == Refused:
		return warningOf(report.Refused, report.Brief), why
	case state == Unresolvable:
		return warningOf(report.Unresolvable, report.Brief), why
	case state == LeftAlone:
		return warningOf(report.LeftAlone, report.Brief), why
	case state == Held && !d.IsLagging:
		return warningOf(report.Held, report.Brief), why
	case state == Held, state == Leaving:
		return warningOf(report.Held, report.Long), why
	case r.isUnavailable(at):
		return warningOf(report.Pending, report.Brief), why
	case state == Unasked, state == Foreign:
		return r.subjectOfUnrequested(c, v, host), why
	case state == Published && d.Action == policy.Keep && r.onlyHasAnswerOfOthers(c, v, host):
		return report.Subject{Reason: report.WithoutAddress, Level: report.Remark, Patience: report.Long}, ""
	case state == Published && r.WhyContested(v.Name, host) != "":
		return warningOf(report.Contested, report.Brief), why
	case state == Published && (d.Conflict != "" || len(ignoredSettingsOf(c.Namespace, d.IgnoredSettings)) > 0 || d.InNoView != ""):
		return warningOf(report.Doubtful, report.Brief), why
	case exists && r.ChangedBetween(v.Name, host, r.since, r.listedAt):
		return report.Subject{Reason: report.Published, Level: report.Changed}, ""
	case state == Published && d.IsFailing:
		return warningOf(report.Doubtful, report.Long), why
	case state == Published:
		return report.Subject{Reason: report.Published, Level: report.Unchanged}, ""
	case !r.HasSynchronized() && (exists || r.Snapshot == nil): // the name is probably as it was before the webhook started
		return report.Subject{}, ""
	case r.DryRun:
		return report.Subject{Reason: report.Pending, Level: report.Intended}, why
	}
	return warningOf(report.Pending, report.Long), why
}

// ignoredSettingsOf returns the messages about ignored settings that a namespace can correct. Each message begins with its object.
func ignoredSettingsOf(namespace string, messages []string) []string {
	return slices.DeleteFunc(slices.Clone(messages), func(message string) bool {
		label, _, _ := strings.Cut(message, ": ")
		object, isObject := claim.ParseRef(label)
		return isObject && object.Namespace != namespace
	})
}

// onlyHasAnswerOfOthers reports whether an object has no address for a host that is published for another namespace.
func (r *reporter) onlyHasAnswerOfOthers(c *claim.Claim, v *zones.View, host string) bool {
	if !c.Awaits(host) && !c.LacksAddress(host) {
		return false
	}
	return ownership.Namespace(r.ownerOfName(r.existingRecords(v, host)).Object()) != c.Namespace
}

// subjectOfExclusion returns the subject for a host that the rules keep out of a view. That is normal if another view has the name.
func (r *reporter) subjectOfExclusion(c *claim.Claim, host string) report.Subject {
	mayPublish := func(v *zones.View) bool {
		zone, _ := r.Zoning.ZoneOf(v, host)
		d, isDecided := r.decisionForHost(v, host)
		return zone != "" && (!isDecided || d.Action != policy.Drop && d.Rule != policy.NoAddress && !slices.Contains(d.Dropped, c.Ref))
	}
	includes := func(v *zones.View) bool { return r.rulesNow.Excludes(v.Name, c, host) != policy.ExcludedByRule }
	switch {
	case r.mistypedClass(c, host) != "" && !slices.ContainsFunc(r.Views.All, includes): // otherwise that view reports it
		return warningOf(report.Dropped, report.Long)
	case slices.ContainsFunc(r.Views.All, mayPublish):
		return report.Subject{Reason: report.Dropped, Level: report.Intended}
	}
	return report.Subject{Reason: report.Dropped, Level: report.Remark}
}

// mistypedClass describes the class of an Ingress if no controller serves it, and the rules have a similar one. Otherwise it returns "".
func (r *reporter) mistypedClass(c *claim.Claim, host string) string {
	if !c.Pending || r.Rules.ClassDoubt(c.IngressClass) == "" {
		return ""
	}
	if cause := r.examiner.Why(c, host, finding.Unreported); cause.Kind == finding.NoClass {
		return cause.Reason
	}
	return ""
}

// subjectOfUnrequested returns the subject for a host that external-dns does not request for an object.
func (r *reporter) subjectOfUnrequested(c *claim.Claim, v *zones.View, host string) report.Subject {
	if r.rulesNow.Excludes(v.Name, c, host) == policy.ExcludedByRule {
		return r.subjectOfExclusion(c, host)
	}
	cause := r.examiner.Why(c, host, finding.Unreported)
	switch {
	case !cause.Kind.IsExclusion() && (c.Awaits(host) || c.LacksAddress(host)):
		return report.Subject{Reason: report.WithoutAddress, Level: report.Remark, Patience: report.Long}
	case cause.IsCause():
		return subjectOfCause(cause)
	}
	// The webhook does not know all flags of external-dns, so one of them may exclude the object on purpose.
	return report.Subject{Reason: report.NotRequested, Level: report.Remark, Patience: report.Long}
}
