package install_test

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/install"
)

const drain = 10 * time.Minute

func TestDecide(t *testing.T) {
	ours := func(f install.Found) install.Found { f.Ours = true; return f }
	for name, c := range map[string]struct {
		wanted string
		found  install.Found
		want   install.Step
	}{
		"no release, none specified":         {"", install.Found{}, install.DoNothing},
		"not installed yet":                  {"a", install.Found{}, install.Install},
		"as specified":                       {"a", ours(install.Found{Status: install.Stands, Digest: "a"}), install.DoNothing},
		"specification changed":              {"b", ours(install.Found{Status: install.Stands, Digest: "a"}), install.Upgrade},
		"objects changed":                    {"a", ours(install.Found{Status: install.Stands, Digest: "a", Drifted: true}), install.Repair},
		"last action failed":                 {"a", ours(install.Found{Status: install.Broken, Digest: "a"}), install.Retry},
		"last action failed, values changed": {"b", ours(install.Found{Status: install.Broken, Digest: "a"}), install.Retry},
		"other program's":                    {"a", install.Found{Status: install.Stands, Digest: "a"}, install.Refuse},
		"other program's, pending":           {"a", install.Found{Status: install.Pending, Age: time.Hour}, install.Refuse},
		"other program's, none specified":    {"", install.Found{Status: install.Stands}, install.DoNothing},
		"other program's, being uninstalled": {"", install.Found{Status: install.Leaving}, install.DoNothing},
		"action in progress":                 {"a", ours(install.Found{Status: install.Pending, Age: time.Minute, Good: 3}), install.Wait},
		"upgrade interrupted": {"a", ours(install.Found{Status: install.Pending, Age: 5 * time.Minute, Good: 3}),
			install.Rollback},
		"installation interrupted": {"a", ours(install.Found{Status: install.Pending, Age: time.Hour}), install.Release},
		"upgrade interrupted, none specified": {"", ours(install.Found{Status: install.Pending, Age: time.Hour, Good: 1}),
			install.Rollback},
		"uninstallation interrupted":         {"a", ours(install.Found{Status: install.Leaving, Digest: "a"}), install.Uninstall},
		"none specified":                     {"", ours(install.Found{Status: install.Stands, Digest: "a"}), install.Drain},
		"none specified, last action failed": {"", ours(install.Found{Status: install.Broken, Digest: "a"}), install.Drain},
		"draining": {"", ours(install.Found{Status: install.Stands, Drains: true, DrainingFor: time.Minute}),
			install.Wait},
		"drained": {"",
			ours(install.Found{Status: install.Stands, Drains: true, DrainingFor: time.Minute, Drained: true}), install.Uninstall},
		"drain timed out": {"", ours(install.Found{Status: install.Stands, Drains: true, DrainingFor: drain}),
			install.Uninstall},
		"drain failed":               {"", ours(install.Found{Status: install.Broken, Drains: true, DrainingFor: time.Minute}), install.Drain},
		"drain failed and timed out": {"", ours(install.Found{Status: install.Broken, Drains: true, DrainingFor: drain}), install.Uninstall},
		"records are kept":           {"", ours(install.Found{Status: install.Stands, Keeps: true}), install.Uninstall},
		"specified again during the drain": {"a",
			ours(install.Found{Status: install.Stands, Digest: "a", Drains: true, DrainingFor: time.Minute}), install.Upgrade},
		"specified again after a failed drain": {"a", ours(install.Found{Status: install.Broken, Digest: "a", Drains: true}), install.Retry},
	} {
		t.Run(name, func(t *testing.T) {
			got, why := install.Decide(c.wanted, c.found, drain)
			if got != c.want || why == "" {
				t.Errorf("%q: %s; want %q", got, why, c.want)
			}
		})
	}
}

