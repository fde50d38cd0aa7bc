package reread_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/view/reread"
)

func TestObstaclesAreReadSoonAndThenLessOften(t *testing.T) {
	var s reread.Schedule[string]
	var seconds []int
	for second := range 260 {
		switch {
		case second < 200:
			s.Set(map[string]bool{"www": true})
		case second < 210:
			s.Set(map[string]bool{"www": true, "shop": true})
		default:
			s.Set(nil)
		}
		if len(s.TakeDue(time.Unix(int64(second), 0))) > 0 {
			seconds = append(seconds, second)
		}
	}
	if got, want := fmt.Sprint(seconds), "[0 4 12 28 60 105 150 195 200 204]"; got != want {
		t.Errorf("the obstacles are read in the seconds %s, want %s", got, want)
	}
}

func TestALastingObstacleIsReadAlmostOnceAMinute(t *testing.T) {
	var s reread.Schedule[string]
	var readsByHour [3]int
	for second := range 3 * 3600 {
		s.Set(map[string]bool{"www": true})
		readsByHour[second/3600] += len(s.TakeDue(time.Unix(int64(second), 0)))
	}
	if reads := readsByHour[2]; reads < 55 || reads > 56 {
		t.Errorf("%d reads in an hour, want 55 or 56", reads)
	}
}
