package immediate

import (
	"fmt"
	"time"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/write"
)

const (
	// The limit for each cause. Above it, a line probably flaps, or two controllers overwrite each other's address.
	changeInterval, changeBurst = time.Minute, 3
	// minAttempts is how often a failed change is tried even if external-dns synchronizes. Connections often fail while an address changes.
	minAttempts = 5
)

// cause is the state of the changes for one target, or for the object of one host.
type cause struct {
	limit      *rate.Limiter
	postponed  int                 // the number of changes that wait for the limit
	isFlapping bool                // changes have waited since the limit last had room
	due        map[record][]string // the values that the last attempt was to replace; the target may have forgotten them by the next one
	left       []Name              // see job.left
	at         time.Time

	err      error // of the last attempt
	attempts int   // the failed ones in a row, while another one is due
	hasPaid  bool  // these attempts have been counted by the limit
}

// causes are those of one kind, by name.
type causes map[string]*cause

// of returns a cause, and adds it if it is new.
func (all *causes) of(name string) *cause {
	if *all == nil {
		*all = causes{}
	}
	if (*all)[name] == nil {
		(*all)[name] = &cause{limit: rate.NewLimiter(rate.Every(changeInterval), changeBurst)}
	}
	return (*all)[name]
}

// isOpen reports whether changes are postponed, or must be tried again.
func (c *cause) isOpen() bool { return c.postponed > 0 || c.attempts > 0 }

// mustWait reports whether the postponed changes cannot be made yet.
func (c *cause) mustWait() bool { return c.postponed > 0 && c.limit.Tokens() < 1 }

// admit reports whether some changes may be made now, and counts them as one.
func (c *cause) admit(changes int, left []Name) bool {
	c.isFlapping = c.postponed > 0 || c.isFlapping && c.limit.Tokens() < 1
	c.hasPaid = changes > 0 && (c.hasPaid || c.limit.Allow())
	c.postponed, c.left = 0, left
	if !c.hasPaid && changes > 0 {
		c.postponed, c.isFlapping = changes, true
	}
	return c.postponed == 0
}

// end stores the result of an attempt. After minAttempts, a failed change is left to external-dns, if that synchronizes.
func (c *cause) end(entries []*write.Entry, err error, synchronizedAt time.Time) {
	if c.attempts++; err == nil || c.attempts >= minAttempts && synchronizedAt.After(c.at) {
		c.attempts, c.hasPaid = 0, false
	}
	c.due = map[record][]string{}
	for i := 0; i < len(entries) && c.isOpen(); i++ {
		c.due[record{entries[i].View.Name, entries[i].Key}] = entries[i].Old.Values
	}
	c.err, c.at = err, time.Now()
}

// problems returns what the last attempt has left undone. A synchronization that has begun after it makes the remaining changes, and
// their failures are problems of their zones.
func (c *cause) problems(target string, synchronizedAt time.Time) (all []problem.Problem) {
	if len(c.left) > 0 {
		all = append(all, problem.Problem{Kind: problem.FailoverIncomplete, Message: fmt.Sprintf("%d records still have a former address of "+
			"target %s, because their owner or prefix does not match externalDNS in the configuration", len(c.left), target)})
	}
	switch {
	case synchronizedAt.After(c.at):
	case c.err != nil:
		all = append(all, problem.Problem{Kind: problem.FailoverFailed, Failure: "error", Message: fmt.Sprintf("not all names could be "+
			"changed to the new address of target %s at once; the webhook or external-dns tries again: %v", target, c.err)})
	case c.postponed > 0 || c.isFlapping && c.limit.Tokens() < 1:
		all = append(all, problem.Problem{Kind: problem.FailoverPutOff, Failure: "put_off", Message: "the address of target " + target +
			" changes too often, so the webhook itself updates its records only once a minute"})
	}
	return all
}
