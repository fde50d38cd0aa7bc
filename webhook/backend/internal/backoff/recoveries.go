package backoff

import "sync/atomic"

// Recoveries counts the units that a service has accepted unchanged after a temporary error. Each shows that an outage or a period of the
// rate limit has ended. All zones of the service share the count. The zero value is ready to use. It is safe for concurrent use.
type Recoveries struct{ count atomic.Uint64 }

func (r *Recoveries) note() {
	if r != nil {
		r.count.Add(1)
	}
}

func (r *Recoveries) load() uint64 {
	if r == nil {
		return 0
	}
	return r.count.Load()
}
