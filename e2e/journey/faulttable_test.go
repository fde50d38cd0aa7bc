package journey_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
)

// Before, during and after each fault, the alerts, the Events, the page, doctor and the runbook agree with what DNS answers.
func TestEveryReportAgreesWithTheFault(t *testing.T) {
	t.Parallel()
	for _, f := range faults() {
		for _, l := range []layout{oneView, twoViews, withStandby} {
			t.Run(f.name+", "+string(l), func(t *testing.T) {
				t.Parallel()
				in := &installation{site: newFaultySite(t)}
				f.prepare(in)
				in.start(l)
				in.goThrough(f, l)
			})
		}
	}
}

const anySeverity = ".+"

func (in *installation) goThrough(f fault, l layout) {
	var urls []string
	for _, p := range in.pods {
		urls = append(urls, p.webhook.Status)
	}
	alerts := alerttest.NewReplay(in.T, "webhook", urls...)
	create := func(host string) {
		in.apply(ingress{name: host, class: "nginx", hosts: []string{host}, at: []string{"10.1.0.10"}})
	}

	create("shop")
	before := in.awaitHealth(alerts, "shop")

	in.begin()
	if f.listing != nothingIsListed { // some faults only show after a change, which may still be made
		create("blog")
		in.awaitOutput(quickDoctor, `(?m)^FAIL .*`+f.alert)
	}
	create("cart")
	during := in.awaitReports(alerts, before, f, l)
	if got := in.addresses("cart"); len(got) > 0 {
		in.Fatalf("the fault does not stop changes: cart has %q", got)
	}
	affectsStandby := l == withStandby && f.reason == "ObjectsUnreadable" // its local view needs the objects, too
	if affectsStandby {
		in.awaitEventOn("b", f.reason, f.cause)
	}

	in.end()
	after := in.awaitHealth(alerts, "cart")
	in.awaitEventOn("a", "ProblemEnded")
	in.checkAlertsFollowTheFault(alerts, f, before, during, after)
	if events := in.eventsOn("b"); len(events) > 0 && !affectsStandby {
		in.Errorf("the standby has an Event: %s", events[0].Message)
	}
}

// awaitHealth waits until a host is published, and nothing reports a problem. It returns samples of that state.
func (in *installation) awaitHealth(alerts *alerttest.Replay, host string) *alerttest.Phase {
	in.Helper()
	in.eventually(func() error {
		if got := in.addresses(host); !slices.Equal(got, []string{hub4}) {
			return fmt.Errorf("%s has the addresses %q", host, got)
		}
		return nil
	})
	in.awaitEventOn(host, "NamePublished", in.name(host), "view public", hub4)
	in.awaitOutput(quickDoctor, " 0 failed")

	phase := &alerttest.Phase{}
	in.eventually(func() error {
		alerts.Scrape(in.ctx, phase)
		if page := in.page(); strings.Contains(page, "Not working") || strings.Contains(page, `class="note`) {
			return errors.New("the page shows a problem: " + contentOf(page))
		}
		silence := alerttest.Expectation{To: time.Hour, Severity: anySeverity}
		return alerts.Check(in.ctx, []alerttest.Step{{Phase: phase, Lasts: time.Hour}}, silence)
	})
	return phase
}

// awaitReports waits until everything reports a fault with its cause. It returns samples of that state.
func (in *installation) awaitReports(alerts *alerttest.Replay, before *alerttest.Phase, f fault, l layout) *alerttest.Phase {
	in.Helper()
	in.awaitEventOn("a", f.reason, f.cause)
	if f.event != "" {
		in.awaitEventOn("cart", f.event, in.name("cart"), "view public", f.cause)
	}
	in.awaitOutput(quickDoctor, `(?m)^FAIL .*`+f.cause)
	in.awaitOutput(quickDoctor, `(?m)^FAIL .*`+f.alert)
	in.checkRunbookShows(f)

	critical := []string{f.alert}
	if f.listing == zoneIsUnreadable && l == oneView {
		critical = append(critical, "SpokednsNotSynced")
	}
	phase := &alerttest.Phase{}
	in.eventually(func() error {
		alerts.Scrape(in.ctx, phase)
		if page := in.page(); !strings.Contains(page, "Not working") || f.listing != nothingIsListed && strings.Count(page, f.cause) != 1 {
			return fmt.Errorf("the page must name %q once: %s", f.cause, contentOf(page))
		}
		steps := []alerttest.Step{{Phase: before, Lasts: time.Hour}, {Phase: phase, Lasts: time.Hour}}
		return alerts.Check(in.ctx, steps,
			alerttest.Expectation{From: 70 * time.Minute, To: 70 * time.Minute, Severity: "critical", Alerts: critical})
	})
	return phase
}

