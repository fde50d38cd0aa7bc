package status

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Rows yields a row for each name of each object, and then for each other name in the zones, in no particular order. The rows of an object
// follow each other, and are made of its reports in Survey. Each iteration determines them anew, and the caller may keep them.
func (j *Judge) Rows() iter.Seq[Row] { return j.rows(false) }

// RowsWithReasons is Rows with RowView.Why, which takes longer if the rules keep many names out of a view.
func (j *Judge) RowsWithReasons() iter.Seq[Row] { return j.rows(true) }

func (j *Judge) rows(explainsViews bool) iter.Seq[Row] {
	return func(yield func(Row) bool) {
		m := j.rowMaker()
		m.explainsViews = explainsViews
		for c := range m.objects {
			for _, row := range m.rowsOf(c, m.requestedBy(c)) {
				if !yield(row) {
					return
				}
			}
		}
		for _, host := range m.unrequestedHosts() {
			if !yield(m.rowWithoutRequest(host)) {
				return
			}
		}
	}
}

// RowsOf returns the rows of the objects that request a host, or else those of objects that have it in a place where it has no effect.
func (j *Judge) RowsOf(host string) (rows []Row) {
	m := j.rowMaker()
	for _, c := range finding.Requesters(m.Facts, host) {
		rows = append(rows, m.rowsOf(c, []string{host})...)
	}
	if rows != nil {
		return rows
	}
	for _, c := range m.examiner.Mentioning(host) {
		rows = append(rows, m.rowsOf(c, m.requestedBy(c))...)
	}
	return rows
}

// rowMaker turns reports into rows. Only one goroutine may use it.
type rowMaker struct {
	*reporter
	now          time.Time
	completeUpTo time.Time // external-dns has read all changes of objects before this time
	firstDecided time.Time // what was found at this time may be older, because the webhook had just started

	explainsViews bool
}

func (j *Judge) rowMaker() *rowMaker {
	now := time.Now()
	m := &rowMaker{completeUpTo: j.CompleteUpTo(), reporter: j.knowledge().reporter(now), now: now}
	first := now.Unix()
	for _, d := range m.Decisions {
		first = min(first, d.Since)
	}
	m.firstDecided = time.Unix(first, 0)
	return m
}

func (m *rowMaker) rowsOf(c *claim.Claim, hosts []string) (rows []Row) {
	var ofObject, ofHosts []report.Report
	for _, r := range m.reportsOf(c, hosts) {
		switch {
		case r.Reason == report.Defended: // it is about the object of another namespace, which has a row of its own
		case r.Hosts[0] == finding.NoHost:
			ofObject = append(ofObject, r)
		default:
			ofHosts = append(ofHosts, r)
		}
	}
	for _, host := range hosts {
		if host == finding.NoHost {
			continue
		}
		if len(hosts) > 1 { // a report only has the reason for its first host
			m.reports = m.reports[:0]
			m.addHost(c, host)
			ofHosts = m.reports
		}
		row := m.rowOf(c, host, slices.Concat(ofHosts, ofObject))
		if row.State != Outside || m.Rules.ExcludingFilters(c, host) == nil { // otherwise it is meant for another installation
			rows = append(rows, row)
		}
	}
	if rows == nil && ofObject != nil {
		rows = append(rows, m.rowOf(c, finding.NoHost, ofObject))
		rows[0].Intended = m.examiner.IntendedHost(c)
	}
	return rows
}

