package detect

import (
	"errors"
	"fmt"
	"slices"
)

// Outage decides whether a line is down. It is a value: Next returns the state after another round.
type Outage struct {
	Reason    string // why the line is down; empty if it works, or if that is unknown
	Suspected bool   // the last round has found the line down for the first time, and the next one has to confirm that
}

// Next returns the state after a round. The line is down after two consecutive rounds have shown that, so that a reconnect moves no names.
// It stays down until a provider responds or a local source has an address. unconfirmed is true while a new address waits for another
// round: until then, readers would take the old address for a working one.
func (o Outage) Next(answers []Answer, unconfirmed bool) Outage {
	reason := whyDown(answers)
	switch {
	case reason != "" && o == Outage{}:
		return Outage{Suspected: true}
	case reason != "":
		return Outage{Reason: reason}
	case !unconfirmed && slices.ContainsFunc(answers, showsLife):
		return Outage{}
	}
	return Outage{Reason: o.Reason}
}

// whyDown returns why the answers of a round show that the line is down, or "". The router outweighs the providers, whose queries may have
// left by another line.
func whyDown(answers []Answer) string {
	asked, silent := map[string]bool{}, map[string]bool{}
	for _, a := range answers {
		if a.Source.Via == ViaRouter && errors.Is(a.Err, errDisconnected) {
			return errDisconnected.Error()
		}
		if e, ok := errors.AsType[*Error](a.Err); ok && e.Lost {
			return e.Err.Error()
		}
		if !a.Source.Via.external() {
			continue
		}
		asked[a.Source.Operator] = true
		if KindOf(a.Err) == NoAnswer && !errors.Is(a.Err, errNotSent) {
			silent[a.Source.Operator] = true
		}
	}
	// Providers that are paused or have no known address say nothing about the line, so the silent ones must be the majority.
	if len(silent) < max(minDissenters, len(asked)/2+1) || slices.ContainsFunc(answers, showsLife) {
		return ""
	}
	return fmt.Sprintf("none of %d address providers can be reached", len(silent))
}

// showsLife reports whether an answer shows that the line works. Even a provider's refusal has come over the line.
func showsLife(a Answer) bool {
	kind := KindOf(a.Err)
	if a.Source.Via.external() {
		return kind != NoAnswer && kind != Suspended
	}
	return a.Source.Via == ViaLocal && a.Err == nil
}
