package rollout

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/miekg/dns"
)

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
	for _, c := range []struct {
		inCluster, atUpstream string
		isOther               bool
	}{
		{"a. 5 SOA ns. mail. 1 2 3 4 5", "A. 30 SOA NS. mail. 9 2 3 4 5", false},
		{"a. SOA public. mail. 1 2 3 4 5", "a. SOA ns. mail. 1 2 3 4 5", true},
		{"a. A 10.0.0.2\na. A 10.0.0.1", "a. A 10.0.0.2\na. A 10.0.0.3", false},
		{"a. A 203.0.113.1", "a. A 10.0.0.1", true},
		{"a. CNAME b.\nb. A 10.0.0.1", "a. CNAME b.", false},
		{"", "a. A 10.0.0.1", true},
		{"", "", false},
	} {
		got, expected := answerFrom(t, c.inCluster), answerFrom(t, c.atUpstream)
		if hasOtherOrigin(got, []string{"10.9.9.9", expected}) != c.isOther {
			t.Errorf("%q and %q: want different origins: %t", got, expected, c.isOther)
		}
		if hasOtherOrigin(got, []string{expected, ""}) || hasOtherOrigin("", []string{expected}) {
			t.Errorf("%q and %q: an unknown answer counts as different", got, expected)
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

func TestACheckAsksForANewComparisonOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFakeCluster(t)
		e, wish := w.engine(Options{}), w.wish()
		wish.Gate = GateAuto
		needsTrialPods := func(r Report, err error) bool {
			if err != nil || !r.Is(Resolving) {
				t.Fatal(err, r.Conditions)
			}
			return r.NeedsTrialPods()
		}
		for _, name := range []string{"a.openmcp.cluster", "b.openmcp.cluster"} {
			if needsTrialPods(e.Apply(t.Context(), w.cluster(), wish)) || needsTrialPods(e.Check(t.Context(), w.cluster(), wish)) {
				t.Error("the same answers are compared again")
			}
			wish.Probe = []string{name}
			if !needsTrialPods(e.Check(t.Context(), w.cluster(), wish)) {
				t.Errorf("the answer for %s is not compared", name)
			}
		}
	})
}

func TestAnIncompleteComparisonClearsNoFinding(t *testing.T) {
	earlier := trialFindings{OtherAnswers: "a. has 203.0.113.1", ComparedAnswers: "same"}
	for digest, want := range map[string]string{"same": earlier.OtherAnswers, "changed": ""} {
		found := trialFindings{ComparedAnswers: digest}
		if got := found.withComparisonOf(earlier).OtherAnswers; got != want {
			t.Errorf("%s answers: %q, want %q", digest, got, want)
		}
	}
}
