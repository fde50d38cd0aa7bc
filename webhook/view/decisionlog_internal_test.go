package view

import (
	"fmt"
	"hash/maphash"
	"log/slog"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
)

func TestManyDecisionsDoNotDisplaceWarnings(t *testing.T) {
	var decisions []policy.Decision
	for _, action := range []policy.Action{policy.Keep, policy.Hold} {
		for i := range 150 {
			decisions = append(decisions, policy.Decision{View: "public", Host: fmt.Sprintf("%s-%d.example.org", action, i), Action: action})
		}
	}
	var out strings.Builder
	l := &decisionLog{Reasons: Reasons{Seed: maphash.MakeSeed()}}
	l.newRound(len(decisions)).add(t.Context(), slog.New(slog.NewTextHandler(&out, nil)), decisions)
	for _, level := range []string{"level=INFO", "level=WARN"} {
		if got := strings.Count(out.String(), level); got != 100 {
			t.Errorf("%d lines have %s, want 100", got, level)
		}
	}
}
