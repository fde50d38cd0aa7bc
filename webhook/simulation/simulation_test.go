package simulation

import (
	"cmp"
	"context"
	"flag"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
)

var (
	firstSeed = flag.Uint64("first", 1, "seed of the first history")
	histories = flag.Uint64("histories", 0, "number of histories of each kind; 0: the default of that kind")
	failures  = flag.Int("failures", 1, "number of failing histories after which the simulation stops")
	noShrink  = flag.Bool("quick", false, "do not shrink failing histories")
	only      = flag.String("property", "", "report only the violations of this property")
	trace     = flag.Bool("trace", false, "repeat a shrunk history with the webhook's log and all changes of zones")
	results   = flag.String("results", "", "file to which the result of each history is appended; a violation then fails no test")
	verdict   = flag.Bool("verdict", false, "run no test, but judge the results of the tests that the arguments name")
)

func TestRandomHistoriesKeepAllProperties(t *testing.T) {
	var all, reached int
	runSeeds(t, defaultHistories, generate, countingNewNames(&all, &reached))
	const largeSample = 400
	if t.Logf("%d of %d histories create a name at once", reached, all); all >= largeSample && 2*reached <= all && !t.Failed() {
		t.Error("that is not the majority")
	}
}

func TestRandomFleetsKeepAllProperties(t *testing.T) {
	const defaultFleets = defaultHistories / 5
	runSeeds(t, defaultFleets, generateFleet, simulateFleet)
}

func TestRandomFailoversKeepAllProperties(t *testing.T) {
	const defaultFailovers = defaultHistories / 20
	runSeeds(t, defaultFailovers, generateFailovers, simulateFleet)
}

func TestRandomIntendedChangesArrive(t *testing.T) {
	const defaultIntents = defaultHistories / 8
	runSeeds(t, defaultIntents, generateIntents, simulateIntents)
}

func TestRandomSlipsCostNoRecords(t *testing.T) {
	const defaultSlips = defaultHistories / 20
	runSeeds(t, defaultSlips, generateSlips, simulateSlips)
}

func TestRandomOrdinaryWorkIsNeverInTheWay(t *testing.T) {
	const defaultOrdinary = defaultHistories / 4
	runSeeds(t, defaultOrdinary, generateOrdinary, simulateOrdinary)
}

func TestRandomPodsGiveTheSameAnswers(t *testing.T) {
	const defaultPods = defaultHistories / 20
	runSeeds(t, defaultPods, generatePods, simulatePods)
}

func TestRandomCombinedTargetsFollowTheirMembers(t *testing.T) {
	const defaultCombined = defaultHistories / 4
	runSeeds(t, defaultCombined, generateCombined, simulateCombined)
}

func TestRandomWrappedTargetsKeepAllProperties(t *testing.T) {
	const defaultWrapped = defaultHistories / 8
	runSeeds(t, defaultWrapped, generateWrapped, simulate)
}

// runSeeds runs the histories of a number of seeds, and reports the failing ones after it has shrunk them. With -results, it only
// stores the results.
func runSeeds[T any, H anyHistory[T]](
	t *testing.T, defaultCount uint64, generate func(seed uint64) H, simulate func(*testing.T, H, *slog.Logger) []violation,
) {
	t.Helper()
	t.Setenv("POD_NAMESPACE", "dns")
	previousGCPercent := debug.SetGCPercent(400) // the heap is small, and would be collected several times for each history
	defer debug.SetGCPercent(previousGCPercent)
	previousProcs := runtime.GOMAXPROCS(1) // the goroutines mostly wait for each other
	defer runtime.GOMAXPROCS(previousProcs)
	silent := slog.New(slog.DiscardHandler)
	count := cmp.Or(*histories, sampletest.Size(defaultCount))
	reported := 0

	for seed := *firstSeed; seed < *firstSeed+count && reported < *failures; seed++ {
		appendWrites("# %s %d", t.Name(), seed)
		h := generate(seed)
		found := simulate(t, h, silent)
		if *results != "" {
			mustSucceed(appendResult(*results, resultOf(t.Name(), seed, found)))
			continue
		}
		found = slices.DeleteFunc(found, func(v violation) bool { return *only != "" && string(v.property) != *only })
		if len(found) == 0 {
			continue
		}

		reported++
		first := worstOf(found)
		if *noShrink {
			t.Errorf("seed %d violates %q: %s", seed, first.property, first.message)
			continue
		}

		h = shrink(h, func(smaller H) bool {
			found := simulate(t, smaller, silent)
			i := slices.IndexFunc(found, func(v violation) bool { return v.property == first.property })
			if i >= 0 {
				first = found[i] // the report needs the message of the smallest history
			}
			return i >= 0
		})
		t.Errorf("seed %d violates %q: %s\n%s", seed, first.property, first.message, h)
		if *trace {
			simulate(t, h, slog.New(slog.NewTextHandler(os.Stdout, nil)))
		}
	}
}

// worstOf returns the first loss or leak, or else the first violation.
func worstOf(found []violation) violation {
	return found[max(0, slices.IndexFunc(found, violation.isLossOrLeak))]
}

// simulate runs a history, and returns the violations of properties.
func simulate(t *testing.T, h *history, log *slog.Logger) (found []violation) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
		defer cancel()

		s := &settler{cluster: newCluster(ctx, h, log), hosts: h.hosts()}
		r := &run{cluster: s.cluster, hosts: s.hosts, moments: s.settleMoments(ctx)}

		r.checkUnknown() // a missing Gateway or address must not publish an excluded name
		if isShort := len(h.Steps) <= 4; isShort {
			afterLastStep := r.moments[len(h.Steps)].world
			s.checkAddressOnly(ctx, afterLastStep) // compares what an object publishes with its address and without
		}
		r.execute(ctx, r.checkFinalState)
		if !r.hasLostOrLeaked() {
			r.checkTwins(ctx) // repeats the run without things that must have no effect
		}
		found = s.failures
	})
	return found
}

// settleMoments returns the moments of the history: its start, each step, and the end of all faults. For each one, it computes what a new
// webhook would publish: with the faults that make objects incomplete (actual), without them (wanted), and also without names.allow.
func (s *settler) settleMoments(ctx context.Context) (moments []moment) {
	start := step{Wait: 3 * time.Second}
	endOfFaults := step{}
	steps := slices.Concat([]step{start}, s.Steps, []step{endOfFaults})
	for i, w := range s.worlds() {
		unrestricted := w.withOnlyFaults(crdMissing)
		unrestricted.config.Names.Allow = nil
		moments = append(moments, moment{
			world:        w,
			step:         steps[i],
			wanted:       s.settleWithOwners(ctx, w.withOnlyFaults(crdMissing)),
			actual:       s.settleWithOwners(ctx, w.withOnlyFaults(crdMissing, addressLost, objectMissing, statusLags)),
			unrestricted: s.settle(ctx, unrestricted),
		})
	}
	return moments
}
