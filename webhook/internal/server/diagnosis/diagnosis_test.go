package diagnosis

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view"
)

func healthy() *State {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	then := now.Add(-2 * time.Second)
	return &State{
		Now: now, LastRequest: now, Counts: map[view.State]int{view.Published: 3},
		Health:  view.Health{Calls: []view.Call{{Name: "adjust", At: then, Status: 200}}},
		Zones:   []view.ZoneHealth{{View: "public", Zone: "example.org"}},
		Metrics: []Series{{Name: "last_success_timestamp_seconds", Labels: map[string]string{"operation": "list"}, Value: float64(then.Unix())}},
	}
}

func (s *State) addName(host string, state view.State, why string) {
	s.Counts[state]++
	s.Examples = append(s.Examples, view.Name{Host: host, State: state, Why: why})
}

func (s *State) addFailure(call string, ago time.Duration) {
	s.Health.Calls = append(s.Health.Calls, view.Call{Name: call, At: s.Now.Add(-ago), Status: 503})
}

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
	denied := Series{Name: "errors_total", Labels: map[string]string{"kind": "denied"}, Increase: 1}
	for name, tt := range map[string]struct {
		change func(*State)
		want   []string // the beginnings of all problems
	}{
		"healthy": {func(*State) {}, nil},
		"external-dns does not start": {
			func(s *State) { s.Health.Calls, s.Metrics, s.LastRequest = nil, nil, time.Time{} },
			[]string{"fail sync: external-dns has not synchronized", "fail alert: SpokednsNotSynced"},
		},
		"it is late":     {func(s *State) { s.LastRequest = s.Now.Add(-2 * time.Minute) }, []string{"warn sync"}},
		"it has stopped": {func(s *State) { s.LastRequest = s.Now.Add(-time.Hour) }, []string{"fail sync"}},
		"no leader":      {func(s *State) { s.Health.Standby = "b leads" }, []string{"fail leader"}},
		"dry run": {
			func(s *State) {
				s.DryRun = true
				s.addName("a", view.Waiting, "")
			},
			[]string{"warn config: this is a dry run"},
		},
		"invalid file": {func(s *State) { s.ReloadError = "ttl" }, []string{"fail config"}},
		"old token": {
			func(s *State) {
				s.addFailure("records", 0)
				s.Zones[0].Error = "401"
				s.Warnings = []string{"zone: 401"}
				s.Metrics = append(s.Metrics, denied)
			},
			[]string{"fail sync", "fail zone", "fail alert: SpokednsNotSynced", "warn alert", "warn alert", "fail alert: SpokednsDenied"},
		},
		"errors that have ended": {
			func(s *State) {
				s.addFailure("records", time.Minute)
				s.addFailure("apply", time.Minute)
				s.Metrics = append(s.Metrics, denied)
			}, nil,
		},
		"blocked deletions": {func(s *State) { s.Health.Stopped = []string{"35 of 40"} }, []string{"fail names: 35 of 40"}},
		"external-dns omits an object": {
			func(s *State) {
				s.addName("a.org", view.Leaving, "no object")
				s.addName("b.org", view.Leaving, "a filter")
				s.Examples[1].Claims = []claim.Ref{{Kind: "ingress"}}
			},
			[]string{"warn names: b.org: pending deletion"},
		},
		"names": {
			func(s *State) {
				s.addName("a.org", view.Held, "a.org is paused")
				s.addName("b.org", view.Held, "b.org is paused")
				s.addName("c.org", view.Held, "forbidden")
				s.addName("d.org", view.Failed, "refused")
				s.addName("e.org", view.Waiting, "unmanaged type")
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

// seriesFor returns a series for each selector of an alert's rule, with the labels and a value that make it fire.
func seriesFor(rule string) (all []Series) {
	rule, _, _ = strings.Cut(rule, " unless ") // the alert fires without the series of an exception
	selectors := regexp.MustCompile(`spokedns_(\w+)\{(?:(\w+)="(\w+)")?`)
	for _, selector := range selectors.FindAllStringSubmatch(rule, -1) {
		metric, label, value := selector[1], selector[2], selector[3]
		m := Series{Name: metric, Labels: map[string]string{label: value}, Value: 100, Increase: 100}
		if strings.Contains(rule, "== 0") {
			m.Value = 0
		}
		all = append(all, m)
	}
	return all
}

// If the metrics of an alert have values that make it fire, doctor prints a line with the alert's name and severity.
func TestEachAlertOfTheChartIsALine(t *testing.T) {
	chart, err := os.ReadFile("../../../../charts/webhook/alerts.yaml")
	rules := strings.Split(string(chart), "- alert: ")[1:] // without the text before the first alert
	if known := len(healthy().alerts()); err != nil || len(rules) != known {
		t.Fatalf("the chart has %d alerts, and doctor %d: %v", len(rules), known, err)
	}
	for _, rule := range rules {
		s := healthy()
		// Some alerts are only reported while their problem lasts, so the state needs a current failure and blocked deletions.
		s.addFailure("apply", 0)
		s.Health.Stopped = []string{"too many"}
		s.Metrics = append(seriesFor(rule), s.Metrics...)
		status := Warning
		if strings.Contains(rule, "severity: critical") {
			status = Failed
		}
		alertName := strings.Fields(rule)[0]
		want := fmt.Sprintf("%s alert: %s:", status, alertName)
		if got := strings.Join(problems(s), "\n"); !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}

func TestAnIncreaseCountsForTenMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		registry := prometheus.NewRegistry()
		counter := promauto.With(registry).NewCounter(prometheus.CounterOpts{Name: "spokedns_errors_total"})
		s := NewSampler(registry)
		go s.Run(t.Context())
		time.Sleep(time.Hour + time.Second) // until just after a sample
		counter.Add(3)
		time.Sleep(window)
		during := s.Current()[0].Increase
		time.Sleep(sampleInterval)
		if after := s.Current()[0].Increase; during != 3 || after != 0 {
			t.Errorf("the increase is %v, and then %v; want 3 and 0", during, after)
		}
	})
}

func TestMissingNamesAreCountedAndNeverPass(t *testing.T) {
	s := healthy()
	for _, host := range []string{"a.org", "b.org", "c.org"} {
		for _, name := range []string{"public", "internal"} {
			s.Counts[view.Unasked]++
			s.Doubtful = append(s.Doubtful, view.Name{View: name, Host: host, State: view.Unasked, Why: host + " has no address"})
		}
	}
	want := []string{"warn names: a.org: not requested by external-dns (3 names): a.org has no address"}
	if got := problems(s); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for _, c := range Judge(s).Checks {
		if c.Status == Passed && strings.Contains(c.Message, view.Unasked.Text()) {
			t.Errorf("the missing names pass: %+v", c)
		}
	}
}

func TestASiteWithoutIPControllerIsQuiet(t *testing.T) {
	for written, want := range map[float64]int{0: 0, 1: 1} {
		s := healthy()
		labels := map[string]string{"target": "site"}
		s.Metrics = append(s.Metrics, Series{Name: "wan_ip_fallback", Labels: labels, Value: 1},
			Series{Name: "wan_ip_written", Labels: labels, Value: written})
		if got := problems(s); len(got) != want {
			t.Errorf("written is %g: got %q, want %d problems", written, got, want)
		}
	}
}

func TestAReportSettlesWithTheFirstListing(t *testing.T) {
	s := healthy()
	if Judge(s).Settling {
		t.Error("a webhook that has listed its zones is settling")
	}
	s.Metrics = nil
	if !Judge(s).Settling {
		t.Error("a webhook that has started between two calls of a synchronization is not settling")
	}
	s.addFailure("records", 0)
	if Judge(s).Settling {
		t.Error("a webhook whose first listing has failed is settling")
	}
}
