package write

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Failure is an error of one or more changes.
type Failure struct {
	Entry *Entry
	Kind  backend.Kind
	Err   error
}

// ViewName returns the view of the change, or "" if it is in none.
func (f *Failure) ViewName() string {
	if f.Entry.View == nil {
		return ""
	}
	return f.Entry.View.Name
}

// describe returns the view, the record, the error and its kind.
func (f *Failure) describe() string {
	prefix := ""
	if name := f.ViewName(); name != "" {
		prefix = "view " + name + ": "
	}
	if _, namesRecord := errors.AsType[*backend.Error](f.Err); !namesRecord {
		prefix += f.Entry.Key.String() + ": "
	}
	return fmt.Sprintf("%s%v (%s)", prefix, f.Err, f.Kind)
}

// Origin is what has caused a set of changes.
type Origin int8

// The origins of changes.
const (
	FromPlan     Origin = iota // everything that external-dns requests
	FromWebhook                // new names and new addresses, which do not wait for external-dns
	fromClusters               // the records of all clusters; see Writer.WriteShared
)

// Outcome collects the failures of a set of changes. Other packages may only read it while no changes are being made.
type Outcome struct {
	Origin  Origin
	logging queue // logs the batches

	mu       sync.Mutex
	Failures []*Failure
	entries  map[*Entry]failedChange // the changes that were not made
	unsure   map[*Entry]bool         // failed changes that may have been made, because the response was lost
	late     bool                    // the deadline passed before all changes were made
}

// failedChange is why a change was not made: result for metrics, and why for users.
type failedChange struct {
	result, why string
	lacksRoom   bool // the zone is full
}

func (o *Outcome) fail(x *Entry, kind backend.Kind, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mark(x, failedChange{result: resultOf(kind), why: err.Error()})
	o.Failures = append(o.Failures, &Failure{x, kind, err})
}

// Results of changes in metrics, besides success and dry_run.
const (
	resultError   = "error"
	resultRefused = "refused" // the same request would fail again
	resultLate    = "late"    // there was no time left for the change
)

func resultOf(kind backend.Kind) string {
	if kind == backend.Rejected {
		return resultRefused
	}
	return resultError
}

func (o *Outcome) mark(x *Entry, failed failedChange) {
	if o.entries == nil {
		o.entries = map[*Entry]failedChange{}
	}
	o.entries[x] = failed
}

// addLate adds entries for which there was no time left, as a single failure.
func (o *Outcome) addLate(part []*Entry, cause error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.late = true
	for _, x := range part {
		o.mark(x, failedChange{result: resultLate, why: errUnreached.Error()})
	}
	o.Failures = append(o.Failures, &Failure{part[0], backend.Temporary, fmt.Errorf("%w: %w", errUnreached, cause)})
}

// add adds the errors that a backend returned for some entries. A timeout while ctx is still valid is an error of a single operation.
func (o *Outcome) add(ctx context.Context, part []*Entry, err error) {
	if err == nil {
		return
	}
	byKey := make(map[backend.Key]*Entry, len(part))
	for _, x := range part {
		byKey[x.Key] = x
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.unsure == nil {
		o.unsure = map[*Entry]bool{}
	}
	for _, e := range backend.Errors(err) {
		affected := entriesAffectedBy(e, part, byKey)
		result := resultOf(e.Kind)
		if isCausedByEndOf(ctx, e) {
			o.late = true
			result = resultLate
		}
		why := failedChange{result: result, why: e.Error(), lacksRoom: errors.Is(e, backend.ErrFull)}
		for _, x := range affected {
			o.mark(x, why)
			if e.Kind == backend.Temporary {
				o.unsure[x] = true
			}
		}
		o.Failures = append(o.Failures, &Failure{affected[0], e.Kind, e})
	}
}

// entriesAffectedBy returns the entries whose keys an error names. An error without a known key applies to all entries.
func entriesAffectedBy(e *backend.Error, all []*Entry, byKey map[backend.Key]*Entry) []*Entry {
	first := byKey[e.Key]
	if first == nil {
		return all
	}
	affected := []*Entry{first}
	for _, key := range e.Rest {
		if x := byKey[key]; x != nil {
			affected = append(affected, x)
		}
	}
	return affected
}

// isCausedByEndOf reports whether ctx has ended, and err is the result of that.
func isCausedByEndOf(ctx context.Context, err error) bool {
	if ctx.Err() == nil {
		return false
	}
	return errors.Is(err, context.Cause(ctx)) || errors.Is(err, ctx.Err())
}

// Failed reports whether a change was not made.
func (o *Outcome) Failed(x *Entry) bool { return o.entries[x].result != "" }

// Reasons yields each change that was not made, with the reason for users.
func (o *Outcome) Reasons() iter.Seq2[*Entry, string] {
	return func(yield func(*Entry, string) bool) {
		for x, failed := range o.entries {
			if !yield(x, failed.why) {
				return
			}
		}
	}
}

// MayBeMade reports whether a change was made, or its response was lost.
func (o *Outcome) MayBeMade(x *Entry) bool { return !o.Failed(x) || o.unsure[x] }

// isRefused reports whether a change has failed for another reason than a missing response, so that it would probably fail again.
func (o *Outcome) isRefused() bool {
	return !o.late && slices.ContainsFunc(o.Failures, func(f *Failure) bool { return !zones.IsUnanswered(f.Err) })
}

// Missing returns how many changes were not made.
func (o *Outcome) Missing() int { return len(o.entries) }

// maxShownFailures is how many failures the error of an Apply contains.
const maxShownFailures = 5

// err returns an error that names the failed changes, or nil.
func (o *Outcome) err(total int) error {
	if len(o.Failures) == 0 {
		return nil
	}
	made := total - o.Missing()
	var b strings.Builder
	fmt.Fprintf(&b, "%d of %d changes made", made, total)
	if o.late {
		b.WriteString("; the next call continues")
	}

	n := 0
	for _, f := range o.Failures {
		if errors.Is(f.Err, ErrCompanion) {
			continue // the failure of the other record has the reason
		}
		n++
		if n <= maxShownFailures {
			b.WriteString("; " + f.describe())
		}
	}
	if n > maxShownFailures {
		fmt.Fprintf(&b, "; and %d more, see the log", n-maxShownFailures)
	}

	if server := o.outage(); server != "" {
		return &backend.Unreachable{Server: server, Err: errors.New(b.String())}
	}
	return errors.New(b.String())
}

// outage returns the unreachable server if all failures are due to unreachable servers, otherwise "".
func (o *Outcome) outage() (server string) {
	for _, f := range o.Failures {
		var down *backend.Unreachable
		if !errors.As(f.Err, &down) {
			return ""
		}
		server = down.Server
	}
	return server
}

// NeedsNoReport reports whether a change is left out of the log and the metrics.
func (o *Outcome) NeedsNoReport(x *Entry) bool {
	if o.Failed(x) {
		return false
	}
	// Heartbeats are written all the time, so counting them would hide that no name changes.
	isSharedBookkeeping := o.Origin == fromClusters && x.IsOwnership
	return x.changesNothing() || isSharedBookkeeping
}

// madeOf returns the changes of a finished batch that were made, and need a report. Other batches may still be running.
func (o *Outcome) madeOf(batch []*Entry) []*Entry {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(batch), func(x *Entry) bool { return o.Failed(x) || o.NeedsNoReport(x) })
}

// errUnreached is the error for the changes that were not attempted before the deadline.
var errUnreached = errors.New("not reached in time")
