package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/config"
)

// notGenerated returns the settings that no history changes, with the reasons.
func notGenerated() map[string]string {
	const noEffect = "it does not affect which records are published"
	const becomesRules = "decoding replaces it with rules, which are generated"
	return map[string]string{
		"views.publish":                  becomesRules,
		"views.customIP":                 becomesRules,
		"views.hosts":                    becomesRules,
		"views.excludeIngressClasses":    becomesRules,
		"views.generatedNames":           becomesRules,
		"names.takeOver":                 "it changes records without an owner, which every history forbids; package view has its properties",
		"views.rules.-":                  "it is no setting: it names the setting that implies the rule",
		"-":                              "these fields are no settings",
		"views.rules.name":               noEffect,
		"log":                            noEffect,
		"kubernetes.kubeconfig":          noEffect,
		"kubernetes.context":             noEffect,
		"server.listen":                  noEffect,
		"server.metricsListen":           noEffect,
		"server.pagesListen":             noEffect,
		"server.tls":                     noEffect,
		"server.basicAuth":               noEffect,
		"server.standbyWait":             noEffect,
		"server.singleReplica":           noEffect,
		"views.backend":                  "backendtest shows that all backends behave like the one in memory",
		"views.domainFilter.parentZones": "it only selects the zones of a cloud; e2e/webhook/move generates it",
		"dryRun":                         "nothing is written",
		"kubernetes.enabled":             "without objects, decisions depend on the label that external-dns chooses at random",
		"targets.check.https":            "only the request differs from tcp",
		"views.-":                        "it is no setting: it follows from backends that know whether a zone is public",
		"targets.wanIP.detect":           "it queries servers on the Internet",
	}
}

// collect adds the value of each setting in v to values, by its path without indexes and keys. For example, values["views.ttl"] is
// the set of the TTLs of all views.
func collect(path string, v reflect.Value, values map[string]map[string]bool) {
	t := v.Type()
	if notGenerated()[path] != "" {
		return
	}
	hasElements := slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map}, t.Kind())
	switch {
	case t.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
			collect(strings.Trim(path+"."+name, "."), value, values)
		}
	case hasElements && t.Elem().Kind() == reflect.Struct: // an optional section, or a list or map of sections
		collect(path, reflect.Zero(t.Elem()), values) // lists the settings even if there is no element
		if t.Kind() == reflect.Pointer && !v.IsNil() {
			collect(path, v.Elem(), values)
		} else if t.Kind() != reflect.Pointer {
			for _, element := range v.Seq2() {
				collect(path, element, values)
			}
		}
	default: // a single setting
		if values[path] == nil {
			values[path] = map[string]bool{}
		}
		values[path][fmt.Sprint(reflect.Indirect(v))] = true
	}
}

// A new setting fails this test until the generator varies it, or notGenerated says why it does not.
func TestEverySettingIsGenerated(t *testing.T) {
	values := map[string]map[string]bool{}
	collect("", reflect.ValueOf(config.File{Options: config.Defaults()}), values)
	const histories uint64 = 600 // enough for rare settings to occur
	for seed := range histories {
		h := generate(seed)
		collect("", reflect.ValueOf(*h.file(h.Config)), values)
		combined := generateCombined(seed).asHistory()
		collect("", reflect.ValueOf(*combined.file(combined.Config)), values)
		several := generateFleet(seed)
		collect("", reflect.ValueOf(*several.Settings.fileOf(several.Spokes[0], shareUnset)), values)
	}
	for _, path := range slices.Sorted(maps.Keys(values)) {
		if varies := len(values[path]) > 1; !varies {
			t.Errorf("no history sets %s: add it to the generator, or to notGenerated", path)
		}
	}
}

func TestEveryExceptionIsDescribed(t *testing.T) {
	source, err := os.ReadFile("exceptions_test.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range exceptions() {
		if !strings.Contains(string(source), "// "+e.name+": ") {
			t.Errorf("exceptions_test.go has no comment for the exception %q", e.name)
		}
	}
}

