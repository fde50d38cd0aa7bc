package install_test

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/install"
)

const drainTimeout = 10 * time.Minute

// Decide chooses the next step for a Helm release. The status Stands means deployed, and Good is the revision to roll back to. An action
// that is Pending for five minutes counts as interrupted. To drain a release is to withdraw its records before it is uninstalled.
func TestDecide(t *testing.T) {
	ours := func(f install.Found) install.Found {
		f.Ours = true
		return f
	}
	for name, c := range map[string]struct {
		wanted string // the digest of the specification; empty: no release is specified
		found  install.Found
		want   install.Step
	}{
		"no release, none specified": {found: install.Found{}, want: install.DoNothing},
		"not installed yet":          {wanted: "a", found: install.Found{}, want: install.Install},
		"as specified": {
			wanted: "a",
			found:  ours(install.Found{Status: install.Stands, Digest: "a"}),
			want:   install.DoNothing,
		},
		"specification changed": {
			wanted: "b",
			found:  ours(install.Found{Status: install.Stands, Digest: "a"}),
			want:   install.Upgrade,
		},
		"objects changed": {
			wanted: "a",
			found:  ours(install.Found{Status: install.Stands, Digest: "a", Drifted: true}),
			want:   install.Repair,
		},
		"last action failed": {
			wanted: "a",
			found:  ours(install.Found{Status: install.Broken, Digest: "a"}),
			want:   install.Retry,
		},
		"last action failed, values changed": {
			wanted: "b",
			found:  ours(install.Found{Status: install.Broken, Digest: "a"}),
			want:   install.Retry,
		},
		"other program's": {
			wanted: "a",
			found:  install.Found{Status: install.Stands, Digest: "a"},
			want:   install.Refuse,
		},
		"other program's, pending": {
			wanted: "a",
			found:  install.Found{Status: install.Pending, Age: time.Hour},
			want:   install.Refuse,
		},
		"other program's, none specified": {found: install.Found{Status: install.Stands}, want: install.DoNothing},
		"other program's, being uninstalled": {
			found: install.Found{Status: install.Leaving},
			want:  install.DoNothing,
		},
		"action in progress": {
			wanted: "a",
			found:  ours(install.Found{Status: install.Pending, Age: time.Minute, Good: 3}),
			want:   install.Wait,
		},
		"upgrade interrupted": {
			wanted: "a",
			found:  ours(install.Found{Status: install.Pending, Age: 5 * time.Minute, Good: 3}),
			want:   install.Rollback,
		},
		"installation interrupted": {
			wanted: "a",
			found:  ours(install.Found{Status: install.Pending, Age: time.Hour}),
			want:   install.Release, // marks it as failed, because there is no revision to roll back to
		},
		"upgrade interrupted, none specified": {
			found: ours(install.Found{Status: install.Pending, Age: time.Hour, Good: 1}),
			want:  install.Rollback,
		},
		"uninstallation interrupted": {
			wanted: "a",
			found:  ours(install.Found{Status: install.Leaving, Digest: "a"}),
			want:   install.Uninstall,
		},
		"none specified": {
			found: ours(install.Found{Status: install.Stands, Digest: "a"}),
			want:  install.Drain,
		},
		"none specified, last action failed": {
			found: ours(install.Found{Status: install.Broken, Digest: "a"}),
			want:  install.Drain,
		},
		"draining": {
			found: ours(install.Found{Status: install.Stands, Drains: true, DrainingFor: time.Minute}),
			want:  install.Wait,
		},
		"drained": {
			found: ours(install.Found{Status: install.Stands, Drains: true, DrainingFor: time.Minute, Drained: true}),
			want:  install.Uninstall,
		},
		"drain timed out": {
			found: ours(install.Found{Status: install.Stands, Drains: true, DrainingFor: drainTimeout}),
			want:  install.Uninstall,
		},
		"drain failed": {
			found: ours(install.Found{Status: install.Broken, Drains: true, DrainingFor: time.Minute}),
			want:  install.Drain,
		},
		"drain failed and timed out": {
			found: ours(install.Found{Status: install.Broken, Drains: true, DrainingFor: drainTimeout}),
			want:  install.Uninstall,
		},
		"records are kept": {
			found: ours(install.Found{Status: install.Stands, Keeps: true}),
			want:  install.Uninstall,
		},
		"specified again during the drain": {
			wanted: "a",
			found:  ours(install.Found{Status: install.Stands, Digest: "a", Drains: true, DrainingFor: time.Minute}),
			want:   install.Upgrade,
		},
		"specified again after a failed drain": {
			wanted: "a",
			found:  ours(install.Found{Status: install.Broken, Digest: "a", Drains: true}),
			want:   install.Retry,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, why := install.Decide(c.wanted, c.found, drainTimeout)
			if got != c.want || why == "" {
				t.Errorf("%q: %s; want %q", got, why, c.want)
			}
		})
	}
}

