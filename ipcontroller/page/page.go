// Package page renders the web page of the ipcontroller: the site's addresses, their age, the result of each source, and a chart of the
// last day. It does no I/O. The page has no scripts, and loads nothing from other servers.
package page

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"net/netip"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/look"
)

//go:embed page.html
var source string

const (
	// Day is the period that the chart shows.
	Day = 24 * time.Hour
	// Refresh is how often the browser reloads the page.
	Refresh = 15 * time.Second
)

// View is the content of the page.
type View struct {
	Now       time.Time
	ConfigMap string // namespace/name
	Problem   string // why the ConfigMap is missing, invalid or unreadable; otherwise empty
	Leading   bool   // this replica is the leader
	Holder    string // identity of the leader
	Node      string // node on which the leader runs
	Epoch     int64
	Notes     []string // findings about the site's Internet connection, such as carrier-grade NAT
	Families  []Family
	Records   []Record
	URLs      []URL
	Version   string
}

// Family is the state of one address family.
type Family struct {
	Name      string // "IPv4" or "IPv6"
	Addr      string // empty if unknown
	Believed  bool   // the address is valid and may be published
	Status    string // a wanip.Status, such as "Verified"
	Why       string // why the address is not valid, or does not come from the current ConfigMap
	Confirmed time.Time
	Until     time.Time // when the address becomes stale unless it is confirmed again; zero: never
	Changed   time.Time
	Agree     int    // number of address providers that agree on the address
	Asked     int    // number of address providers that were queried
	Spans     []Span // the published addresses of the last day, oldest first
	Sources   []Source
}

// Span is an address and the time it was published.
type Span struct {
	Addr     string
	From, To time.Time
}

// Source is the latest result of a source, and its results of the last day.
type Source struct {
	Name, Operator string
	Says           string // the address that the source reports, or its error
	Mark           Mark
	RTT            time.Duration
	At             time.Time // time of the latest result; zero if unknown
	Resting        time.Time // until when the source is not queried; zero if it is queried
	// Cells are the results of the last day, oldest first. Each cell covers a period of the same length, and begins at a multiple of that
	// length. The last cell contains View.Now.
	Cells []Mark
}

// Record is the answer of a name server for a name that should have the site's addresses.
type Record struct {
	Name, Server string
	Addrs        []netip.Addr
	TTL          time.Duration
	Mark         Mark      // Good if the name resolves only to the site's addresses, otherwise Other; empty if unknown
	Why          string    // why Mark is unknown
	At           time.Time // time of the answer; zero if there is none yet
}

// URL is the state of a URL that is called when an address changes.
type URL struct {
	Secret string // name of the Secret with the URL
	State  string // such as "accepted"
	Detail string
	Mark   Mark // Good if the service has the addresses, Bad after a failure; otherwise empty
}

// Worst returns Other if any record is marked Other, otherwise "" if any record's mark is unknown, otherwise Good.
func Worst(records []Record) Mark {
	worst := Good
	for _, r := range records {
		switch r.Mark {
		case Other:
			return Other
		case "":
			worst = ""
		}
	}
	return worst
}

// Mark is the result of a source, or of a comparison with the published address.
type Mark string

// The marks. An empty Mark means unknown.
const (
	Good  Mark = "good"  // reports the published address
	Other Mark = "other" // reports another address
	Bad   Mark = "bad"   // reports no address
)

// Render writes the page.
func Render(w io.Writer, v View) error {
	t, err := look.Page(source, v.Now, template.FuncMap{
		"lasted":  func(s Span) string { return look.Ago(s.To.Sub(s.From)) },
		"until":   func(s Span) string { return until(v.Now, s.From, s.To) },
		"share":   func(f Family) float64 { return f.left(v.Now) },
		"draw":    func(f Family) picture { return draw(f, v.Now) },
		"latest":  latest,
		"groups":  groups,
		"ms":      milliseconds,
		"mood":    Mood,
		"meaning": Family.meaning,
		"word":    Source.word,
		"synced":  Record.word,
		"says":    Record.says,
		"refresh": func() int { return int(Refresh.Seconds()) },
	})
	if err != nil {
		return err
	}
	return t.Execute(w, v)
}

// Mood returns the color of a family: Good if its address is confirmed, Other if the last confirmed address is used, Bad if there is no
// valid address.
func Mood(f Family) Mark {
	switch {
	case !f.Believed:
		return Bad
	case f.Status == "Verified" || f.Status == "Static":
		return Good
	}
	return Other
}

// Mood returns the color of the whole page, which is the worst color of its families.
func (v View) Mood() Mark {
	worst := Good
	for _, f := range v.Families {
		switch Mood(f) {
		case Bad:
			return Bad
		case Other:
			worst = Other
		}
	}
	if len(v.Families) == 0 {
		return Bad
	}
	return worst
}

// meaning describes the effect of a status.
func (f Family) meaning() string {
	switch {
	case !f.Believed:
		return "Existing records are kept unchanged, and no new ones are created."
	case f.Status == "Verified":
		return "Enough independent providers see this address."
	case f.Status == "Static":
		return "The address is set in the configuration and is not detected."
	case f.Status == "Ambiguous":
		return "Two addresses have votes. The previous one is kept."
	case f.Status == "Holding":
		return "No quorum: the last confirmed address is used."
	}
	return ""
}

// left returns how much of the address's validity period remains, in percent.
func (f Family) left(now time.Time) float64 {
	if f.Until.IsZero() || !f.Until.After(f.Confirmed) {
		return 0
	}
	return percent(float64(f.Until.Sub(now)) / float64(f.Until.Sub(f.Confirmed)))
}

// word describes the state of a source, so that it does not depend on colors alone.
func (s Source) word() string {
	switch {
	case !s.Resting.IsZero():
		return "paused"
	case s.Mark == Good:
		return "agrees"
	case s.Mark == Other:
		return "differs"
	case s.Mark == Bad:
		return "no address"
	}
	return "not queried"
}

// word describes the state of a record, so that it does not depend on colors alone.
func (r Record) word() string {
	switch r.Mark {
	case Good:
		return "in sync"
	case Other:
		return "not in sync"
	case "":
		return "not known"
	}
	return ""
}

// says returns the addresses in DNS, or why they are unknown.
func (r Record) says() string {
	switch {
	case r.At.IsZero():
		return "not asked yet"
	case r.Why != "":
		return r.Why
	case len(r.Addrs) == 0:
		return "no address"
	}
	return strings.Trim(fmt.Sprint(r.Addrs), "[]")
}

// groups splits an IPv6 address where a line can be wrapped.
func groups(addr string) []string { return strings.SplitAfter(addr, ":") }

func milliseconds(d time.Duration) string {
	if d < time.Millisecond {
		return "< 1 ms"
	}
	return fmt.Sprintf("%d ms", d.Round(time.Millisecond).Milliseconds())
}

// until formats the end of a period, without the date if the period begins on the same day.
func until(now, from, to time.Time) string {
	if look.SameDay(from, to) {
		return look.Minute(to, to) // Minute omits the date if its arguments are on the same day
	}
	return look.Minute(now, to)
}
