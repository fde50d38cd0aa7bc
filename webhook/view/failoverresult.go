package view

import (
	"fmt"
	"time"

	"github.com/spokedns/spokedns/webhook/view/problem"
)

// failoverResult is how a failover has ended.
type failoverResult struct {
	Moved
	err error
	at  time.Time
}

// problems returns what the last failover has left undone. A synchronization that has begun after it makes the remaining changes, and
// their failures are problems of their zones.
func (f *failover) problems(synchronizedAt time.Time) (all []problem.Problem) {
	last := f.last.Load()
	if last == nil {
		return nil
	}
	if last.Left > 0 { // the cause remains after external-dns has updated these records
		all = append(all, problem.Problem{Kind: problem.FailoverIncomplete, Message: fmt.Sprintf("%d records only get a new address at "+
			"external-dns's next synchronization, because their owner or prefix does not match externalDNS in the configuration", last.Left)})
	}
	switch {
	case synchronizedAt.After(last.at):
	case last.err != nil:
		all = append(all, problem.Problem{Kind: problem.FailoverFailed, Failure: "error", Message: fmt.Sprintf("not all names could be "+
			"changed to the site's new address at once; external-dns updates the rest at its next synchronization: %v", last.err)})
	case last.Put:
		all = append(all, problem.Problem{Kind: problem.FailoverPutOff, Failure: "put_off", Message: fmt.Sprintf(
			"the site's address changes too often, so %d records are updated at external-dns's next synchronization", last.Records)})
	}
	return all
}
