package simulation

import (
	"encoding/json"
	"fmt"
	"html"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/dryrun/answer"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
	"github.com/spokedns/spokedns/webhook/server/dnsnames"
	"github.com/spokedns/spokedns/webhook/server/dnsnames/v1alpha1"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// silenceAlert also fires for other problems than its own, because it is about the time since the last listing.
const silenceAlert = "SpokednsNotSynced"

func TestAllReportsAgreeAboutEachKindOfProblem(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	t.Setenv("POD_NAME", "webhook")
	scenarios, alerts := problemScenarios(t), readAlerts(t)
	for _, kind := range problem.Kinds() {
		t.Run(string(kind), func(t *testing.T) {
			c, found := scenarios[kind]
			if !found {
				t.Fatal("problemScenarios does not cause this kind")
			}
			synctest.Test(t, func(t *testing.T) { c.play(t, kind.Definition(), alerts) })
		})
	}
}

func (c scenario) play(t *testing.T, kind problem.Definition, alerts map[string]alertRule) {
	t.Cleanup(func() { time.Sleep(time.Hour) }) // the page refreshes its listing for a while after the last request
	h := c.history()
	a := &audience{stage: newStage(t, h, "first", newNetwork(h.Installation)), alerts: alerts}
	if c.prepare != nil {
		c.prepare(a.stage)
	}
	a.await("before", a.isQuiet)
	a.checkQuiet()

	c.cause(a.stage)
	a.await("during", func() bool {
		return slices.Contains(a.kinds(), kind.Kind) && (kind.Alert == "" || slices.Contains(a.firing(), kind.Alert))
	})
	a.checkProblem(kind)
	if row := a.checkName(c.state); row.IsProblem && kind.Names != nil && !slices.Contains(kind.Names, string(row.Reason)) {
		a.errorf("the name has the reason %s, and the table only has %q", row.Reason, kind.Names)
	} else if !row.IsProblem && kind.Names != nil && (kind.IsSummary || c.state != status.Published) {
		a.errorf("the table says that names get one of %q, but the row has no problem: %+v", kind.Names, row)
	}

	c.repair(a.stage)
	a.await("after", a.isQuiet)
	a.checkQuiet()
	if hasEnded := slices.ContainsFunc(a.eventsOf("Pod"), hasReason("ProblemEnded")); kind.Kind.StopsChanges() && !hasEnded {
		a.errorf("the pod has no Event about the end of the problem")
	}
}

// audience reads what a webhook reports, as users and Prometheus do.
type audience struct {
	*stage
	alerts     map[string]alertRule
	phase      string
	told       []core.Event // all Events so far
	phaseStart int          // the index in told
}

func (a *audience) errorf(format string, args ...any) {
	a.t.Helper()
	a.t.Errorf(a.phase+": "+format, args...)
}

// await waits until a phase has begun, and then until all its Events are due.
func (a *audience) await(phase string, hasBegun func() bool) {
	a.t.Helper()
	const interval, limit = 10 * time.Second, 20 * time.Minute
	a.phase, a.phaseStart = phase, len(a.told)
	deadline := time.Now().Add(limit)
	for a.wait(interval); !hasBegun(); a.wait(interval) {
		if time.Now().After(deadline) {
			a.errorf("the phase does not begin. Alerts: %q. Problems: %+v", a.firing(), a.webhook.Problems())
			break
		}
	}
	a.wait(report.Long.Duration() + 2*interval)
	a.told = append(a.told, a.takeEvents()...)
}

func (a *audience) isQuiet() bool { return len(a.kinds())+len(a.firing()) == 0 }

// kinds returns the problems in the metrics.
func (a *audience) kinds() (kinds []problem.Kind) {
	for _, series := range seriesOf(must(a.webhook.Gather()), "spokedns_problems") {
		kinds = append(kinds, problem.Kind(labelOf(series, "problem")))
	}
	return kinds
}

// firing returns the alerts whose conditions are met.
func (a *audience) firing() (names []string) {
	families := must(a.webhook.Gather())
	for name, rule := range a.alerts {
		if rule.firesFor(families) {
			names = append(names, name)
		}
	}
	return names
}

func (a *audience) get(path string) []byte {
	response := httptest.NewRecorder()
	page.Handler(a.webhook.PageSource, "test").ServeHTTP(response, httptest.NewRequestWithContext(a.t.Context(), http.MethodGet, path, nil))
	return response.Body.Bytes()
}

func (a *audience) names() (names page.Names) {
	mustSucceed(json.Unmarshal(a.get("/names"), &names))
	return names
}

// eventsOf returns the Events of this phase on objects of a kind.
func (a *audience) eventsOf(kind string) []core.Event {
	return slices.DeleteFunc(slices.Clone(a.told[a.phaseStart:]), func(e core.Event) bool { return e.InvolvedObject.Kind != kind })
}

func hasReason(reason string) func(core.Event) bool {
	return func(e core.Event) bool { return e.Reason == reason }
}

var nonLetters = regexp.MustCompile(`[^a-z]+`)

// says reports whether a text has the words of a message. Times, counts and punctuation may differ.
func says(text, message string) bool {
	letters := func(s string) string { return nonLetters.ReplaceAllString(strings.ToLower(s), "") }
	return strings.Contains(letters(text), letters(message))
}

func (a *audience) checkQuiet() {
	a.t.Helper()
	if !a.isQuiet() {
		a.errorf("the metrics have the problems %q and the alerts %q", a.kinds(), a.firing())
	}
	if h := a.names().Health; len(h.Problems)+len(h.Notes)+len(h.Stopped) > 0 {
		a.errorf("the page has problems: %+v", h)
	}
	for _, line := range warningsIn(a.webhook.Diagnose(a.t.Context())) {
		a.errorf("doctor reports %+v", line)
	}
	if isFirst := a.phaseStart == 0; isFirst {
		for _, e := range a.told {
			if e.Type == core.EventTypeWarning {
				a.errorf("%s has the Warning %s: %s", e.InvolvedObject.Kind, e.Reason, e.Message)
			}
		}
	}
	if row := a.checkName(status.Published); row.IsProblem {
		a.errorf("the row has a problem: %+v", row)
	}
}

func (a *audience) checkProblem(kind problem.Definition) {
	a.t.Helper()
	problems := a.names().Health.Problems
	i := slices.IndexFunc(problems, func(p problem.Problem) bool { return p.Kind == kind.Kind })
	if i < 0 || !slices.Contains(a.kinds(), kind.Kind) {
		a.t.Fatalf("%s: the problem is missing. The metrics have %q, and the page has %+v", a.phase, a.kinds(), problems)
	}
	message := problems[i].Message
	a.checkAlerts(problems)

	text := html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(a.get("/")), ""))
	if kind.Kind.IsNote() && !says(text, message) {
		a.errorf("the page lacks %q", message)
	}
	isTold := slices.ContainsFunc(a.eventsOf("Pod"), func(e core.Event) bool {
		return e.Reason == string(kind.Kind) && e.Type == core.EventTypeWarning && says(e.Message, message)
	})
	if isTold != (kind.Patience != problem.NoEvents) {
		a.errorf("the patience is %v, and the pod has these Events for %q:%s", kind.Patience, message, describeEvents(a.eventsOf("Pod")))
	}
	a.checkDoctor(kind, message)
}

