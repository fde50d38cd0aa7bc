package updateurl

import (
	"slices"
	"strings"
	"time"
)

// patience is how long a URL may wait or fail before that counts as lasting. It covers the restart of a router or of a service.
const patience = 15 * time.Minute

// finding is the state of a part of a URL.
type finding struct {
	Status
	label  string
	isIdle bool      // its family is not known, while the other one is
	since  time.Time // since when it has not been accepted
}

// findings is the state of a URL.
type findings []finding

func only(s Status) findings { return findings{{Status: s}} }

// findingsOf describes the parts. obstacle says why the URL has no addresses, and is nil if it has some.
func findingsOf(parts []part, obstacle *Status, now time.Time) (all findings) {
	for _, p := range parts {
		f := finding{label: p.label, Status: p.last.status(p.addresses)}
		switch hasFailed := f.State.IsFailure(); {
		case p.suffix == noticeSuffix && !hasFailed:
			continue
		case p.suffix == noticeSuffix, f.State == Refused:
		case obstacle != nil:
			f.Status = *obstacle
		case p.addresses == addresses{}:
			f.Status, f.isIdle = Status{Waiting, "the address is not known"}, true
		case f.State == Accepted && p.isDue(now):
			f.Status = Status{Waiting, "a call for " + p.addresses.String() + " is due"}
		}
		all = append(all, f)
	}
	return all
}

// after returns the findings with the times at which their troubles began, given those of the previous check.
func (all findings) after(previous findings, now time.Time) findings {
	all = slices.Clone(all)
	for i := range all {
		f := &all[i]
		if f.State == Accepted || f.isIdle {
			continue
		}
		f.since = now
		if before, found := previous.labelled(f.label); found && !before.since.IsZero() {
			f.since = before.since
		}
		if f.State == Waiting && now.Sub(f.since) >= patience {
			f.State = Stalled
		}
	}
	return all
}

func (all findings) labelled(label string) (f finding, found bool) {
	if i := slices.IndexFunc(all, func(f finding) bool { return f.label == label }); i >= 0 {
		return all[i], true
	}
	return finding{}, false
}

// isLasting reports whether the finding is a failure that is unlikely to end soon.
func (f finding) isLasting(now time.Time) bool {
	return f.State == Refused || f.State.IsFailure() && now.Sub(f.since) >= patience
}

// status returns the worst state, with the details of all failures, or else of all parts in that state.
func (all findings) status() Status {
	order := []State{Accepted, Waiting, Calling, Stalled, Failed, Refused, Invalid}
	worst := Accepted
	for _, f := range all {
		if !f.isIdle && slices.Index(order, f.State) > slices.Index(order, worst) {
			worst = f.State
		}
	}
	var details []string
	for _, f := range all {
		if f.State == worst || f.State.IsFailure() {
			details = append(details, strings.TrimPrefix(f.label+": "+f.Detail, ": "))
		}
	}
	return Status{worst, strings.Join(details, "; ")}
}
