package chain

import "time"

const (
	// minChanges is the size of the first request, and the lowest limit for later ones.
	minChanges = 10
	// maxGrowth limits a request to a multiple of the size of an earlier request that was fast enough, because rate limits often permit
	// bursts.
	maxGrowth = 16
)

// pace determines the size of requests from the speed of the service. Most providers call their service once for each value, and cannot
// respond any more after their own timeout.
type pace struct {
	timeout          time.Duration
	changes          int           // the maximum size of the next request
	smallRequestTime time.Duration // how long the last request with at most minChanges took
}

func newPace(timeout time.Duration) pace { return pace{timeout: timeout, changes: minChanges} }

// goal returns how long a request should take. If even small requests are slow, the provider has a fixed cost, such as a listing of its
// own, and requests must still be able to grow.
func (p pace) goal() time.Duration {
	withRoomToGrow := p.smallRequestTime * 3 / 2
	return max(p.timeout/2, withRoomToGrow)
}

// after returns the pace after a request with that many changes. If not all changes were made, the request size can only shrink.
func (p pace) after(changes int, took time.Duration, made bool) pace {
	if made && changes <= minChanges {
		p.smallRequestTime = took
	}
	// affordable is the number of changes that would take as long as the goal, at the speed of this request.
	growth := float64(p.goal()) / float64(max(took, time.Nanosecond))
	affordable := int(min(growth, maxGrowth) * float64(changes))
	switch {
	case took > p.goal():
		reduced := min(p.changes, affordable)
		p.changes = max(minChanges, reduced)
	case made:
		p.changes = max(p.changes, affordable)
	}
	return p
}
