package view

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// failure is an error of one or more changes.
type failure struct {
	entry *entry
	kind  backend.Kind
	err   error
}

func (f *failure) viewName() string {
	if f.entry.view == nil {
		return ""
	}
	return f.entry.view.Name
}

// describe returns the view, the record, the error and its kind.
func (f *failure) describe() string {
	prefix := ""
	if name := f.viewName(); name != "" {
		prefix = "view " + name + ": "
	}
	if _, namesRecord := errors.AsType[*backend.Error](f.err); !namesRecord {
		prefix += f.entry.key.String() + ": "
	}
	return fmt.Sprintf("%s%v (%s)", prefix, f.err, f.kind)
}

// outcome collects the failures of an Apply.
type outcome struct {
	isWholePlan    bool // the changes are everything that external-dns requests; false for a failover
	isSharedUpdate bool // the changes come from writeShared, so they follow from the records of all clusters

	mu       sync.Mutex
	failures []*failure
	entries  map[*entry]failedChange // the changes that were not made
	unsure   map[*entry]bool         // failed changes that may have been made, because the response was lost
	late     bool                    // the deadline passed before all changes were made
}

// failedChange is why a change was not made: result for metrics, and why for users.
type failedChange struct{ result, why string }

func (o *outcome) fail(x *entry, kind backend.Kind, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mark(x, failedChange{resultOf(kind), err.Error()})
	o.failures = append(o.failures, &failure{x, kind, err})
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

func (o *outcome) mark(x *entry, failed failedChange) {
	if o.entries == nil {
		o.entries = map[*entry]failedChange{}
	}
	o.entries[x] = failed
}

// addLate adds entries for which there was no time left, as a single failure.
func (o *outcome) addLate(part []*entry, cause error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.late = true
	for _, x := range part {
		o.mark(x, failedChange{resultLate, errUnreached.Error()})
	}
	o.failures = append(o.failures, &failure{part[0], backend.Temporary, fmt.Errorf("%w: %w", errUnreached, cause)})
}

// add adds the errors that a backend returned for some entries. A timeout while ctx is still valid is an error of a single operation.
func (o *outcome) add(ctx context.Context, part []*entry, err error) {
	if err == nil {
		return
	}
	byKey := make(map[backend.Key]*entry, len(part))
	for _, x := range part {
		byKey[x.key] = x
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.unsure == nil {
		o.unsure = map[*entry]bool{}
	}
	for _, e := range backend.Errors(err) {
		affected := entriesAffectedBy(e, part, byKey)
		result := resultOf(e.Kind)
		if isCausedByEndOf(ctx, e) {
			o.late = true
			result = resultLate
		}
		why := failedChange{result, e.Error()}
		for _, x := range affected {
			o.mark(x, why)
			if e.Kind == backend.Temporary {
				o.unsure[x] = true
			}
		}
		o.failures = append(o.failures, &failure{affected[0], e.Kind, e})
	}
}

// entriesAffectedBy returns the entries whose keys an error names. An error without a known key applies to all entries.
func entriesAffectedBy(e *backend.Error, all []*entry, byKey map[backend.Key]*entry) []*entry {
	first := byKey[e.Key]
	if first == nil {
		return all
	}
	affected := []*entry{first}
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

func (o *outcome) failed(x *entry) bool { return o.entries[x].result != "" }

// mayBeMade reports whether a change was made, or its response was lost.
func (o *outcome) mayBeMade(x *entry) bool { return !o.failed(x) || o.unsure[x] }

// isRefused reports whether a change has failed for another reason than a missing response, so that it would probably fail again.
func (o *outcome) isRefused() bool {
	return !o.late && slices.ContainsFunc(o.failures, func(f *failure) bool { return !zones.IsUnanswered(f.err) })
}

// missing returns how many changes were not made.
func (o *outcome) missing() int { return len(o.entries) }

// maxShownFailures is how many failures the error of an Apply contains.
const maxShownFailures = 5

// err returns an error that names the failed changes, or nil.
func (o *outcome) err(total int) error {
	if len(o.failures) == 0 {
		return nil
	}
	made := total - o.missing()
	var b strings.Builder
	fmt.Fprintf(&b, "%d of %d changes made", made, total)
	if o.late {
		b.WriteString("; the next call continues")
	}

	n := 0
	for _, f := range o.failures {
		if errors.Is(f.err, errCompanion) {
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
func (o *outcome) outage() (server string) {
	for _, f := range o.failures {
		var down *backend.Unreachable
		if !errors.As(f.err, &down) {
			return ""
		}
		server = down.Server
	}
	return server
}