func drawFound(t *rapid.T) install.Found {
	const maxSeconds = int(2 * drainTimeout / time.Second)
	return install.Found{
		Status:      install.Status(rapid.IntRange(int(install.Absent), int(install.Leaving)).Draw(t, "status")),
		Ours:        rapid.Bool().Draw(t, "ours"),
		Digest:      rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "digest"),
		Age:         time.Duration(rapid.IntRange(0, maxSeconds).Draw(t, "age")) * time.Second,
		Good:        rapid.IntRange(0, 3).Draw(t, "good"),
		Drifted:     rapid.Bool().Draw(t, "drifted"),
		Drains:      rapid.Bool().Draw(t, "drains"),
		DrainingFor: time.Duration(rapid.IntRange(0, maxSeconds).Draw(t, "draining")) * time.Second,
		Drained:     rapid.Bool().Draw(t, "drained"),
		Keeps:       rapid.Bool().Draw(t, "keeps"),
	}
}

// TestDecideTakesNoUnsafeStep checks for random states that releases of other programs are not changed, that no specified
// release is drained, and that a release is only uninstalled after its records are withdrawn, after the timeout, or if
// records are kept.
func TestDecideTakesNoUnsafeStep(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		wanted := rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "wanted")
		f := drawFound(t)
		step, why := install.Decide(wanted, f, drainTimeout)
		isForeign := f.Status != install.Absent && !f.Ours
		if isForeign && step != install.DoNothing && step != install.Refuse {
			t.Fatalf("%s for a release of another program: %s", step, why)
		}
		if wanted != "" && step == install.Drain {
			t.Fatalf("a specified release is drained: %s", why)
		}

		resumesUninstall := f.Status == install.Leaving
		mayUninstall := wanted == "" && needsNoMoreDraining(f)
		if step == install.Uninstall && !resumesUninstall && !mayUninstall {
			t.Fatalf("uninstalled too early: %s", why)
		}

		differs := f.Status != install.Stands || f.Digest != wanted || f.Drains || f.Drifted || !f.Ours
		if step == install.DoNothing && wanted != "" && differs {
			t.Fatalf("nothing done, although the release is not as specified: %s", why)
		}
		if step == install.Install && f.Status != install.Absent {
			t.Fatalf("installed over an existing release: %s", why)
		}
	})
}

func needsNoMoreDraining(f install.Found) bool {
	if f.Keeps { // this release never withdraws its records
		return true
	}
	hasStarted := f.Drains
	hasEnded := f.Drained || f.DrainingFor >= drainTimeout
	return hasStarted && hasEnded
}

// FuzzDecide checks that from every state, the steps end with the specified release, without a release, or with a
// release of another program.
func FuzzDecide(f *testing.F) {
	const statusCount = int(install.Leaving) + 1
	const maxSteps = 12

	// The seeds are an interrupted installation, and an unspecified release that keeps its records.
	f.Add(uint8(install.Pending), true, "a", uint16(400), uint8(0), true, true, uint16(30), false, "b")
	f.Add(uint8(install.Stands), true, "a", uint16(0), uint8(2), false, false, uint16(0), true, "")
	f.Fuzz(func(t *testing.T, status uint8, ours bool, digest string, age uint16, good uint8, drifted, drains bool, draining uint16,
		keeps bool, wanted string) {
		state := install.Found{
			Status:      install.Status(int(status) % statusCount),
			Ours:        ours,
			Digest:      digest,
			Age:         time.Duration(age) * time.Second,
			Good:        int(good),
			Drifted:     drifted,
			Drains:      drains,
			DrainingFor: time.Duration(draining) * time.Second,
			Keeps:       keeps,
		}
		var steps []string
		for range maxSteps {
			step, _ := install.Decide(wanted, state, drainTimeout)
			steps = append(steps, string(step))
			if step == install.DoNothing || step == install.Refuse {
				if !mayEndWith(step, state, wanted) {
					t.Fatalf("%+v: %s", state, strings.Join(steps, " → "))
				}
				return
			}
			state = stateAfter(step, state, wanted)
		}
		t.Fatalf("the steps do not end: %s", strings.Join(steps, " → "))
	})
}

// mayEndWith reports whether Refuse or DoNothing is a valid last step in this state.
func mayEndWith(step install.Step, state install.Found, wanted string) bool {
	if step == install.Refuse {
		return state.Status != install.Absent && !state.Ours
	}
	return wanted == "" || state.Digest == wanted
}

// stateAfter returns the state of a release after the step has succeeded.
func stateAfter(step install.Step, state install.Found, wanted string) install.Found {
	switch step {
	case install.Install, install.Upgrade, install.Repair, install.Retry:
		state = install.Found{Status: install.Stands, Ours: true, Digest: wanted, Good: state.Good}
	case install.Rollback:
		state.Status, state.Age = install.Stands, 0
	case install.Release: // marks an interrupted installation as failed
		state.Status = install.Broken
	case install.Drain:
		state.Status, state.Drains = install.Stands, true
	case install.Uninstall:
		state = install.Found{}
	case install.Wait:
		state.Age += drainTimeout
		state.DrainingFor += drainTimeout
	}
	return state
}
