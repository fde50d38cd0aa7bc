package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// webhook is a State whose rows can be changed.
type webhook struct {
	State
	rows []status.Row
}

func healthy() *webhook {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	then := now.Add(-2 * time.Second)
	w := &webhook{State: State{
		Now: now, HasRequests: true, LastListing: then, Health: view.Health{Calls: []view.Call{{Name: "adjust", At: then, Status: 200}}},
		Knowledge: &view.Knowledge{Reasons: view.Reasons{Decisions: map[uint64]view.Decision{}}},
	}}
	w.Rows = func(yield func(status.Row) bool) { slices.Values(w.rows)(yield) }
	w.addName("www.org", status.Published, report.Published, "")
	return w
}

func (w *webhook) addName(host string, state status.State, reason report.Reason, why string) {
	w.rows = append(w.rows, status.Row{
		Host: host, Object: claim.Ref{Kind: "ingress", Namespace: "shop", Name: host[:1]}, State: state, Reason: reason, Why: why,
		IsProblem: state == status.Failed || state == status.Held || state == status.LeftAlone,
		Views:     []status.RowView{{View: "public", Zone: "org", State: state}},
	})
}

func (w *webhook) addFailure(call string, ago time.Duration) {
	w.Health.Calls = append(w.Health.Calls, view.Call{Name: call, At: w.Now.Add(-ago), Status: 503})
}

func (w *webhook) addProblem(p problem.Problem) { w.Health.Problems = append(w.Health.Problems, p) }

// problems returns the lines that are failures or warnings.
func (w *webhook) problems() (lines []string) {
	found, _ := w.judgeState()
	for _, c := range found.Checks {
		if c.Status != Passed {
			lines = append(lines, fmt.Sprintf("%s %s%s: %s", c.Status, c.Check, strings.ReplaceAll(fmt.Sprint(c.Alerts), "Spokedns", ""), c.Text()))
		}
	}
	return lines
}

