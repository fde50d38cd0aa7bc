package list

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spokedns/spokedns/internal/plaintext"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/server/events"
)

// The pause between two lists of a watch is pauseFactor times the duration of the last one, so that a large list does not load the pod.
const (
	pauseFactor        = 10
	minPause, maxPause = 2 * time.Second, 15 * time.Second
)

// watch prints the rows that change.
type watch struct {
	from         source
	wanted       selection
	onlyProblems bool
	out          *printer
	stderr       io.Writer

	lastError string
}

// run prints the changes since a list, until ctx ends. It outlasts errors, such as the restart of a webhook.
func (w *watch) run(ctx context.Context, last []item, firstErr error) error {
	w.report(firstErr)
	for pause := minPause; sleep.For(ctx, pause) == nil; {
		start := time.Now()
		current, err := w.from(ctx, w.wanted)
		pause = min(max(pauseFactor*time.Since(start), minPause), maxPause)
		if ctx.Err() == nil {
			w.report(err)
		}
		if err != nil { // a row that cannot be read has not disappeared
			continue
		}
		changed := listing{views: current.views, items: changes(last, current.items, w.onlyProblems)}
		if err := w.out.print(changed, time.Now()); err != nil {
			return err
		}
		last = current.items
	}
	return nil
}

// report prints an error unless it is the same as the last one, and the end of errors.
func (w *watch) report(err error) {
	last := w.lastError
	if w.lastError = ""; err != nil {
		w.lastError = plaintext.Line(err.Error())
	}
	switch {
	case w.lastError == last:
	case err == nil:
		fmt.Fprintln(w.stderr, "The watch continues.")
	default:
		fmt.Fprintln(w.stderr, "The watch pauses:", w.lastError)
	}
}

// changes returns the rows that are new or different, and then those that are gone. With onlyProblems, they must have or have had one.
func changes(before, now []item, onlyProblems bool) (changed []item) {
	type key struct {
		webhook, host string
		object        claim.Ref
	}
	keyOf := func(i *item) key { return key{i.Webhook, i.Host, i.Object} }
	former := make(map[key]*item, len(before))
	for i := range before {
		former[keyOf(&before[i])] = &before[i]
	}
	for i := range now {
		row, old := &now[i], former[keyOf(&now[i])]
		delete(former, keyOf(row))
		isSelected := !onlyProblems || row.IsProblem || old != nil && old.IsProblem
		if isSelected && (old == nil || gistOf(old) != gistOf(row)) {
			changed = append(changed, *row)
		}
	}
	for i := range before {
		if old := before[i]; former[keyOf(&old)] != nil && (!onlyProblems || old.IsProblem) {
			old.IsRemoved, old.IsProblem, old.Views, old.Reason, old.Why, old.Since = true, false, nil, "", "", time.Time{}
			changed = append(changed, old)
		}
	}
	return changed
}

// gistOf returns what counts as a change of a row.
func gistOf(i *item) string {
	return fmt.Sprint(i.State, i.IsProblem, i.IsFormer, i.Views, events.Gist(i.Why))
}