// rowOf returns the row for the reports about one host of an object.
func (m *rowMaker) rowOf(c *claim.Claim, host string, reports []report.Report) Row {
	row, names := Row{Host: host, Object: c.Ref, State: Unasked}, m.namesOf(host)
	for i := range names {
		in := m.inView(&names[i], stateForObject(&names[i], reports), c.Namespace)
		if m.explainsViews && in.State != Published {
			in.Why = m.whyInView(&names[i], reports)
		}
		row.Views = append(row.Views, in)
	}
	if host != finding.NoHost {
		row.State = MostUrgent(row.Views)
	}

	// The reports of a published name also say which views exclude it, but that is usual.
	reports = slices.DeleteFunc(reports, func(r report.Report) bool { return r.Level == report.Intended && row.State == Published })
	slices.SortStableFunc(reports, func(a, b report.Report) int { return cmp.Compare(b.Level, a.Level) })
	for i := range reports {
		r := &reports[i]
		row.Reason = cmp.Or(row.Reason, r.Reason)
		row.IsProblem = row.IsProblem || r.Level == report.Warning && !m.isRecent(r)
	}
	hasWarning := row.State == Published && row.IsProblem // the records do not show when that has begun
	if since := m.sinceOf(row.State, names); !since.IsZero() && !hasWarning {
		row.Since = slices.MaxFunc([]time.Time{since, c.Created.UTC()}, time.Time.Compare)
	}
	row.Why = m.whyOf(reports, len(names))
	switch {
	case row.Why != "":
	case row.State == Published:
		row.Why = membersIn(names)
	case row.State == Outside:
		row.Why = m.spelling.whyOutside(host)
	default:
		row.Why = whyIn(row.State, names)
	}
	return row
}

// whyInView returns what the reports of an object say about a name in its view.
func (m *rowMaker) whyInView(n *Name, reports []report.Report) (why string) {
	for i := range reports {
		if r := &reports[i]; r.Hosts[0] == n.Host && cmp.Or(r.View, n.View) == n.View {
			_, reason := m.describe(r)
			why = view.JoinReasons(why, reason)
		}
	}
	return why
}

// membersIn returns what the members of the names' combined targets do.
func membersIn(names []Name) string {
	var texts []string
	for i := range names {
		if text := names[i].Members; text != "" && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, "; ")
}

// whyOf joins the reasons of the most important reports, which come first. It names their views, unless all views have the same reason.
func (m *rowMaker) whyOf(reports []report.Report, views int) (why string) {
	var reasons []string
	viewsOf := map[string][]string{}
	for i := range reports {
		r := &reports[i]
		if r.Reason == report.Published || r.Level < reports[0].Level {
			continue
		}
		_, reason := m.describe(r)
		if r.Reason == report.Doubtful && r.View != "" { // the row has the records already
			reason = strings.TrimPrefix(reason, m.records(r.View, r.Hosts[0])+"; ")
		}
		if viewsOf[reason] == nil {
			reasons = append(reasons, reason)
		}
		viewsOf[reason] = append(viewsOf[reason], r.View)
	}
	for _, reason := range reasons {
		if in := viewsOf[reason]; reason != "" && len(in) < views && !slices.Contains(in, "") {
			reason = "view " + strings.Join(in, ", ") + ": " + reason
		}
		why = view.JoinReasons(why, reason)
	}
	return why
}

// stateForObject returns the state of a name for the object with these reports. The name itself may be published for another object.
func stateForObject(n *Name, reports []report.Report) State {
	for i := range reports {
		r := &reports[i]
		if r.Hosts[0] != n.Host || r.View != "" && r.View != n.View {
			continue
		}
		switch r.Reason {
		case report.Published:
			return Published
		case report.Dropped:
			return Dropped
		case report.Refused:
			return Refused
		case report.NotRequested, report.WithoutAddress:
			return Unasked
		}
	}
	return n.State
}

// inView returns a name as an object in a namespace has it.
func (m *rowMaker) inView(n *Name, state State, namespace string) RowView {
	v := RowView{View: n.View, Zone: n.Zone, State: state, RecordsUnknown: n.RecordsUnknown, Wildcard: n.Wildcard}
	v.IsAnswered = len(n.Records) > 0 && n.State != Unresolvable
	if state != n.State && state != Published {
		return v
	}
	v.IsOwn = state.IsWritten() || state != LeftAlone && n.Object != "" && ownership.Namespace(n.Object) == namespace &&
		m.Snapshot.StateOfID(n.Owner).MayBeOurs()
	v.Situation, v.Records, v.Owners = n.Situation, n.Records, m.ownerIDs(m.Views.ByName[n.View], n.Host)
	for i := range v.Records {
		v.Records[i].Owner, v.Records[i].Object = "", "" // they can name an object in another namespace
	}
	return v
}

