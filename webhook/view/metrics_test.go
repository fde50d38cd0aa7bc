package view_test

import (
	"os"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// Every metric and every label that can occur is explained.
func TestMetricsAreDocumented(t *testing.T) {
	var f *flaky
	var metrics *view.Metrics
	s := one()
	s.wrap = func(b backend.Backend) backend.Backend {
		f = &flaky{Backend: b}
		return f
	}
	s.change = func(c *view.Config) {
		metrics = c.Metrics
		c.MinDeletes = 1
		c.MaxDeleteShare = 0.1
	}
	s.views[0].Rules = []policy.Rule{{Action: policy.Keep}}
	r := start(t, s)

	// A metric is only gathered once it has a value. So cause changes, a refused record, a blocked deletion, a failure and requests.
	www := eps{a("www.example.org", "192.0.2.1"), a("w2.example.org", "192.0.2.1")}
	for range 3 { // the third time counts as a repeated change
		r.apply(t, plan.Changes{Create: www})
	}
	r.records(t)
	r.adjust(t, a("www.example.org", "192.0.2.1"), record("CAA", "caa.example.org", "x"))
	if err := r.Apply(t.Context(), &plan.Changes{Delete: www}); err == nil {
		t.Error("the deletion of everything is allowed")
	}

	f.failList(errDown)
	if _, err := r.Records(t.Context()); err == nil {
		t.Error("Records succeeds although the backend is down")
	}

	metrics.Request("records", 200, 0)
	metrics.API("public", "route53")("ListResourceRecordSets", apicall.Throttled, 0)

	doc, err := os.ReadFile("../../docs/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	families, err := r.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	const registered = 16 // the metrics to which the calls above give a value
	if len(families) != registered {
		t.Errorf("%d metrics have values, want all %d", len(families), registered)
	}

	for _, family := range families {
		_, row, ok := strings.Cut(string(doc), "| `"+family.GetName()+"` |")
		if !ok {
			t.Errorf("docs/metrics.md does not explain %s", family.GetName())
			continue
		}
		row, _, _ = strings.Cut(row, "\n")
		for _, l := range family.GetMetric()[0].GetLabel() {
			if !strings.Contains(row, "`"+l.GetName()+"`") {
				t.Errorf("docs/metrics.md does not name the label %s of %s", l.GetName(), family.GetName())
			}
		}
	}
}

// The zones of a configuration that is no longer in use are not shown for ever.
func TestRecordsOfFormerZonesAreForgotten(t *testing.T) {
	var metrics *view.Metrics
	s := one()
	s.change = func(c *view.Config) { metrics = c.Metrics }
	former := start(t, s)
	former.records(t)
	next := setup{views: []policy.View{{Name: "internal", Zones: []string{"example.net"}}}}
	next.change = func(c *view.Config) { c.Metrics = metrics }
	start(t, next).records(t)
	families, err := former.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == "spokedns_records" && len(f.GetMetric()) != 1 {
			t.Errorf("the metrics have %v, want those of the view internal", f.GetMetric())
		}
	}
}

// A former leader stops reporting waiting and refused names.
func TestAReplicaThatStandsByForgetsItsDecisions(t *testing.T) {
	var metrics *view.Metrics
	s := one()
	s.change = func(c *view.Config) { metrics = c.Metrics }
	r := start(t, s)
	r.adjust(t, a("one.example.org", "10.0.0.1"), record("CAA", "caa.example.org", "x"))
	const asLeader, afterForget = 1, 0 // series of each metric
	for _, want := range []int{asLeader, afterForget} {
		for _, name := range []string{"spokedns_decisions", "spokedns_endpoints_refused"} {
			if n, err := testutil.GatherAndCount(r.registry, name); err != nil || n != want {
				t.Errorf("%s has %d values (%v), want %d", name, n, err, want)
			}
		}
		metrics.Forget()
	}
}

// Two external-dns instances alternate on one webhook. Their unchanged decisions are not logged again.
func TestDecisionsOfTwoExternalDNSAreLoggedOnce(t *testing.T) {
	r := start(t, one())
	for range 3 {
		r.adjust(t, a("one.example.org", "10.0.0.1"))
		r.adjust(t, a("two.example.org", "10.0.0.1"))
	}
	if n := strings.Count(r.log.String(), "msg=decision"); n != 2 {
		t.Errorf("%d decisions were logged, want 2", n)
	}
}
