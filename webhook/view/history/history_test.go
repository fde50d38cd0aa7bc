package history_test

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/view/history"
)

// The memory is limited, even if all names change repeatedly, and each to another address.
func TestMemoryIsLimited(t *testing.T) {
	const (
		names     = 100_000
		rounds    = 5
		mebibyte  = 1 << 20
		maxMemory = 80 * mebibyte
	)
	memoryInUse := func() int {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	address := func(round, i int) []string { return []string{fmt.Sprintf("10.%d.%d.%d", round, i/256, i%256)} }

	before := memoryInUse()
	h := history.New()
	for round := range rounds {
		for i := range names {
			h.Note("public", fmt.Sprintf("host%d.example.org", i), history.Change{
				Time: time.Unix(int64(round), 0), Op: "update", Type: "A", Old: address(round, i), New: address(round+1, i),
				By: "hub", Why: "keep by rule 1",
			})
		}
	}

	if got := memoryInUse() - before; got > maxMemory {
		t.Errorf("%d MiB are in use, want at most %d", got/mebibyte, maxMemory/mebibyte)
	}
	lastAddress := address(rounds, names-1)[0]
	if got := h.Of("public", "host99999.example.org"); len(got) == 0 || got[0].New[0] != lastAddress {
		t.Errorf("got the changes %+v, want the last one", got)
	}
}

func TestTheLastFiveChangesAreKept(t *testing.T) {
	const kept = 5
	one, two := []string{"198.51.100.1"}, []string{"198.51.100.1", "198.51.100.2"}
	h := history.New()
	var want []history.Change
	for i, c := range []history.Change{
		{Op: "create", New: one},
		{Op: "delete", Old: one},
		{Op: "create", New: two},
		{Op: "update", Old: two, New: one},
		{Op: "update", Old: one, New: two},
		{Op: "update", Old: two[:1], New: two[1:]},
		{Op: "delete", Old: two},
	} {
		c.Time = time.Unix(int64(i), 0).UTC()
		c.Type = "A"
		c.By = "hub"
		c.Why = "keep by rule 1"
		h.Note("public", "www.example.org", c)
		h.Note("private", "www.example.org", history.Change{Op: "create", New: two})
		want = slices.Insert(want, 0, c)
		if len(want) > kept {
			want = want[:kept]
		}
		if got := h.Of("public", "www.example.org"); !reflect.DeepEqual(got, want) {
			t.Errorf("after change %d: got %+v, want %+v", i, got, want)
		}
	}
}

// After 100,000 other names, a name still has its changes, and the next one is added to them.
func TestOlderNamesKeepTheirChanges(t *testing.T) {
	h := history.New()
	for i := range 100_001 {
		h.Note("public", fmt.Sprintf("host%d.example.org", i), history.Change{Op: "create"})
	}
	h.Note("public", "host0.example.org", history.Change{Op: "update"})
	if got := h.Of("public", "host0.example.org"); len(got) != 2 || got[0].Op != "update" || got[1].Op != "create" {
		t.Errorf("got the changes %+v, want update and create", got)
	}
	if got := h.Of("public", "host1.example.org"); len(got) != 1 {
		t.Errorf("got the changes %+v, want one", got)
	}
}