// checkAlertsFollowTheFault checks a long fault, a short one, and one that comes and goes.
func (in *installation) checkAlertsFollowTheFault(alerts *alerttest.Replay, f fault, before, during, after *alerttest.Phase) {
	in.Helper()
	healthy := alerttest.Step{Phase: before, Lasts: time.Hour}
	for faultLasts, quietAfter := range map[time.Duration]time.Duration{time.Hour: 2 * time.Minute, 4 * time.Minute: -4 * time.Minute} {
		end := healthy.Lasts + faultLasts
		in.must(alerts.Check(in.ctx, []alerttest.Step{healthy, {Phase: during, Lasts: faultLasts}, {Phase: after, Lasts: time.Hour}},
			alerttest.Expectation{From: end + quietAfter, To: end + 50*time.Minute, Severity: anySeverity}))
	}

	if f.listing == nothingIsListed { // an external-dns that synchronizes every few minutes is no fault
		return
	}
	steps := []alerttest.Step{healthy}
	for range 5 {
		steps = append(steps, alerttest.Step{Phase: during, Lasts: 2 * time.Minute}, alerttest.Step{Phase: after, Lasts: 2 * time.Minute})
	}
	in.must(alerts.Check(in.ctx, steps, alerttest.Expectation{To: 80 * time.Minute, Severity: "critical", Alerts: []string{f.alert}}))
}

// checkRunbookShows applies the filters of the alert's runbook to the webhook's log. A stopped external-dns is only in its own log.
func (in *installation) checkRunbookShows(f fault) {
	in.Helper()
	runbook, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "runbooks", f.alert+".md"))
	in.must(err)
	filters := regexp.MustCompile(`(?m)^\$ kubectl .* -c webhook .*?\| (grep .*)$`).FindAllStringSubmatch(string(runbook), -1)
	if len(filters) == 0 && f.listing != nothingIsListed {
		in.Errorf("the runbook of %s does not read the webhook's log", f.alert)
	}
	for _, filter := range filters {
		out, _ := exec.CommandContext(in.ctx, "sh", "-c", filter[1]+" <"+in.webhook.Log).Output() // the output is checked
		if !strings.Contains(string(out), f.cause) {
			in.Errorf("%s does not show %q in:\n%s", filter[1], f.cause, in.webhook.LogTail(20))
		}
	}
}

func (s *site) eventually(check func() error) {
	s.Helper()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
		err := check()
		if err != nil {
			time.Sleep(time.Second) // the checks start programs, and many tests run at the same time
		}
		return err
	}))
}

// page returns the webhook's page of all names.
func (s *site) page() string {
	s.Helper()
	page, err := stack.Get(s.ctx, http.DefaultClient, s.webhook.Status+"/")
	s.must(err)
	return html.UnescapeString(page)
}

// eventsOn returns the Events of the object or pod with a name, without those of other tests' webhooks that read all namespaces.
func (s *site) eventsOn(name string) []corev1.Event {
	s.Helper()
	client, err := kubernetes.NewForConfig(s.shared.api.Config)
	s.must(err)
	events, err := client.CoreV1().Events(s.ns).List(s.ctx, metav1.ListOptions{FieldSelector: "involvedObject.name=" + name})
	s.must(err)
	return slices.DeleteFunc(events.Items, func(e corev1.Event) bool {
		_, zones, isOutside := strings.Cut(e.Message, "none of the zones: ")
		return isOutside && !strings.Contains(zones, s.zone)
	})
}

// awaitEventOn waits until the object or pod with a name has an Event whose message contains all texts.
func (s *site) awaitEventOn(name, reason string, texts ...string) {
	s.Helper()
	s.eventually(func() error {
		var found []string
		for _, e := range s.eventsOn(name) {
			if e.Reason == reason && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(e.Message, text) }) {
				return nil
			}
			found = append(found, e.Reason+": "+e.Message)
		}
		return fmt.Errorf("%s has no Event %s with %q, but %q", name, reason, texts, found)
	})
}

// The Events of an Ingress say which class a rule requires, and a restart creates no further ones.
func TestARestartCreatesNoEvents(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := setup{views: []view{
		{name: "public", backend: s.bind(), rules: "- {match: {ingressClasses: [public]}, action: rewrite, target: hub}\n- {action: drop}"},
		{name: "internal", backend: s.etcd(), rules: "- action: keep"},
	}}
	create := func(host string) {
		s.apply(ingress{name: host, class: "nginx", hosts: []string{host}, at: []string{"10.1.0.10"}})
		s.awaitEventOn(host, "NameDropped", "view public", "requires ingressClasses public, but the object has nginx")
		s.awaitEventOn(host, "NamePublished", "view internal", "A 10.1.0.10")
	}
	s.start(c, stack.ExternalDNSConfig{})
	create("shop")
	s.dns.Stop()
	s.webhook.Stop()
	s.start(c, stack.ExternalDNSConfig{})
	s.settle()
	create("blog")
	if events := s.eventsOn("shop"); len(events) != 2 {
		t.Errorf("got %d Events, want only the two from before the restart: %v", len(events), events)
	}
}

// contentOf returns a page without its style sheet and navigation.
func contentOf(page string) string {
	_, content, _ := strings.Cut(page, "<main>")
	return cmp.Or(content, page)
}
