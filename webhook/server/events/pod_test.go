package events_test

import (
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/server/events"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

func TestThePodGetsAnEventWhenAProblemBeginsChangesLastsAndEnds(t *testing.T) {
	down := func(zone string) problem.Problem {
		return problem.Problem{Kind: problem.ZoneUnreadable, View: "public", Zone: zone, Message: "the server is down"}
	}
	outage := []problem.Problem{down("example.org"), down("example.net"), {Kind: problem.ZoneWaits, View: "public", Message: "waits"}}
	invalid := func(message string) []problem.Problem {
		return []problem.Problem{{Kind: problem.ConfigurationRefused, Message: message}}
	}
	var pod events.Pod
	now := time.Now()
	for i, step := range []struct {
		after    time.Duration
		problems []problem.Problem
		want     []string
	}{
		{0, outage, nil},
		{10 * time.Second, nil, nil}, // it has ended by itself
		{time.Second, outage, nil},
		{20 * time.Second, outage, []string{"Warning ZoneUnreadable the server is down"}},
		{40 * time.Minute, outage, nil},
		{10 * time.Minute, outage, []string{"Warning ZoneUnreadable the server is down"}},
		{time.Second, []problem.Problem{{Kind: problem.ChangesFail, View: "public", Message: "not repeated yet"}}, nil},
		{time.Second, nil, nil},
		{20 * time.Second, nil, []string{"Normal ProblemEnded the problem that has stopped changes in view public has ended"}},
		{time.Second, invalid("ttl"), []string{"Warning ConfigurationRefused ttl"}},
		{time.Second, invalid("ttl"), nil},
		{time.Minute, invalid("zones"), []string{"Warning ConfigurationRefused zones"}},
		{time.Second, nil, nil},
	} {
		now = now.Add(step.after)
		var got []string
		for _, e := range pod.Due(step.problems, func(string) bool { return true }, now) {
			got = append(got, e.Type+" "+e.Reason+" "+e.Message)
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}

func TestAFormerLeaderDoesNotReportTheEndOfAProblem(t *testing.T) {
	var pod events.Pod
	outage, now := []problem.Problem{{Kind: problem.ZoneUnreadable, View: "public", Message: "down"}}, time.Now()
	pod.Due(outage, func(string) bool { return true }, now)
	told := pod.Due(outage, func(string) bool { return true }, now.Add(time.Minute))
	if got := pod.Due(nil, func(string) bool { return false }, now.Add(time.Hour)); len(told) != 1 || got != nil {
		t.Errorf("got %v as the leader, and %v on standby", told, got)
	}
}
