package simulation

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/config"
)

// In each case, the webhook gets other rails than the history has, and so looks as if it were late, too careful, or careless.
func TestAChangeThatDoesNotArriveIsNoticed(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	isTooCareful := func(r *config.Rails) { r.MaxDeleteShare = 0.01 }
	isSlow := func(r *config.Rails) { r.DeleteAfter = 10 * time.Minute }
	for description, c := range map[string]struct {
		step    intent
		falsify func(*config.Rails)
		want    property
		message string
	}{
		"a deletion is late":              {deleting("grafana"), isSlow, arrives, "needs no confirmation"},
		"the webhook calls it suspicious": {deleting("grafana", "wiki"), isTooCareful, arrives, "needs no confirmation"},
		"a deletion is early":             {deleting("grafana"), func(r *config.Rails) { r.DeleteAfter = time.Second }, noGap, "its delay"},
		"a mass deletion is not blocked":  {deletingMost(), func(r *config.Rails) { r.MaxDeleteShare = 1 }, releasesExactly, "not confirmed"},
	} {
		t.Run(description, func(t *testing.T) {
			found := simulateIntentsWith(t, sixIngresses(c.step), slog.New(slog.DiscardHandler), func(r *intentRun) {
				r.Config.Rails = new(r.intents.Rails)
				c.falsify(r.Config.Rails)
			})
			found = slices.DeleteFunc(found, func(v violation) bool { return v.property == isQuiet }) // a needless hold also warns
			if len(found) == 0 || found[0].property != c.want || !strings.Contains(found[0].message, c.message) {
				t.Errorf("the violations are %v, want one of %q with %q", found, c.want, c.message)
			}
		})
	}
}

func TestGeneratedIntentsAreValid(t *testing.T) {
	for seed := range uint64(50) {
		if h := generateIntents(seed); !h.valid() {
			t.Fatalf("seed %d gives a history that cannot be shrunk:\n%s", seed, h)
		}
	}
}