func found(t *rapid.T) install.Found {
	return install.Found{
		Status: install.Status(rapid.IntRange(int(install.Absent), int(install.Leaving)).Draw(t, "status")), Ours: rapid.Bool().Draw(t, "ours"),
		Digest: rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "digest"),
		Age:    time.Duration(rapid.IntRange(0, 1200).Draw(t, "age")) * time.Second,
		Good:   rapid.IntRange(0, 3).Draw(t, "good"), Drifted: rapid.Bool().Draw(t, "drifted"), Drains: rapid.Bool().Draw(t, "drains"),
		DrainingFor: time.Duration(rapid.IntRange(0, 1200).Draw(t, "draining")) * time.Second,
		Drained:     rapid.Bool().Draw(t, "drained"), Keeps: rapid.Bool().Draw(t, "keeps"),
	}
}

// TestDecideTakesNoUnsafeStep checks for random states that releases of other programs are not changed, that no specified
// release is drained, and that a release is only uninstalled after its records are withdrawn, after the timeout, or if
// records are kept.
func TestDecideTakesNoUnsafeStep(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		wanted := rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "wanted")
		f := found(t)
		step, why := install.Decide(wanted, f, drain)
		if f.Status != install.Absent && !f.Ours && step != install.DoNothing && step != install.Refuse {
			t.Fatalf("%s for a release of another program: %s", step, why)
		}
		if wanted != "" && step == install.Drain {
			t.Fatalf("a specified release is drained: %s", why)
		}
		recordsDone := f.Keeps || f.DrainingFor >= drain || f.Drained
		if step == install.Uninstall && f.Status != install.Leaving && (wanted != "" || !recordsDone || !f.Drains && !f.Keeps) {
			t.Fatalf("uninstalled too early: %s", why)
		}
		if step == install.DoNothing && wanted != "" && (f.Status != install.Stands || f.Digest != wanted || f.Drains || f.Drifted || !f.Ours) {
			t.Fatalf("nothing done, although the release is not as specified: %s", why)
		}
		if step == install.Install && f.Status != install.Absent {
			t.Fatalf("installed over an existing release: %s", why)
		}
	})
}

// FuzzDecide checks that from every state, the steps end with the specified release, without a release, or with a
// release of another program.
func FuzzDecide(f *testing.F) {
	f.Add(uint8(3), true, "a", uint16(400), uint8(0), true, true, uint16(30), false, "b")
	f.Add(uint8(1), true, "a", uint16(0), uint8(2), false, false, uint16(0), true, "")
	f.Fuzz(func(t *testing.T, status uint8, ours bool, digest string, age uint16, good uint8, drifted, drains bool, draining uint16,
		keeps bool, wanted string) {
		state := install.Found{
			Status: install.Status(int(status) % 5), Ours: ours, Digest: digest, Age: time.Duration(age) * time.Second, Good: int(good),
			Drifted: drifted, Drains: drains, DrainingFor: time.Duration(draining) * time.Second, Keeps: keeps,
		}
		var steps []string
		for range 12 {
			step, _ := install.Decide(wanted, state, drain)
			steps = append(steps, string(step))
			switch step {
			case install.DoNothing, install.Refuse:
				if step == install.Refuse && (state.Ours || state.Status == install.Absent) ||
					step == install.DoNothing && wanted != "" && state.Digest != wanted {
					t.Fatalf("%+v: %s", state, strings.Join(steps, " → "))
				}
				return
			case install.Install, install.Upgrade, install.Repair, install.Retry:
				state = install.Found{Status: install.Stands, Ours: true, Digest: wanted, Good: state.Good}
			case install.Rollback:
				state.Status, state.Age = install.Stands, 0
			case install.Release:
				state.Status = install.Broken
			case install.Drain:
				state.Status, state.Drains = install.Stands, true
			case install.Uninstall:
				state = install.Found{}
			case install.Wait:
				state.Age += drain
				state.DrainingFor += drain
			}
		}
		t.Fatalf("the steps do not end: %s", strings.Join(steps, " → "))
	})
}
