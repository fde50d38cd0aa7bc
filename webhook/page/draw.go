package page

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/look"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

//go:embed all.html
var allHTML string

//go:embed one.html
var oneHTML string

//go:embed zones.html
var zonesHTML string

// All is the page of all names.
type All struct {
	Now     time.Time
	Version string
	Health  view.Health
	Zones   []string
	Owners  []view.Owner
	Query   status.Query
	Ignored []string // why parameters of the URL are not in Query
	status.RowPage
}

// NewAll returns the page that the parameters of a URL select.
func NewAll(s Source, parameters url.Values, now time.Time) All {
	q, err := parseQuery(parameters, rowStates())
	q.Anywhere = true
	all := All{Now: now, Health: s.Health(), Zones: s.Zones(), Owners: s.Owners(q), Query: q, RowPage: status.PageOf(s.Rows(), q)}
	if err != nil {
		all.Ignored = strings.Split(err.Error(), "\n")
	}
	return all
}

// Render writes the page.
func (a All) Render(w io.Writer) error { return render(w, allHTML, a.Now, a) }

// One is the page of a host name.
type One struct {
	Now     time.Time
	Version string
	Explanation
	Cluster   string // see view.Health
	Problem   string // why the name cannot be explained; empty if it can
	IsOutside bool   // the Problem is no fault of the webhook, and another installation may have the name

	From status.Query // that of the list from which the user has come
}

// Render writes the page.
func (o One) Render(w io.Writer) error { return render(w, oneHTML, o.Now, o) }

func renderZones(w io.Writer, s Source) error {
	all := All{Now: time.Now(), Health: s.Health()}
	return render(w, zonesHTML, all.Now, struct {
		Mood, Cluster string
		zones.Table
	}{all.Mood(), all.Health.Cluster, s.ZoneTable()})
}

// breakAtColons returns values of records that browsers only break between the groups of an IPv6 address.
func breakAtColons(values string) template.HTML {
	return template.HTML(strings.ReplaceAll(template.HTMLEscapeString(values), ":", ":<wbr>")) // escaped here
}

// breakAtDots returns a host name that browsers break only after its dots, unless a label is too long for a phone.
func breakAtDots(host string) template.HTML {
	const fitsOnPhone = 24
	labels := strings.SplitAfter(template.HTMLEscapeString(host), ".")
	for i, label := range labels {
		if strings.Contains(label, "-") && len(label) <= fitsOnPhone { // browsers would also break after a hyphen
			labels[i] = `<span class="whole">` + label + "</span>"
		}
	}
	return template.HTML(strings.Join(labels, "<wbr>")) // escaped above
}

func render(w io.Writer, source string, now time.Time, page any) error {
	t, err := look.Page(source, now, template.FuncMap{
		"mark": mark, "rowMark": rowMark, "states": rowStates, "situations": status.Situations, "kubectl": Kubectl, "part": part,
		"brief": Brief, "doing": describeCall, "word": status.State.Text, "host": breakAtDots, "settings": settings, "ownerMark": ownerMark,
		"path": url.PathEscape, "hasSeveralOwners": hasSeveralOwners, "ownerLines": ownerLines, "unicode": idn.Unicode, "link": withQuery,
		"showsSituation": showsSituation, "isFailing": All.isFailing, "hasOwnReason": All.hasOwnReason, "noteMark": All.noteMark,
		"warnings": Explanation.warnings, "hints": Explanation.hints, "why": Explanation.why, "caveats": Explanation.caveats,
		"values": breakAtColons, "lines": strings.Lines, "isStillAnswered": isStillAnswered,
	})
	if err != nil {
		return err
	}
	return t.Execute(w, page)
}

// The colors of a state and of a page. States that need no attention have none.
const (
	good    = "good"
	warning = "other" // may need attention
	bad     = "bad"
)

// mark returns the color of a state.
func mark(s status.State) string {
	switch s {
	case status.Failed, status.Refused, status.Unresolvable:
		return bad
	case status.Held, status.LeftAlone, status.Waiting, status.Leaving, status.WithProblem:
		return warning
	case status.Published:
		return good
	}
	return ""
}