// whyIn returns the reason of the first name that has a state.
func whyIn(state State, names []Name) string {
	if i := slices.IndexFunc(names, func(n Name) bool { return n.State == state }); i >= 0 {
		return strings.TrimPrefix(names[i].Why, state.Text()+": ")
	}
	return ""
}

// sinceOf returns Row.Since for the names of a row.
func (m *rowMaker) sinceOf(state State, names []Name) (since time.Time) {
	for i := range names {
		n := &names[i]
		verdict, isPending := m.Verdicts[m.HostHash(n.View, n.Host)]
		var at time.Time
		switch {
		case n.State != state:
		case state == Published && len(n.History) > 0:
			at = n.History[0].Time
		case isPending && state != Published && state != Waiting:
			at = m.ifWitnessed(verdict.Since)
		case state == Held, state == Dropped, state == Refused:
			at = m.ifWitnessed(n.Since)
		}
		if at.After(since) {
			since = at
		}
	}
	return since
}

// ifWitnessed returns the time at which something was found, or zero if it may have begun before the webhook started.
func (m *rowMaker) ifWitnessed(found time.Time) time.Time {
	const firstSynchronization = 5 * time.Second
	if found.Sub(m.firstDecided) < firstSynchronization {
		return time.Time{}
	}
	return found.Truncate(time.Second).UTC()
}

// isRecent reports whether the state of a report is normal for a while, and has begun within that time.
func (m *rowMaker) isRecent(r *report.Report) bool {
	if r.Patience == report.Brief {
		return false
	}
	host := r.Hosts[0]
	key := m.HostHash(r.View, host)
	d, _ := m.Decision(key)
	beginnings := []time.Time{r.Object.Created, time.Unix(d.Since, 0), m.Verdicts[key].Since}
	if m.hasChangedObjects(host) {
		beginnings = append(beginnings, m.completeUpTo)
	}
	return m.now.Sub(slices.MaxFunc(beginnings, time.Time.Compare)) < r.Patience.Duration()
}

// unrequestedHosts returns the hosts in the zones and in the configuration that no object has a row for.
func (m *rowMaker) unrequestedHosts() (hosts []string) {
	isUnlisted := map[string]bool{}
	for _, ofObject := range m.Noticed.Unlisted {
		for _, host := range ofObject {
			isUnlisted[host] = true
		}
	}
	for host := range m.allNames(nil) {
		if !isUnlisted[host] && len(finding.Requesters(m.Facts, host)) == 0 && m.isInZone(host) {
			hosts = append(hosts, host)
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// rowWithoutRequest returns the row of a host that no known object requests.
func (m *rowMaker) rowWithoutRequest(host string) Row {
	row, names := Row{Host: host}, m.namesOf(host)
	for i := range names {
		n := &names[i]
		if n.State == Unasked && !m.Unpublished[host] && slices.ContainsFunc(names, func(n Name) bool { return len(n.Records) > 0 }) {
			continue // only another view has the name
		}
		row.Views = append(row.Views, m.inView(n, n.State, ownership.Namespace(n.Object)))
		row.IsProblem = row.IsProblem || n.Situation != "" && n.Situation != Delayed
		owner := m.ownerOfName(m.existingRecords(m.Views.ByName[n.View], host))
		if object, isKnown := claim.ParseRef(owner.Object()); isKnown && owner.State == zones.Ours && object.Namespace != "" {
			row.Object = object
		}
	}
	row.State = MostUrgent(row.Views)
	row.Why, row.Since = whyIn(row.State, names), m.sinceOf(row.State, names)
	if m.Facts != nil && row.Object.Kind != "" && row.State != Published {
		row.IsFormer, _ = m.Facts.Watched(row.Object.Kind)
	}
	return row
}
