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

func (service *fakeService) send(units []string) error {
	service.requests++
	service.largestRequest = max(service.largestRequest, len(units))
	if service.failsAfter > 0 && service.requests > service.failsAfter {
		return errors.New("connection refused")
	}
	for i, u := range units {
		if service.bad[u] {
			if service.appliesPart {
				service.apply(units[:i])
			}
			return service.refusedAs
		}
	}
	service.apply(units)
	return nil
}

func (service *fakeService) apply(units []string) {
	for _, u := range units {
		service.made[u] = true
	}
}

func (service *fakeService) left(units []string) []string {
	return slices.DeleteFunc(slices.Clone(units), func(u string) bool { return service.made[u] })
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
		service := &fakeService{
			bad:         map[string]bool{},
			made:        map[string]bool{},
			appliesPart: rapid.Bool().Draw(t, "stops"),
			failsAfter:  rapid.IntRange(0, 30).Draw(t, "after"),
			refusedAs:   &statusError{status: rapid.SampledFrom([]int{http.StatusBadRequest, http.StatusInternalServerError}).Draw(t, "status")},
		}
		for _, u := range rapid.SliceOfDistinct(rapid.SampledFrom(units), rapid.ID).Draw(t, "bad") {
			service.bad[u] = true
		}
		// An earlier search has left suspects, which may include a unit that is no longer requested.
		suspected := rapid.SliceOfDistinct(rapid.SampledFrom(append(units, "gone")), rapid.ID).Draw(t, "suspected")
		d := &delivery{send: service.send}
		if rapid.Bool().Draw(t, "reads again") {
			d.remaining = service.left
		}
		size := rapid.IntRange(1, 500).Draw(t, "size")
		d.fit = func(units []string) int { return min(size, len(units)) }

		d.run(units, search{suspects: suspected})
		for _, u := range units {
			refused := d.rejected[u] != nil
			isWronglyRefused := refused && !service.bad[u]
			isLost := !refused && d.stopReason == nil && !service.made[u]
			isWronglyMade := service.made[u] && service.bad[u]
			if isWronglyRefused || isLost || isWronglyMade {
				t.Fatalf("%s: bad %v, made %v, refused %v, end %v", u, service.bad[u], service.made[u], refused, d.stopReason)
			}
		}
		if d.rejections > maxRejections || service.largestRequest > size {
			t.Fatalf("%d rejected requests, the largest with %d of %d units", d.rejections, service.largestRequest, size)
		}
		if service.failsAfter == 0 && len(service.bad) == 0 && d.stopReason != nil {
			t.Fatalf("nothing is bad, but not all were sent: %v", d.stopReason)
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
		service := &fakeService{
			bad:         map[string]bool{},
			made:        map[string]bool{},
			appliesPart: rapid.Bool().Draw(t, "stops"),
			refusedAs:   &statusError{status: http.StatusInternalServerError},
		}
		for _, u := range rapid.SliceOfNDistinct(rapid.SampledFrom(units), 0, 60, rapid.ID).Draw(t, "bad") {
			service.bad[u] = true
		}
		calls := 40
		if rapid.Bool().Draw(t, "slow") {
			const callsPerBadUnit = 20
			service.failsAfter = 1 // one request in each call
			calls += callsPerBadUnit * len(service.bad)
		}

		var last search
		for range calls {
			service.requests = 0
			d := &delivery{send: service.send, remaining: service.left}
			last = d.run(service.left(units), last)
		}

		// Each invalid unit must be isolated: as a suspect, or in a group that still waits for its request.
		known := len(last.suspects)
		for _, g := range last.groups {
			if len(g) > 0 {
				known++
			}
		}
		if left := service.left(units); len(left) != len(service.bad) || known != len(service.bad) {
			t.Fatalf("%d of %d units are left, %d are bad, %d known: %v", len(left), len(units), len(service.bad), known, last)
		}
	})
}
