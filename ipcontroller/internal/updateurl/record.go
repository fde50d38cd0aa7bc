package updateurl

import (
	"fmt"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	firstRetry   = 30 * time.Second // longer than a call and the writes around it, so that a new leader waits for the result
	usualRetry   = 5 * time.Minute
	manyAttempts = 100              // eight hours of them, after which the cause is more likely a wrong login than an outage
	lastRetry    = 15 * time.Minute // after manyAttempts
	unclearRetry = 6 * time.Hour    // the longest delay if the service may count each attempt as an update without a change
)

// record is what is stored about the last call of a URL, or of a part of it. The zero value is a URL that was never called.
type record struct {
	Fingerprint string    `json:"fingerprint"`
	Addresses   addresses `json:"addresses"`
	At          time.Time `json:"at"`
	Attempts    int       `json:"attempts"`          // since the last accepted call; includes this one
	Unclear     int       `json:"unclear,omitempty"` // how many of them in a row had an unclear response
	result
	OfAccount bool     `json:"ofAccount,omitempty"` // the refusal concerns all hosts
	Hosts     []result `json:"hosts,omitempty"`     // in the order of the URL, if the service has refused some of them
	Told      []string `json:"told,omitempty"`      // the failures of other URLs that this one has reported
}

// result is the stored form of an outcome.
type result struct {
	State State  `json:"state"`
	Why   string `json:"why,omitempty"`
	Pause int64  `json:"pauseSeconds,omitempty"` // time after At in which not even a new address is sent
}

func (o outcome) result() result { return result{o.state, o.why, seconds(o.pause)} }

// of returns the record if it is about this request, and otherwise that of a URL that was never called.
func (r record) of(fingerprint string) record {
	if r.Fingerprint != fingerprint {
		return record{Fingerprint: fingerprint}
	}
	return r
}

// ofHost returns what the record of a call for several hosts says about one of them.
func (r record) ofHost(i int) record {
	if i >= len(r.Hosts) {
		return record{Fingerprint: r.Fingerprint}
	}
	return record{Fingerprint: r.Fingerprint, Addresses: r.Addresses, At: r.At, Attempts: 1, result: r.Hosts[i]}
}

// isDue reports whether the URL must be called now with these addresses. With a refresh of 0, unchanged addresses are never sent again.
func (r record) isDue(a addresses, refresh time.Duration, now time.Time) bool {
	age := now.Sub(r.At) // negative if a clock was wrong
	switch r.State {
	case Refused:
		return false
	case Accepted:
		return a.addsTo(r.Addresses) || refresh > 0 && (age >= refresh || age < -day)
	case Calling, Failed:
		return age < -outagePause || !now.Before(r.nextAttempt(a))
	}
	return true
}

// nextAttempt returns when a call with these addresses follows one that has failed. A new address does not wait for the backoff, because
// it usually ends the outage that caused the failures.
func (r record) nextAttempt(a addresses) time.Time {
	delay := time.Duration(r.Pause) * time.Second
	if a.addsTo(r.Addresses) {
		return r.At.Add(delay)
	}
	if r.Attempts > manyAttempts {
		delay = max(delay, lastRetry)
	}
	if r.Unclear > 0 {
		delay = max(delay, sleep.Doubled(firstRetry, unclearRetry, r.Unclear-1))
	}
	return r.At.Add(max(delay, sleep.Doubled(firstRetry, usualRetry, r.Attempts-1)))
}

// begin returns the record of a call that starts now.
func (r record) begin(a addresses, now time.Time) record {
	next := record{Fingerprint: r.Fingerprint, Addresses: a, At: now.UTC(), Attempts: 1, Told: r.Told}
	next.State, next.Pause = Calling, seconds(firstRetry)
	if r.State == Failed || r.State == Calling {
		next.Attempts, next.Unclear = r.Attempts+1, r.Unclear
	}
	return next
}

// end returns the record of a call that has ended now.
func (r record) end(o outcome, now time.Time) record {
	r.At, r.result, r.OfAccount = now.UTC(), o.result(), o.ofAccount
	if r.Unclear++; !o.isUnclear {
		r.Unclear = 0
	}
	for _, host := range o.hosts {
		r.Hosts = append(r.Hosts, host.result())
	}
	return r
}

// seconds rounds a duration up.
func seconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

// status describes the record while the site has these addresses.
func (r record) status(a addresses) Status {
	const format = "2006-01-02 15:04:05 UTC"
	switch {
	case r.State == Refused:
		return Status{Refused, r.Why + "; that is not sent again until the Secret changes"}
	case r.State == Failed:
		return Status{Failed, fmt.Sprintf("%s; the next attempt is at %s", r.Why, r.nextAttempt(a).UTC().Format(format))}
	case r.State == Calling && r.Attempts > 1:
		return Status{Failed, fmt.Sprintf("attempt %d has started", r.Attempts)}
	case r.State == Calling:
		return Status{Calling, "the call for " + r.Addresses.String() + " has started"}
	}
	return Status{Accepted, fmt.Sprintf("called for %s at %s: %s", r.Addresses, r.At.UTC().Format(format), r.Why)}
}
