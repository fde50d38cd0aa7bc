package diagnosis

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

func healthy() *State {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	then := now.Add(-2 * time.Second)
	return &State{
		Now: now, LastRequest: now, LastListing: then, Counts: map[status.State]int{status.Published: 3},
		Health: view.Health{Calls: []view.Call{{Name: "adjust", At: then, Status: 200}}},
		Zones:  []view.ZoneHealth{{View: "public", Zone: "example.org"}},
	}
}

func (s *State) addName(host string, state status.State, why string) {
	s.Counts[state]++
	s.Examples = append(s.Examples, status.Name{Host: host, State: state, Why: why})
}

func (s *State) addFailure(call string, ago time.Duration) {
	s.Health.Calls = append(s.Health.Calls, view.Call{Name: call, At: s.Now.Add(-ago), Status: 503})
}

func (s *State) addProblem(p problem.Problem) { s.Health.Problems = append(s.Health.Problems, p) }

// problems returns the lines that are failures or warnings.
func problems(s *State) (lines []string) {
	for _, c := range Judge(s).Checks {
		if c.Status != Passed {
			lines = append(lines, fmt.Sprintf("%s %s: %s", c.Status, c.Check, c.Message))
		}
	}
	return lines
}

func TestJudge(t *testing.T) {
	denied := problem.Problem{Kind: problem.AccessDenied, View: "public", Zone: "example.org", Operation: problem.List, Message: "zone: 401"}
	for name, tt := range map[string]struct {
		change func(*State)
		want   []string // the beginnings of all problems
	}{
		"healthy": {func(*State) {}, nil},
		"external-dns does not start": {
			func(s *State) { s.Health.Calls, s.LastListing, s.LastRequest = nil, time.Time{}, time.Time{} },
			[]string{"fail sync: external-dns has not synchronized", "fail alert: SpokednsNotSynced"},
		},
		"it is late":     {func(s *State) { s.LastRequest = s.Now.Add(-2 * time.Minute) }, []string{"warn sync"}},
		"it has stopped": {func(s *State) { s.LastRequest = s.Now.Add(-time.Hour) }, []string{"fail sync"}},
		"no leader":      {func(s *State) { s.Health.Standby = "b leads" }, []string{"fail leader"}},
		"dry run": {
			func(s *State) {
				s.DryRun = true
				s.addName("a", status.Waiting, "")
			},
			[]string{"warn config: this is a dry run"},
		},
		"invalid file": {
			func(s *State) { s.addProblem(problem.Problem{Kind: problem.ConfigurationRefused, Message: "ttl"}) },
			[]string{"fail config", "warn alert: SpokednsConfigurationRefused"},
		},
		"old token": {
			func(s *State) {
				s.addFailure("records", 0)
				s.Zones[0].Error = "401"
				s.addProblem(denied)
			},
			[]string{"fail sync", "fail zone", "fail alert: SpokednsNotSynced", "warn alert", "warn alert", "fail alert: SpokednsDenied"},
		},
		"errors that have ended": {
			func(s *State) {
				s.addFailure("records", time.Minute)
				s.addFailure("apply", time.Minute)
			}, nil,
		},
		"a view accepts no change": {
			func(s *State) {
				s.addProblem(problem.Problem{Kind: problem.ChangesFail, Operation: problem.Apply, Message: "SERVFAIL"})
			},
			[]string{"fail webhook: SERVFAIL", "fail alert: SpokednsViewStopped", "warn alert: SpokednsErrors"},
		},
		"it pauses longer than usual": {
			func(s *State) {
				s.LastRequest = s.Now.Add(-2 * time.Minute)
				s.addProblem(problem.Problem{Kind: problem.ExternalDNSSilent, Message: "silent"})
			},
			[]string{"fail sync", "fail alert: SpokednsNotSynced"},
		},
		"blocked deletions": {func(s *State) { s.Health.Stopped = []string{"35 of 40"} }, []string{"fail names: 35 of 40"}},
		"external-dns omits an object": {
			func(s *State) {
				s.addName("a.org", status.Leaving, "no object")
				s.addName("b.org", status.Leaving, "a filter")
				s.Examples[1].Claims = []claim.Ref{{Kind: "ingress"}}
			},
			[]string{"warn names: b.org: pending deletion"},
		},
		"names": {
			func(s *State) {
				s.addName("a.org", status.Held, "a.org is paused")
				s.addName("b.org", status.Held, "b.org is paused")
				s.addName("c.org", status.Held, "forbidden")
				s.addName("d.org", status.Failed, "refused")
				s.addName("e.org", status.Waiting, "unmanaged type")
			},
			[]string{"fail names: d.org", "warn names: a.org: held (3", "warn names: c.org", "warn names: e.org: pending"},
		},
	} {
		s := healthy()
		tt.change(s)
		if got := problems(s); !slices.EqualFunc(got, tt.want, strings.HasPrefix) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

// For each alert of the chart, doctor has a line with its name and severity. If the rule selects kinds of problems, both have the same.
func TestEachAlertOfTheChartIsALine(t *testing.T) {
	chart, err := os.ReadFile("../../../charts/webhook/alerts.yaml")
	rules := strings.Split(string(chart), "- alert: ")[1:] // without the text before the first alert
	if known := len(healthy().alerts()); err != nil || len(rules) != known {
		t.Fatalf("the chart has %d alerts, and doctor %d: %v", len(rules), known, err)
	}
	for _, rule := range rules {
		status := Warning
		if strings.Contains(rule, "severity: critical") {
			status = Failed
		}
		line := fmt.Sprintf("%s alert: %s:", status, strings.Fields(rule)[0])
		var causes []string
		for _, kind := range problem.Kinds() {
			s := healthy()
			s.addFailure("apply", 0) // for the alert about the errors that external-dns counts
			s.addProblem(problem.Problem{Kind: kind, Operation: problem.Apply})
			if strings.Contains(strings.Join(problems(s), "\n"), line) {
				causes = append(causes, string(kind))
			}
		}
		selector := regexp.MustCompile(`problem=~?"(.*?)"`).FindStringSubmatch(rule)
		if len(causes) == 0 || selector != nil && selector[1] != strings.Join(causes, "|") {
			t.Errorf("doctor prints %q for %q, but the rule is %s", line, causes, rule)
		}
	}
}

func TestEachProblemThatStopsChangesHasACriticalAlert(t *testing.T) {
	for _, kind := range problem.Kinds() {
		s := healthy()
		s.addProblem(problem.Problem{Kind: kind})
		if got := strings.Join(problems(s), "\n"); kind.StopsChanges() && !strings.Contains(got, "fail alert") {
			t.Errorf("%s causes no critical alert: %s", kind, got)
		}
	}
}

func TestMissingNamesAreCountedAndNeverPass(t *testing.T) {
	s := healthy()
	for _, host := range []string{"a.org", "b.org", "c.org"} {
		for _, name := range []string{"public", "internal"} {
			s.Counts[status.Unasked]++
			s.Doubtful = append(s.Doubtful, status.Name{View: name, Host: host, State: status.Unasked, Why: host + " has no address"})
		}
	}
	want := []string{"warn names: a.org: not requested by external-dns (3 names): a.org has no address"}
	if got := problems(s); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, c := range Judge(s).Checks {
		if c.Status == Passed && strings.Contains(c.Message, status.Unasked.Text()) {
			t.Errorf("the missing names pass: %+v", c)
		}
	}
}

func TestAReportSettlesWithTheFirstListing(t *testing.T) {
	s := healthy()
	if Judge(s).Settling {
		t.Error("a webhook that has listed its zones is settling")
	}
	s.LastListing = time.Time{}
	if !Judge(s).Settling {
		t.Error("a webhook that has started between two calls of a synchronization is not settling")
	}
	s.addFailure("records", 0)
	if Judge(s).Settling {
		t.Error("a webhook whose first listing has failed is settling")
	}
}
