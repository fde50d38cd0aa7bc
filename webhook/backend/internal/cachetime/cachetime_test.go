package cachetime_test

import (
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend/internal/cachetime"
)

func TestOf(t *testing.T) {
	for name, c := range map[string]struct {
		cache time.Duration
		cost  cachetime.Cost
		want  string
	}{
		"before the first listing":     {setting.Automatic, cachetime.Cost{}, "1m15s"},
		"a small zone":                 {setting.Automatic, cachetime.Cost{Pages: 1, Zones: 1, Took: time.Second}, "1m15s"},
		"two pages":                    {setting.Automatic, cachetime.Cost{Pages: 2}, "5m0s"},
		"three pages":                  {setting.Automatic, cachetime.Cost{Pages: 3}, "11m15s"},
		"a large zone":                 {setting.Automatic, cachetime.Cost{Pages: 4}, "19m0s"},
		"four zones":                   {setting.Automatic, cachetime.Cost{Zones: 4}, "5m0s"},
		"many zones":                   {setting.Automatic, cachetime.Cost{Zones: 200, Round: 40 * time.Second}, "19m0s"},
		"more than the rate allows":    {setting.Automatic, cachetime.Cost{Zones: 3000, Round: 10 * time.Minute}, "40m0s"},
		"a slow service":               {setting.Automatic, cachetime.Cost{Took: 30 * time.Second}, "5m0s"},
		"no cache":                     {0, cachetime.Cost{Pages: 50, Zones: 3, Took: time.Minute}, "0s"},
		"a long setting":               {time.Hour, cachetime.Cost{}, "1h0m0s"},
		"a setting that cannot be met": {0, cachetime.Cost{Zones: 200, Round: 40 * time.Second}, "2m40s"},
	} {
		if got := cachetime.Of(c.cache, c.cost).String(); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func drawCost(t *rapid.T, least cachetime.Cost) cachetime.Cost {
	return cachetime.Cost{
		Pages: rapid.IntRange(least.Pages, math.MaxInt).Draw(t, "pages"),
		Zones: rapid.IntRange(least.Zones, math.MaxInt).Draw(t, "zones"),
		Took:  time.Duration(rapid.Int64Min(int64(least.Took)).Draw(t, "took")),
	}
}

func TestTheAutomaticTimeGrowsWithTheCostWithinItsLimits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cost := drawCost(t, cachetime.Cost{})
		cheap, expensive := cachetime.Of(setting.Automatic, cost), cachetime.Of(setting.Automatic, drawCost(t, cost))
		if cheap <= time.Minute || cheap > expensive || expensive > 19*time.Minute {
			t.Errorf("got %s, and %s for a higher cost", cheap, expensive)
		}
	})
}

func TestASettingIsKept(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cache := time.Duration(rapid.Int64Min(0).Draw(t, "cache"))
		if got := cachetime.Of(cache, drawCost(t, cachetime.Cost{})); got != cache {
			t.Errorf("got %s", got)
		}
	})
}
