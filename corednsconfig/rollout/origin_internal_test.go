package rollout

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/miekg/dns"
)

// answerFrom returns the answer for the name "a." in a response with these records.
func answerFrom(t *testing.T, lines string) string {
	t.Helper()
	var reply dns.Msg
	for line := range strings.Lines(lines) {
		record, err := dns.NewRR(line)
		if err != nil {
			t.Fatal(err)
		}
		reply.Answer = append(reply.Answer, record)
	}
	return answerIn(&reply, "a.")
}

func TestAnswersAreComparedWithoutWhatVaries(t *testing.T) {
	const unknown, atSecondUpstream = "", "10.9.9.9"
	for name, c := range map[string]struct {
		inCluster, atUpstream string
		isOther               bool
	}{
		"other TTL, case and serial":   {inCluster: "a. 5 SOA ns. mail. 1 2 3 4 5", atUpstream: "A. 30 SOA NS. mail. 9 2 3 4 5"},
		"other name server":            {inCluster: "a. SOA public. mail. 1 2 3 4 5", atUpstream: "a. SOA ns. mail. 1 2 3 4 5", isOther: true},
		"one address in common":        {inCluster: "a. A 10.0.0.2\na. A 10.0.0.1", atUpstream: "a. A 10.0.0.2\na. A 10.0.0.3"},
		"no address in common":         {inCluster: "a. A 203.0.113.1", atUpstream: "a. A 10.0.0.1", isOther: true},
		"records behind a CNAME":       {inCluster: "a. CNAME b.\nb. A 10.0.0.1", atUpstream: "a. CNAME b."},
		"records only at the upstream": {inCluster: "", atUpstream: "a. A 10.0.0.1", isOther: true},
		"no records":                   {inCluster: "", atUpstream: ""},
	} {
		got, expected := answerFrom(t, c.inCluster), answerFrom(t, c.atUpstream)
		if hasOtherOrigin(got, []string{atSecondUpstream, expected}) != c.isOther {
			t.Errorf("%s: %q and %q: want different origins: %t", name, got, expected, c.isOther)
		}
		if hasOtherOrigin(got, []string{expected, unknown}) || hasOtherOrigin(unknown, []string{expected}) {
			t.Errorf("%s: %q and %q: an unknown answer counts as different", name, got, expected)
		}
	}
}

func TestOnlyAnotherAnswerChangesTheDigest(t *testing.T) {
	internal, public := answers{"a.": "10.0.0.1"}, answers{"a.": "203.0.113.1"}
	before := digestOf(map[string]answers{"first": internal})
	if digestOf(map[string]answers{"second": internal, "third": internal}) != before {
		t.Error("new replicas change the digest")
	}
	if digestOf(map[string]answers{"first": internal, "second": public}) == before {
		t.Error("another answer of one replica does not change the digest")
	}
}

// Apply compares the replicas' answers with those of the upstreams, in trial pods. Check asks for that again only after the answers
// have changed, which the test causes by probing another name.
func TestACheckAsksForANewComparisonOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spoke := newFakeCluster(t)
		e, wish := spoke.engine(Options{}), spoke.wish()
		wish.Gate = GateAuto
		needsTrialPods := func(r Report, err error) bool {
			if err != nil || !r.Is(Resolving) {
				t.Fatal(err, r.Conditions)
			}
			return r.NeedsTrialPods()
		}
		for _, name := range []string{"a.openmcp.cluster", "b.openmcp.cluster"} {
			if needsTrialPods(e.Apply(t.Context(), spoke.cluster(), wish)) || needsTrialPods(e.Check(t.Context(), spoke.cluster(), wish)) {
				t.Error("the same answers are compared again")
			}
			wish.Probe = []string{name}
			if !needsTrialPods(e.Check(t.Context(), spoke.cluster(), wish)) {
				t.Errorf("the answer for %s is not compared", name)
			}
		}
	})
}

// An earlier finding is kept as long as the digest of the replicas' answers is the same.
func TestAnIncompleteComparisonClearsNoFinding(t *testing.T) {
	earlier := trialFindings{OtherAnswers: "a. has 203.0.113.1", ComparedAnswers: "same"}
	for digest, want := range map[string]string{"same": earlier.OtherAnswers, "changed": ""} {
		found := trialFindings{ComparedAnswers: digest}
		if got := found.withComparisonOf(earlier).OtherAnswers; got != want {
			t.Errorf("%s answers: %q, want %q", digest, got, want)
		}
	}
}
