package updateurl

import (
	"fmt"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	firstRetry = 30 * time.Second // longer than a call and the writes around it, so that a new leader waits for the result
	lastRetry  = 30 * time.Minute
)

// record is what is stored about the last call of a URL. The zero value is a URL that was never called.
type record struct {
	Fingerprint string    `json:"fingerprint"`
	Addresses   addresses `json:"addresses"`
	At          time.Time `json:"at"`
	State       State     `json:"state"`
	Why         string    `json:"why,omitempty"`
	Attempts    int       `json:"attempts"`               // since the last accepted call; includes this one
	Pause       int64     `json:"pauseSeconds,omitempty"` // time after At in which not even a new address is sent
}

// of returns the record if it is about this request, and otherwise that of a URL that was never called.
func (r record) of(fingerprint string) record {
	if r.Fingerprint != fingerprint {
		return record{Fingerprint: fingerprint}
	}
	return r
}

// isDue reports whether the URL must be called now with these addresses.
func (r record) isDue(a addresses, now time.Time) bool {
	switch r.State {
	case Refused:
		return false
	case Accepted:
		hasLostIPv6 := a == addresses{IPv4: r.Addresses.IPv4} // the service keeps the last address, as DNS does
		return a != r.Addresses && !hasLostIPv6
	case Calling, Failed:
		isFromWrongClock := r.At.Sub(now) > lastRetry
		return isFromWrongClock || !now.Before(r.nextAttempt(a))
	}
	return true
}

// nextAttempt returns when a call with these addresses follows one that has failed. A new address does not wait for the backoff, because
// it usually ends the outage that caused the failures.
func (r record) nextAttempt(a addresses) time.Time {
	delay := time.Duration(r.Pause) * time.Second
	if a == r.Addresses {
		delay = max(delay, sleep.Doubled(firstRetry, lastRetry, r.Attempts-1))
	}
	return r.At.Add(delay)
}

// begin returns the record of a call that starts now.
func (r record) begin(a addresses, now time.Time) record {
	next := record{Fingerprint: r.Fingerprint, Addresses: a, At: now.UTC(), State: Calling, Attempts: 1, Pause: seconds(firstRetry)}
	if r.State == Failed || r.State == Calling {
		next.Attempts = r.Attempts + 1
	}
	return next
}

// end returns the record of a call that has ended now.
func (r record) end(o outcome, now time.Time) record {
	r.At, r.State, r.Why, r.Pause = now.UTC(), o.state, o.why, seconds(o.pause)
	return r
}

// seconds rounds a duration up.
func seconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

// status describes the record while the site has these addresses.
func (r record) status(a addresses, now time.Time) Status {
	const format = "2006-01-02 15:04:05 UTC"
	switch {
	case r.State == Refused:
		return Status{Refused, r.Why + "; there is no further call until the Secret changes"}
	case r.State == Failed:
		return Status{Failed, fmt.Sprintf("%s; the next attempt is at %s", r.Why, r.nextAttempt(a).UTC().Format(format))}
	case r.State == Calling && r.Attempts > 1:
		return Status{Failed, fmt.Sprintf("attempt %d has started", r.Attempts)}
	case r.State == Calling:
		return Status{Calling, "the call for " + r.Addresses.String() + " has started"}
	case r.isDue(a, now):
		return Status{Waiting, "a call for " + a.String() + " is due"}
	}
	return Status{Accepted, fmt.Sprintf("called for %s at %s: %s", r.Addresses, r.At.UTC().Format(format), r.Why)}
}