func TestEachCauseHasOneLine(t *testing.T) {
	denied := problem.Problem{Kind: problem.AccessDenied, View: "public", Zone: "org", Operation: problem.List, Message: "401"}
	for name, tt := range map[string]struct {
		change func(*webhook)
		want   []string // the beginnings of all problems
	}{
		"healthy": {func(*webhook) {}, nil},
		"external-dns does not start": {
			func(w *webhook) {
				w.Health.Calls, w.LastListing, w.Decisions = nil, time.Time{}, nil
				w.addName("a.org", status.Waiting, report.Pending, "not synchronized")
			},
			[]string{"fail sync[NotSynced]: external-dns has not synchronized"},
		},
		"it does not start without a CRD": {
			func(w *webhook) {
				w.Health.Calls = nil
				w.addProblem(problem.Problem{Kind: problem.ObjectsUnreadable, Message: "no CRD"})
			},
			[]string{"fail objects[ViewStopped NotSynced]: no CRD"},
		},
		"it has a long interval": {func(w *webhook) { w.Now = w.Now.Add(4 * time.Minute) }, nil},
		"it has stopped": {
			func(w *webhook) { w.addProblem(problem.Problem{Kind: problem.ExternalDNSSilent, Message: "silent"}) },
			[]string{"fail sync[NotSynced]: silent"},
		},
		"no leader": {func(w *webhook) { w.Health.Standby = "b leads" }, []string{"fail leader[NotSynced]"}},
		"dry run": {
			func(w *webhook) {
				w.DryRun = true
				w.addName("a.org", status.Waiting, report.Pending, "")
			},
			[]string{"warn config[]: this is a dry run"},
		},
		"invalid file": {
			func(w *webhook) { w.addProblem(problem.Problem{Kind: problem.ConfigurationRefused, Message: "ttl"}) },
			[]string{"fail config[ConfigurationRefused]: ttl"},
		},
		"old token": {
			func(w *webhook) {
				w.addFailure("records", 0)
				w.addProblem(denied)
				w.addName("a.org", status.Waiting, report.Pending, "the zone cannot be read")
			},
			[]string{"fail zone[Denied Errors SoftErrors NotSynced]: 401. That concerns 1 name, a.org"},
		},
		"a failure without a known cause": {func(w *webhook) { w.addFailure("apply", 0) }, []string{"fail sync[SoftErrors]"}},
		"errors that have ended": {
			func(w *webhook) {
				w.addFailure("records", time.Minute)
				w.addFailure("apply", time.Minute)
			}, nil,
		},
		"a view accepts no change": {
			func(w *webhook) {
				w.addProblem(problem.Problem{Kind: problem.ChangesFail, View: "public", Operation: problem.Apply, Message: "SERVFAIL"})
				w.addName("a.org", status.Failed, report.Failed, "SERVFAIL")
			},
			[]string{"fail zone[ViewStopped Errors]: SERVFAIL"},
		},
		"one name fails": {
			func(w *webhook) {
				w.addFailure("apply", time.Minute)
				w.addProblem(problem.Problem{Kind: problem.RequestsFail, View: "public", Operation: problem.Apply, Message: "some"})
				w.addName("a.org", status.Failed, report.Failed, "too long")
			},
			[]string{"fail names[Errors SoftErrors]: a.org of ingress/shop/a: failed: too long"},
		},
		"blocked deletions": {
			func(w *webhook) {
				w.addProblem(problem.Problem{Kind: problem.DeletionsRefused, View: "public", Message: "35 of 40"})
				w.addName("a.org", status.Failed, "", "blocked")
			},
			[]string{"fail names[DeletionsRefused]: 35 of 40"},
		},
		"external-dns omits an object": {
			func(w *webhook) {
				w.addName("a.org", status.Leaving, "", "no object")
				w.addName("b.org", status.Leaving, report.Held, "a filter")
				w.rows[1].IsFormer = true
			},
			[]string{"warn names[]: b.org of ingress/shop/b: pending deletion"},
		},
		"names are held for two causes": {
			func(w *webhook) {
				w.addProblem(problem.Problem{Kind: problem.SiteAddressUnknown, Message: "unknown: stale", Cause: "stale"})
				w.addProblem(problem.Problem{Kind: problem.NamesHeld, View: "public", Message: "3 are held"})
				w.addName("b.org", status.Held, report.Held, "ingress/shop/b is paused")
				w.addName("a.org", status.Held, report.Held, "ingress/shop/a is paused")
				w.addName("c.org", status.Held, report.Held, "A: stale")
			},
			[]string{
				"fail target[SiteAddressUnknown NamesWait]: unknown: stale. That concerns 1 name, c.org",
				"warn names[NamesWait]: 2 names, such as a.org: held: ingress/shop/a is paused",
			},
		},
		"an outage hides no other cause": {
			func(w *webhook) {
				w.addProblem(denied)
				w.addName("a.org", status.LeftAlone, report.Pending, "it has no owner")
			},
			[]string{"fail zone[Denied Errors]: 401. Fix", "warn names[]: a.org of ingress/shop/a: not owned"},
		},
		"all names have another owner": {
			func(w *webhook) {
				const why = "ownership record %s names owner b. Compare both"
				w.addName("a.org", status.LeftAlone, report.LeftAlone, fmt.Sprintf(why, "a-a.org"))
				w.addName("*.org", status.LeftAlone, report.LeftAlone, fmt.Sprintf("view x: "+why+"; view y: "+why, "cname-any.org", "a-any.org"))
			},
			[]string{"warn names[]: 2 names"},
		},
		"a name is pending": {
			func(w *webhook) { w.addName("a.org", status.Waiting, report.Pending, "unmanaged type") },
			[]string{"warn names[]: a.org of ingress/shop/a: pending"},
		},
		"a name without an object, and so without an Event, has the same cause as another one": {
			func(w *webhook) {
				w.addName("a.org", status.LeftAlone, report.LeftAlone, "no ownership record")
				w.addName("b.org", status.LeftAlone, "", "no ownership record")
				w.rows[len(w.rows)-1].Object = claim.Ref{}
			},
			[]string{"warn names[]: 2 names, such as "},
		},
		"names are missing": {
			func(w *webhook) {
				for _, host := range []string{"a.org", "b.org", "c.org"} {
					w.addName(host, status.Unasked, report.WithoutAddress, host+" has no address")
				}
			},
			[]string{"warn names[]: 3 names, such as a.org of ingress/shop/a: not requested by external-dns: a.org has no address"},
		},
	} {
		w := healthy()
		tt.change(w)
		if got := w.problems(); !slices.EqualFunc(got, tt.want, strings.HasPrefix) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestEachKindHasALineWithItsAlert(t *testing.T) {
	for _, kind := range problem.Kinds() {
		w, d := healthy(), kind.Definition()
		w.addProblem(problem.Problem{Kind: kind, Message: "the message"})
		word := map[bool]Status{true: Warning, false: Failed}[d.Severity == problem.Warning]
		want := fmt.Sprintf("%s %s[%s]: the message", word, d.Check, strings.TrimPrefix(d.Alert, "Spokedns"))
		if got := w.problems(); !slices.EqualFunc(got, []string{want}, strings.HasPrefix) {
			t.Errorf("%s: got %q, want %q", kind, got, want)
		}
	}
}

func TestMissingNamesNeverPass(t *testing.T) {
	w := healthy()
	w.addName("a.org", status.Unasked, report.WithoutAddress, "no address")
	found, _ := w.judgeState()
	if !slices.ContainsFunc(found.Checks, func(c Result) bool { return c.Status == Passed && c.Message == "1 published" }) {
		t.Errorf("got %+v, want only the published name among those that pass", found.Checks)
	}
}

func TestAReportSettlesWithTheFirstListing(t *testing.T) {
	w := healthy()
	isSettling := func() bool {
		found, _ := w.judgeState()
		return found.Settling
	}
	if isSettling() {
		t.Error("a webhook that has listed its zones is settling")
	}
	w.LastListing = time.Time{}
	if !isSettling() {
		t.Error("a webhook that has started between two calls of a synchronization is not settling")
	}
	w.addFailure("records", 0)
	if isSettling() {
		t.Error("a webhook whose first listing has failed is settling")
	}
}
