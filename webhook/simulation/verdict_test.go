package simulation

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// make simulate runs its histories in several processes, which append their results to one file. A last process judges that file.

// historiesPerAcceptedFailure limits the rate of failures that neither lose nor leak a name.
const historiesPerAcceptedFailure = 5000

func TestMain(m *testing.M) {
	flag.Parse()
	if !*verdict {
		m.Run()
		return
	}
	if err := judgeFile(os.Stdout, *results, flag.Args(), *firstSeed, *histories); err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		os.Exit(1) //nolint:forbidigo // TestMain is the main function of the tests
	}
}

// historyID identifies a random history.
type historyID struct {
	Test string
	Seed uint64
}

// command returns the command that repeats and shrinks the history.
func (id historyID) command() string {
	return fmt.Sprintf("go test ./webhook/simulation -run=%s -first=%d -histories=1", id.Test, id.Seed)
}

// result is the outcome of a history that has run to its end.
type result struct {
	historyID
	Failure      string // the worst violation; empty if the history has passed
	IsLossOrLeak bool
}

func resultOf(test string, seed uint64, found []violation) result {
	r := result{historyID: historyID{test, seed}}
	if len(found) > 0 {
		worst := worstOf(found)
		r.Failure = fmt.Sprintf("violates %q: %s", worst.property, worst.message)
		r.IsLossOrLeak = worst.isLossOrLeak()
	}
	return r
}

// appendResult needs only one write, so the lines of several processes do not mix.
func appendResult(path string, r result) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(file).Encode(r), file.Close())
}

func readResults(path string) (map[historyID]result, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	all := map[historyID]result{}
	for line := range strings.Lines(string(content)) {
		var r result
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all[r.historyID] = r
	}
	return all, nil
}

// judgeFile prints each failure among the histories that the tests had to run, and returns the verdict.
func judgeFile(out io.Writer, path string, tests []string, first, count uint64) error {
	all, err := readResults(path)
	if err != nil {
		return err
	}
	var sum tally
	for _, test := range tests {
		for seed := first; seed < first+count; seed++ {
			id := historyID{test, seed}
			r, hasEnded := all[id]
			switch {
			case !hasEnded:
				sum.unfinished++
				// A process runs its seeds in order, so only the first seed of a gap can be the cause.
				if _, startsGap := all[historyID{test, seed - 1}]; startsGap || seed == first {
					fmt.Fprintf(out, "seed %d has no result\n    %s\n", seed, id.command())
				}
			case r.IsLossOrLeak:
				sum.lostOrLeaked++
				fmt.Fprintf(out, "seed %d loses or leaks a name, and %s\n    %s\n", seed, r.Failure, id.command())
			case r.Failure != "":
				sum.otherFailures++
				fmt.Fprintf(out, "seed %d %s\n    %s\n", seed, r.Failure, id.command())
			default:
				sum.passed++
			}
		}
	}
	fmt.Fprintf(out, "passed: %d; lost or leaked a name: %d; other failures: %d; without a result: %d\n",
		sum.passed, sum.lostOrLeaked, sum.otherFailures, sum.unfinished)
	return sum.verdict()
}

// tally counts the histories of a whole run by their outcome.
type tally struct{ passed, lostOrLeaked, otherFailures, unfinished int }

// verdict returns why a run has failed, or nil.
func (t tally) verdict() error {
	switch {
	case t.lostOrLeaked > 0:
		return errors.New("a name was lost or leaked")
	case t.unfinished > 0:
		return errors.New("a process has crashed or timed out before its last history")
	case t.otherFailures*historiesPerAcceptedFailure > t.passed+t.otherFailures:
		return fmt.Errorf("more than one history in %d has failed", historiesPerAcceptedFailure)
	case t.passed == 0:
		return errors.New("no history has run")
	}
	return nil
}

func TestVerdict(t *testing.T) {
	for sum, isAccepted := range map[tally]bool{
		{}:                                 false,
		{passed: 1}:                        true,
		{passed: 4998, otherFailures: 1}:   false,
		{passed: 4999, otherFailures: 1}:   true,
		{passed: 9997, otherFailures: 2}:   false,
		{passed: 9998, otherFailures: 2}:   true,
		{passed: 100_000, lostOrLeaked: 1}: false,
		{passed: 100_000, unfinished: 1}:   false,
	} {
		if err := sum.verdict(); (err == nil) != isAccepted {
			t.Errorf("%+v: the verdict is %v, want accepted: %v", sum, err, isAccepted)
		}
	}
}

func TestEachFailureIsPrintedWithItsCommand(t *testing.T) {
	path := filepath.Join(t.TempDir(), "results")
	wrongState, gap := violation{truthful, "wrong state"}, violation{noGap, "gone"}
	for seed, found := range map[uint64][]violation{7: nil, 8: {wrongState}, 9: {wrongState, gap}} {
		mustSucceed(appendResult(path, resultOf("TestA", seed, found)))
	}

	var out strings.Builder
	err := judgeFile(&out, path, []string{"TestA"}, 7, 5)
	const want = `seed 8 violates "explain tells the truth": wrong state
    go test ./webhook/simulation -run=TestA -first=8 -histories=1
seed 9 loses or leaks a name, and violates "no gap": gone
    go test ./webhook/simulation -run=TestA -first=9 -histories=1
seed 10 has no result
    go test ./webhook/simulation -run=TestA -first=10 -histories=1
passed: 1; lost or leaked a name: 1; other failures: 1; without a result: 2
`
	if err == nil || out.String() != want {
		t.Errorf("the verdict is %v, and the output\n%s", err, &out)
	}
}

func TestThePrintedCommandRepeatsOneHistory(t *testing.T) {
	id := historyID{"TestRandomFleetsKeepAllProperties", 3}
	path := filepath.Join(t.TempDir(), "results")
	// go test would link this program again, and pass it these flags.
	flags := strings.Replace(id.command(), "go test ./webhook/simulation -run", "-test.run", 1)
	args := slices.Concat(strings.Fields(flags), []string{"-results=" + path})
	if output, err := exec.CommandContext(t.Context(), must(os.Executable()), args...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	if all := must(readResults(path)); len(all) != 1 || all[id].historyID != id {
		t.Errorf("the results are %v, want only that of %v", all, id)
	}
}
