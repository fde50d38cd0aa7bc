package chain

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// fakeService accepts a request as a whole, unless one of its units is invalid. Then it applies nothing,
// or the units before the invalid one.
type fakeService struct {
	bad            map[string]bool
	appliesPart    bool // applies the units before the invalid one
	failsAfter     int  // number of requests until it fails; 0: never
	made           map[string]bool
	requests       int
	largestRequest int // number of units in the largest request
	refusedAs      error
}

func (p *fakeService) send(units []string) error {
	p.requests++
	p.largestRequest = max(p.largestRequest, len(units))
	if p.failsAfter > 0 && p.requests > p.failsAfter {
		return errors.New("connection refused")
	}
	for i, u := range units {
		if p.bad[u] {
			if p.appliesPart {
				p.apply(units[:i])
			}
			return p.refusedAs
		}
	}
	p.apply(units)
	return nil
}

func (p *fakeService) apply(units []string) {
	for _, u := range units {
		p.made[u] = true
	}
}

func (p *fakeService) left(units []string) []string {
	return slices.DeleteFunc(slices.Clone(units), func(u string) bool { return p.made[u] })
}

// With any invalid units and failures, each unit is applied, rejected or not tried. Only invalid ones are rejected, and the number of
// requests is limited.
func TestEveryUnitIsAppliedRejectedOrUntried(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var units []string
		for i := range rapid.IntRange(1, 400).Draw(t, "units") {
			units = append(units, fmt.Sprint("u", i))
		}
		p := &fakeService{
			bad:         map[string]bool{},
			made:        map[string]bool{},
			appliesPart: rapid.Bool().Draw(t, "stops"),
			failsAfter:  rapid.IntRange(0, 30).Draw(t, "after"),
			refusedAs:   &statusError{status: rapid.SampledFrom([]int{http.StatusBadRequest, http.StatusInternalServerError}).Draw(t, "status")},
		}
		for _, u := range rapid.SliceOfDistinct(rapid.SampledFrom(units), rapid.ID).Draw(t, "bad") {
			p.bad[u] = true
		}
		suspected := rapid.SliceOfDistinct(rapid.SampledFrom(append(units, "gone")), rapid.ID).Draw(t, "suspected")
		d := &delivery{send: p.send}
		if rapid.Bool().Draw(t, "reads again") {
			d.remaining = p.left
		}
		size := rapid.IntRange(1, 500).Draw(t, "size")
		d.fit = func(units []string) int { return min(size, len(units)) }

		d.run(units, search{suspects: suspected})
		for _, u := range units {
			refused := d.rejected[u] != nil
			isWronglyRefused := refused && !p.bad[u]
			isLost := !refused && d.end == nil && !p.made[u]
			isWronglyMade := p.made[u] && p.bad[u]
			if isWronglyRefused || isLost || isWronglyMade {
				t.Fatalf("%s: bad %v, made %v, refused %v, end %v", u, p.bad[u], p.made[u], refused, d.end)
			}
		}
		if d.rejections > maxRejections || p.largestRequest > size {
			t.Fatalf("%d rejected requests, the largest with %d of %d units", d.rejections, p.largestRequest, size)
		}
		if p.failsAfter == 0 && len(p.bad) == 0 && d.end != nil {
			t.Fatalf("nothing is bad, but not all were sent: %v", d.end)
		}
	})
}

// After repeated calls, all valid units are applied, and all invalid ones are known, even if there is only time for one request in each.
func TestRepeatedDeliveriesConverge(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var units []string
		for i := range rapid.IntRange(1, 300).Draw(t, "units") {
			units = append(units, fmt.Sprint("u", i))
		}
		p := &fakeService{
			bad:         map[string]bool{},
			made:        map[string]bool{},
			appliesPart: rapid.Bool().Draw(t, "stops"),
			refusedAs:   &statusError{status: http.StatusInternalServerError},
		}
		for _, u := range rapid.SliceOfNDistinct(rapid.SampledFrom(units), 0, 60, rapid.ID).Draw(t, "bad") {
			p.bad[u] = true
		}
		calls := 40
		if rapid.Bool().Draw(t, "slow") {
			const callsPerBadUnit = 20
			p.failsAfter = 1
			calls += callsPerBadUnit * len(p.bad)
		}

		var last search
		for range calls {
			p.requests = 0
			d := &delivery{send: p.send, remaining: p.left}
			last = d.run(p.left(units), last)
		}

		known := len(last.suspects)
		for _, g := range last.groups {
			if len(g) > 0 {
				known++
			}
		}
		if left := p.left(units); len(left) != len(p.bad) || known != len(p.bad) {
			t.Fatalf("%d of %d units are left, %d are bad, %d known: %v", len(left), len(units), len(p.bad), known, last)
		}
	})
}
