package rollout

import (
	"net/netip"
	"testing"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

func TestClientProblemNamesTheFailedQuery(t *testing.T) {
	addr := netip.MustParseAddr("10.96.0.10")
	ok := probe{OK: true}
	bad := probe{Why: "SERVFAIL"}
	for _, tt := range []struct {
		trialResult
		want string
	}{
		{trialResult{Output: "no such image"}, ""}, // the address was not tested
		{trialResult{Loaded: true, Cluster: ok, Negative: bad, Forwarded: ok}, ""},
		{trialResult{Loaded: true, Cluster: bad, Forwarded: ok}, "10.96.0.10 does not answer the cluster's own names: SERVFAIL"},
		{trialResult{Loaded: true, Cluster: ok, Forwarded: bad}, "10.96.0.10 does not answer the forwarded zones: SERVFAIL"},
	} {
		if got := clientProblem(addr, tt.trialResult); got != tt.want {
			t.Errorf("%+v: %q, want %q", tt.trialResult, got, tt.want)
		}
	}
}

func TestClientTrialForwardsAllQueries(t *testing.T) {
	for _, addr := range []string{"10.96.0.10", "fd00::a", "169.254.20.10"} {
		r := &rollout{dns: &dialect.Dialect{}, wish: Wish{Forwards: []corefile.Forward{{Zones: []string{"openmcp.cluster"}}}}}
		r.dns.Cluster.Site.Port = 1053
		c := r.clientTrial(netip.MustParseAddr(addr))
		file, err := corefile.Parse(c.Corefile, c.Process)
		if err != nil {
			t.Fatalf("%s: %v\n%s", addr, err, c.Corefile)
		}
		blocks := file.Blocks()
		hasOneZone := len(blocks) == 1 && len(blocks[0].Keys) == 1
		if !hasOneZone || canonicalZone(blocks[0].Keys[0].Zone) != "." {
			t.Errorf("%s: %+v", addr, blocks)
		}
		if c.Forwarded == nil || c.Domain != fallbackDomain {
			t.Errorf("%s: queries %v, domain %q", addr, c.Forwarded, c.Domain)
		}
	}
}

// Resolving is false while the state has an address that did not answer a trial pod, unless GateOff disables trial pods.
func TestClientFailuresAreReportedAndCleared(t *testing.T) {
	r := &rollout{report: newReport(), state: &state{trialFindings: trialFindings{Unanswered: "10.96.0.10 does not answer"}}}
	r.report.setTrue(Resolving, "Resolving", "answered")
	r.reportClients()
	if c := r.report.Condition(Resolving); c.Reason != ClientsFailing || r.report.Is(Resolving) {
		t.Fatalf("%+v", c)
	}

	r.state.Unanswered = ""
	r.reportClients()
	if !r.report.Is(Resolving) {
		t.Errorf("%+v", r.report.Condition(Resolving))
	}

	r.state.Unanswered = "as it was once" // an outdated finding
	r.wish.Gate = GateOff
	r.reportClients()
	if !r.report.Is(Resolving) {
		t.Errorf("an old failure is reported although the gate is off: %+v", r.report.Condition(Resolving))
	}
}