// isStillAnswered reports whether clients get the former records of a name whose state sounds like an outage.
func isStillAnswered(v status.RowView) bool {
	return len(v.Records) > 0 && slices.Contains([]status.State{status.Failed, status.Refused, status.Held, status.Leaving}, v.State)
}

// rowMark returns the color of a row.
func rowMark(r status.Row) string {
	if r.IsProblem && mark(r.State) != bad {
		return warning
	}
	return mark(r.State)
}

// ownerMark returns the color of an owner's state.
func ownerMark(s view.OwnerState) string {
	switch s {
	case view.OwnerRunning:
		return good
	case view.OwnerLate:
		return warning
	case view.OwnerSilent:
		return bad
	}
	return ""
}

// ShowsOwners reports whether there is more to say about owners than that all names are this cluster's.
func (a All) ShowsOwners() bool {
	isOtherOrHasHeartbeat := func(o view.Owner) bool { return !o.Own || o.State != view.OwnerUnknown }
	return a.Query.Owner != "" || slices.ContainsFunc(a.Owners, isOtherOrHasHeartbeat)
}

// Silent reports whether external-dns has sent no request yet, or pauses for too long.
func (a All) Silent() bool {
	return len(a.Health.Calls) == 0 || a.has(func(p problem.Problem) bool { return p.Kind == problem.ExternalDNSSilent })
}

// Mood returns the color of the page.
func (a All) Mood() string {
	switch {
	case a.Silent(), slices.ContainsFunc(a.Health.Backends, a.isFailing), problem.IsStopped(a.Health.Problems), len(a.Health.Stopped) > 0:
		return bad
	case len(a.Health.Notes) > 0 || a.Problems > 0:
		return warning
	}
	return good
}

// Columns returns the views that the table shows.
func (a All) Columns() (views []string) {
	for _, b := range a.Health.Backends {
		if a.Query.View == "" || a.Query.View == b.View {
			views = append(views, b.View)
		}
	}
	return views
}

// First returns the number of the first row on the page.
func (a All) First() int { return a.Before + 1 }

// Last returns the number of the last row on the page.
func (a All) Last() int { return a.Before + len(a.Rows) }

// Link returns the URL of the first page with the current filters, but with the filter key set to value. An empty value removes the filter.
func (a All) Link(key, value string) string {
	filters := filtersOf(a.Query)
	filters.Del("after")
	filters.Del(key)
	if value != "" {
		filters.Set(key, value)
	}
	return "?" + filters.Encode() + "#names" // on a phone, the list is below the first screen
}

// JSON returns the URL of the matching rows of all pages.
func (a All) JSON() string {
	a.Query.After, a.Query.Limit = "", 0
	link := withQuery("rows", a.Query)
	if a.Query.Text != "" {
		link += "&anywhere=true"
	}
	return link
}

// Mood returns the color of the worst view or object.
func (o One) Mood() string {
	var marks []string
	for i := range o.Views {
		marks = append(marks, mark(o.Views[i].State))
	}
	switch {
	case o.Problem != "" && !o.IsOutside || slices.Contains(marks, bad):
		return bad
	case o.IsOutside || len(o.Problems)+len(o.caveats()) > 0 || slices.Contains(marks, warning):
		return warning
	}
	return good
}

// Brief lists the first four values of a name's records in one line: "A 10.0.0.1, 10.0.0.2, AAAA fd00::1".
func Brief(records []status.Record) string {
	const maxValues = 4
	var listed []string
	omitted := 0
	for _, r := range records {
		for i, value := range r.Values {
			switch {
			case len(listed) == maxValues:
				omitted++
			case i == 0:
				listed = append(listed, r.Type+" "+value)
			default:
				listed = append(listed, value)
			}
		}
	}
	if omitted > 0 {
		listed = append(listed, fmt.Sprintf("and %d more", omitted))
	}
	return strings.Join(listed, ", ")
}

// describeCall describes a call of external-dns.
func describeCall(call string) string {
	switch call {
	case extdns.CallNegotiate:
		return "requested the list of zones, as it does at startup"
	case extdns.CallRecords:
		return "read the existing records"
	case extdns.CallAdjust:
		return "sent its desired records"
	case extdns.CallApply:
		return "requested changes"
	}
	return "sent an unknown request"
}