func TestASeedAlwaysGivesTheSameHistory(t *testing.T) {
	for seed := range uint64(50) {
		a := fmt.Sprint(generate(seed), generateFleet(seed), generateIntents(seed), generateCombined(seed), generateWrapped(seed))
		b := fmt.Sprint(generate(seed), generateFleet(seed), generateIntents(seed), generateCombined(seed), generateWrapped(seed))
		if a != b {
			t.Fatalf("seed %d gives\n%s\nand\n%s", seed, a, b)
		}
	}
}

func TestShrinkKeepsOnlyWhatFails(t *testing.T) {
	restarts := func(h *history) bool { return slices.ContainsFunc(h.Steps, func(s step) bool { return s.Restart }) }
	// Find a history with a restart and several other steps.
	seed := uint64(1)
	for len(generate(seed).Steps) < 4 || !restarts(generate(seed)) {
		seed++
	}
	h := shrink(generate(seed), restarts)
	const endOfConfiguration = "Server: 0}]}\n"
	if !strings.HasSuffix(h.String(), endOfConfiguration+"step 1: the leader restarts\n") {
		t.Errorf("more than the restart is left:\n%s", h)
	}
}

// A simulation that notices nothing would pass, too. Here a wrong setting makes the webhook publish what external-dns filters out.
func TestAWrongFilterIsNoticed(t *testing.T) {
	h := withRules(toHubEvenWithoutAddress())
	h.Installation.LabelFilter = "dns=public"
	h.Installation.FiltersUnknown = true
	h.Objects = []object{ingress("o1", www, "10.1.0.1")}
	found := simulate(t, h, slog.New(slog.DiscardHandler))
	if len(found) == 0 || found[0].property != addressOnly {
		t.Errorf("the violations are %v, want one of %q", found, addressOnly)
	}
}

// Each run begins with a harmless violation. Then wrong settled states make the correct webhook look as if it lost or leaked a name.
func TestAHarmlessViolationHidesNoLossOrLeak(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	const absent = "absent." + parentZone
	for description, c := range map[string]struct {
		falsify func(settledRecords map[name]records)
		want    property // of the worst violation
	}{
		"a value is in no settled state": {func(all map[name]records) { clear(all) }, noLeak},
		"a name never appears":           {func(all map[name]records) { all[name{0, absent}] = all[name{0, www}] }, noHarm},
		"only a TTL stays wrong":         {func(all map[name]records) { all[name{0, www}][0].TTL++ }, agreement},
	} {
		t.Run(description, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
				defer cancel()

				h := withoutRules().withObjects(ingress("o1", www, "10.1.0.1"))
				s := &settler{cluster: newCluster(ctx, h, slog.New(slog.DiscardHandler)), hosts: []string{absent, www}}
				r := &run{cluster: s.cluster, hosts: s.hosts, moments: s.settleMoments(ctx)}
				for _, state := range s.known {
					c.falsify(state.records)
				}
				s.fail(agreement, "a harmless violation")

				r.execute(ctx, r.checkFinalState)
				if len(s.failures) < 2 || worstOf(s.failures).property != c.want {
					t.Errorf("the violations are %v, want several, and %q as the worst", s.failures, c.want)
				}
			})
		})
	}
}

func TestADifferenceFromATwinIsHarmlessIfItIsADelay(t *testing.T) {
	const compared, end = 10 * time.Second, time.Minute
	to := func(at time.Duration, values ...string) change { return change{at, records{{Values: values}}} }
	twin := &run{timelines: map[name][]change{{}: {to(0, "old"), to(time.Second, "new")}}}
	for description, c := range map[string]struct {
		timeline  []change
		isHarmful bool
	}{
		"the name appears late":        {[]change{to(end, "new")}, false},
		"the name changes late":        {[]change{to(0, "old"), to(end, "new")}, false},
		"the name never appears":       {nil, true},
		"the name never changes":       {[]change{to(0, "old")}, true},
		"the twin never has the value": {[]change{to(0, "excluded"), to(end, "new")}, true},
	} {
		r := &run{timelines: map[name][]change{{}: c.timeline}, duration: end}
		if got := r.isHarmedComparedWith(twin, name{}, compared); got != c.isHarmful {
			t.Errorf("%s: harmful: %v, want %v", description, got, c.isHarmful)
		}
	}
}