// checkDoctor checks that the problem has one line, with its alert. That of its names or of its cause can take its place.
func (a *audience) checkDoctor(kind problem.Definition, message string) {
	a.t.Helper()
	lines := warningsIn(a.webhook.Diagnose(a.t.Context()))
	reportsIt := func(line diagnosis.Result) bool {
		isInItsPlace := kind.IsSummary && slices.Contains(line.Hosts, www) || kind.Kind == problem.ZoneWaits && line.Problem.StopsChanges()
		return (says(line.Message, message) || isInItsPlace) && (kind.Alert == "" || slices.Contains(line.Alerts, kind.Alert))
	}
	if !slices.ContainsFunc(lines, reportsIt) {
		a.errorf("doctor lacks %q: %+v", message, lines)
	}
	if ofName := slices.DeleteFunc(lines, func(line diagnosis.Result) bool { return !slices.Contains(line.Hosts, www) }); len(ofName) > 1 {
		a.errorf("doctor has several lines for %s: %+v", www, ofName)
	}
}

// checkAlerts checks that the alerts of all problems fire, and no others.
func (a *audience) checkAlerts(problems []problem.Problem) {
	a.t.Helper()
	firing, wanted := a.firing(), []string{silenceAlert}
	for _, p := range problems {
		alert := p.Kind.Definition().Alert
		if alert != "" && alert != silenceAlert && !slices.Contains(firing, alert) {
			a.errorf("%s does not fire for %+v", alert, p)
		}
		if wanted = append(wanted, alert); p.Operation != "" {
			wanted = append(wanted, problem.RequestAlert)
		}
	}
	for _, alert := range firing {
		if !slices.Contains(wanted, alert) {
			a.errorf("%s fires for none of the problems %+v", alert, problems)
		}
	}
}

