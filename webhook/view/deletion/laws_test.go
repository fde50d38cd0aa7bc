package deletion

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/sampletest"
)

// The laws compare two histories, so they need no expected result. Their steps are those of play, and letters of findings.

// sequences returns all sequences of up to three findings whose last one the limit can block.
func sequences() (all [][]string) {
	var extend func(prefix []string)
	extend = func(prefix []string) {
		for letter := range strings.SplitSeq("gdfixyph.", "") {
			next := append(slices.Clone(prefix), letter)
			if !strings.ContainsAny(letter, "ph.") {
				all = append(all, next)
			}
			if len(next) < 3 {
				extend(next)
			}
		}
	}
	extend(nil)
	return all
}

// afterBlock returns the history in which six names are blocked with a finding, and the first count of them then go through the steps. The
// others return. The last finding lasts until every delay has ended.
func afterBlock(first string, count int, steps []string) string {
	six := strings.Repeat(first, 6)
	history, now, last := []string{"0 " + six, "4000 " + six}, 4000, ""
	for _, step := range steps {
		if len(step) == 1 {
			now, last = now+100, strings.Repeat(step, count)
			step = fmt.Sprint(now, " ", last)
		}
		history = append(history, step)
	}
	return strings.Join(append(history, fmt.Sprint(now+100, " ", last), fmt.Sprint(now+8000, " ", last)), ", ")
}

// forEachHistory calls check with each finding that can be blocked, and each sequence that can follow.
func forEachHistory(check func(first string, steps []string)) {
	for first := range strings.SplitSeq("gfix", "") {
		for _, steps := range sampletest.Of(sequences()) {
			check(first, steps)
		}
	}
}

// comparer returns a function that fails the test unless two histories end with the same actions.
func comparer(t *testing.T) func(history, other string) {
	t.Helper()
	in, _ := publishedZone(t)
	var lastOther, want string
	return func(history, other string) {
		t.Helper()
		if other != lastOther {
			lastOther, want = other, playIn(t, in, other).actions()
		}
		if got := playIn(t, in, history).actions(); got != want {
			t.Fatalf("%q ends with %s, but %q with %s", history, got, other, want)
		}
	}
}

func inserted(steps []string, at int, more ...string) []string {
	return slices.Insert(slices.Clone(steps), at, more...)
}

// A new leader is a restart, because both only get what the Lease has.
func TestNeitherARestartNorAHoldChangesWhatIsBlocked(t *testing.T) {
	expectSameActions := comparer(t)
	forEachHistory(func(first string, steps []string) {
		for at := range steps {
			for _, interruption := range [][]string{{"restart"}, {"h"}, {"p"}, {"?"}, {"h", "restart", "?"}} {
				expectSameActions(afterBlock(first, 1, inserted(steps, at, interruption...)), afterBlock(first, 1, steps))
			}
		}
	})
}

// The user answers at any time after the listing, and the leader may be too late to discard the confirmation.
func TestAConfirmationOnlyReleasesWhatTheUserHasSeen(t *testing.T) {
	expectSameActions := comparer(t)
	forEachHistory(func(first string, steps []string) {
		hasOtherGround := func(step string) bool {
			return step != "h" && step != "p" && finding(step[0]).Ground != finding(first[0]).Ground
		}
		unconfirmed := afterBlock(first, 6, steps)
		if !slices.ContainsFunc(steps, hasOtherGround) {
			unconfirmed = afterBlock(first, 6, inserted(steps, 0, "limit 1"))
		}
		for at := range len(steps) + 1 {
			confirmed := inserted(inserted(steps, at, "confirm"), 0, "list")
			expectSameActions(afterBlock(first, 6, confirmed), unconfirmed)
			for restart := 2; restart < len(confirmed); restart++ {
				if last := confirmed[restart-1]; len(last) == 1 && restart > at+1 { // the leader has read the confirmation
					expectSameActions(afterBlock(first, 6, inserted(confirmed, restart, "settle", "restart")), unconfirmed)
				}
			}
		}
	})
}

// Some objects vanish, and more of them some seconds later. The first names can be deleted by then, so only the last one is compared.
// Exclusions have no delay and begin no event, so that a name can always be made internal.
func TestAMistakeInTwoStepsIsTreatedLikeOne(t *testing.T) {
	for letter := range strings.SplitSeq("gdfi", "") {
		for _, total := range sampletest.Of([]int{6, 2, 3, 4, 5, 7, 8, 9, 10}) {
			last, all := host(total-1), strings.Repeat(letter, total)
			end := fmt.Sprintf(", 60 %s, 90 %[1]s, 120 %[1]s, 3600 %[1]s, 3700 %[1]s", all)
			isDeleted := play(t, "deleting, 0 "+all+end).isDeleted[last]
			for early := 1; early < total; early++ {
				for _, steps := range []string{"1 B", "29 A, 29 B", "30 A, 30 B", "30 A, 59 B", "10 A, restart, 20 B"} {
					history := strings.NewReplacer("A", all[:early], "B", all).Replace("deleting, 0 A, " + steps + end)
					if play(t, history).isDeleted[last] != isDeleted {
						t.Errorf("%q: the last name is deleted: %t, but in one step: %t", history, !isDeleted, isDeleted)
					}
				}
			}
		}
	}
}