// checkName checks that explain, the page, the row of list, the DNSName and the Events give www the same state, and that DNS agrees.
func (a *audience) checkName(want status.State) status.Row {
	a.t.Helper()
	var explanation page.Explanation
	mustSucceed(json.Unmarshal(a.get("/names/"+www), &explanation))
	rows := a.webhook.Judge().RowsOf(www)
	if len(rows) != 1 || len(rows[0].Views) != len(explanation.Views) {
		a.t.Fatalf("%s: explain has %+v, and list has %+v", a.phase, explanation, rows)
	}
	row := rows[0]
	if row.State != want {
		a.errorf("want the state %s, and list has %+v", want, row)
	}
	for _, explained := range explanation.Views {
		if in := row.In(explained.View); in == nil || in.State != explained.State {
			a.errorf("explain has the state %s in view %s, and list has %+v", explained.State, explained.View, row)
		}
		isSame := func(n status.Name) bool {
			return n.Host == www && n.View == explained.View && n.State == explained.State
		}
		if listed := a.names().Names; !slices.ContainsFunc(listed, isSame) {
			a.errorf("explain has the state %s in view %s, and the page has %+v", explained.State, explained.View, listed)
		}
	}

	a.checkDNSName(row)
	a.checkAnswers(row)

	events := slices.DeleteFunc(slices.Clone(a.told), func(e core.Event) bool { return e.InvolvedObject.Name != row.Object.Name })
	if len(events) == 0 {
		a.t.Fatalf("%s: %s has no Event", a.phase, row.Object)
	}
	// Each view has its own Event.
	last := events[max(0, len(events)-max(1, len(row.Views))):]
	agrees := func(e core.Event) bool {
		return e.Reason == string(row.Reason) && (e.Type == core.EventTypeWarning) == row.IsProblem
	}
	if !slices.ContainsFunc(last, agrees) {
		a.errorf("list has %+v, and the Events are:%s", row, describeEvents(events))
	}
	return row
}

// checkDNSName compares a row with what its team can read.
func (a *audience) checkDNSName(row status.Row) {
	a.t.Helper()
	stored := must(dnsnames.Read(a.t.Context(), must(listwatch.New(a.api.config())), row.Object.Namespace))
	i := slices.IndexFunc(stored, func(o *v1alpha1.DNSName) bool {
		return o.Spec.Host == row.Host && dnsnames.RowOf(o).Object == row.Object
	})
	if i < 0 {
		a.t.Fatalf("%s: %s has no DNSName", a.phase, row.Object)
	}
	got := dnsnames.RowOf(stored[i])
	isSame := func(x, y status.RowView) bool {
		return x.View == y.View && x.State == y.State && (x.State == status.Published || x.Why != "")
	}
	isReady := meta.IsStatusConditionTrue(stored[i].Status.Conditions, v1alpha1.Ready)
	if got.State != row.State || got.IsProblem != row.IsProblem || !slices.EqualFunc(got.Views, row.Views, isSame) ||
		!says(got.Why, row.Why) || isReady != (row.State == status.Published) {
		a.errorf("list has %+v, and the DNSName %+v", row, stored[i].Status)
	}
}

// checkAnswers compares a row with the response to a DNS query for its host in each view.
func (a *audience) checkAnswers(row status.Row) {
	a.t.Helper()
	for _, v := range a.configuration().Views {
		in := row.In(v.Name)
		if in == nil || in.RecordsUnknown || !in.IsAnswered && in.State == status.Refused {
			continue
		}
		zones, server := a.network.serverOf(v), new(answer.Server)
		server.Replace(zonesOn(zones.number), zones.records())
		var response lastResponse
		server.ServeDNS(&response, new(dns.Msg).SetQuestion(dns.Fqdn(row.Host), dns.TypeA))
		text := fmt.Sprint(response.Answer)
		lacksValue := func(r status.Record) bool {
			return r.Type != "AAAA" && slices.ContainsFunc(r.Values, func(value string) bool { return !strings.Contains(text, value) })
		}
		if in.IsAnswered != (len(response.Answer) > 0) || slices.ContainsFunc(in.Records, lacksValue) {
			a.errorf("list has %+v, and DNS answers %s", in, text)
		}
	}
}

// lastResponse receives a DNS response without a socket, which would stop the test's clock.
type lastResponse struct {
	dns.ResponseWriter
	*dns.Msg
}

func (r *lastResponse) WriteMsg(m *dns.Msg) error { r.Msg = m; return nil }
func (*lastResponse) RemoteAddr() net.Addr        { return &net.TCPAddr{} }
func (*lastResponse) LocalAddr() net.Addr         { return &net.TCPAddr{} }

func describeEvents(events []core.Event) (text string) {
	for _, e := range events {
		text += fmt.Sprintf("\n\t%s %s: %s", e.Type, e.Reason, e.Message)
	}
	return text
}
