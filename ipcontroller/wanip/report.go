package wanip

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Report is the result of a round of detection for one family.
type Report struct {
	Family Family
	At     time.Time
	Status Status
	// Addr is the confirmed address if the status is Verified or Static. It is not set for Holding and Ambiguous, which keep the last
	// address.
	Addr netip.Addr
	// Quorum is true if a quorum has confirmed the address, and false if only a single source has. A new address needs a quorum.
	Quorum bool
	Votes  Votes        // if zero, the votes of the last round are kept
	Prefix netip.Prefix // only for IPv6; if zero, the previous prefix is kept while the address is the same
	Mode   Mode         // only for IPv6; if empty, the previous mode is kept
	Down   string       // why the line does not carry the family; empty if it works, or if that is unknown
}

// maxError is the maximum length of a source's error in the ConfigMap, in bytes.
const maxError = 200

// After applies a report to f, the state of an address family, and returns the new state, or an error if the report is invalid. A report
// can replace the address, but cannot remove it.
func (f Finding) After(r Report) (Finding, error) {
	f.Status = r.Status
	f.Problem = ""
	f.Down = sanitize(r.Down)
	if r.Family == IPv6 && r.Mode != "" {
		f.Mode = r.Mode
	}
	if !r.Votes.empty() {
		f.Votes = sanitizeVotes(r.Votes)
	}

	switch r.Status {
	case Verified, Static:
		if err := f.confirmAddress(r); err != nil {
			return f, err
		}
	case Holding, Ambiguous:
		if r.Addr.IsValid() {
			return f, fmt.Errorf("%s: a report that it is %s has the address %s", r.Family, r.Status, r.Addr)
		}
	}
	return f, f.validate(r.Family)
}

// confirmAddress stores the address and the time of a report that is Verified or Static. A single source can confirm the current address,
// but only a quorum or the configuration can change it.
func (f *Finding) confirmAddress(r Report) error {
	if !r.Addr.IsValid() {
		return fmt.Errorf("%s: a report that it is %s has no address", r.Family, r.Status)
	}
	isNew := r.Addr != f.Addr
	isProven := r.Quorum || r.Status == Static
	if isNew && !isProven {
		return fmt.Errorf("%s: %s is new and has no quorum", r.Family, r.Addr)
	}

	at := r.At.UTC().Truncate(time.Millisecond)
	f.DetectedAt = at
	if isProven {
		f.VerifiedAt = at
	}
	if isNew {
		f.Addr = r.Addr
		f.ChangedAt = at
		f.Prefix = netip.Prefix{} // it was the prefix of the old address
	}
	if r.Family == IPv6 && r.Prefix.IsValid() {
		f.Prefix = r.Prefix
	}
	return nil
}

// sanitizeVotes replaces invalid UTF-8 and shortens long errors, because both come from servers on the Internet.
func sanitizeVotes(v Votes) Votes {
	v.Sources = slices.Clone(v.Sources)
	for i := range v.Sources {
		s := &v.Sources[i]
		s.Name = strings.ToValidUTF8(s.Name, "?")
		s.Operator = strings.ToValidUTF8(s.Operator, "?")
		s.Error = sanitize(s.Error)
	}
	return v
}

func sanitize(text string) string { return strings.ToValidUTF8(text[:min(len(text), maxError)], "?") }

// Next returns the State that a leader writes after base. found contains the Findings of all managed families. If a Finding has no address,
// the address in base is kept. Address changes are added to the history.
func Next(base State, found map[Family]Finding, cgnat bool, by Leader, now time.Time) State {
	next := base
	next.Leader = by
	next.BehindCGNAT = cgnat
	next.WrittenAt = now.UTC().Truncate(time.Millisecond)
	next.Sequence = base.Sequence + 1
	next.History = slices.Clone(base.History)

	for _, f := range Families() {
		finding, managed := found[f]
		if !managed {
			next.set(f, Finding{})
			continue
		}
		stored := base.Of(f)
		if !finding.Addr.IsValid() && stored.Addr.IsValid() {
			stored.Status, stored.Down = finding.Status, finding.Down
			next.set(f, stored)
			continue
		}
		if finding.Addr.IsValid() && finding.Addr != stored.Addr {
			next.History = append(next.History, Change{Sequence: next.Sequence, At: finding.ChangedAt, Family: f, Addr: finding.Addr})
		}
		next.set(f, finding)
	}
	if excess := len(next.History) - HistoryLength; excess > 0 {
		next.History = next.History[excess:]
	}
	return next
}

// sameResult reports whether the same sources returned the same addresses. It ignores response times and the texts of errors.
func (v Votes) sameResult(o Votes) bool {
	return v.Agree == o.Agree && v.Asked == o.Asked && slices.EqualFunc(v.Sources, o.Sources, func(a, b Source) bool {
		return a.Name == b.Name && a.Addr == b.Addr
	})
}

// repair is the result of Due if the stored ConfigMap is invalid.
const repair = "repair"

// Due returns why next must be written now, or "" if the write can wait. Changes that affect readers are written at once, and so are votes
// while there is no quorum. Otherwise the ConfigMap is written once every Heartbeat, 24 times an hour.
func Due(stored, next State) string {
	if stored.IPv4.Problem != "" || stored.IPv6.Problem != "" {
		return repair
	}
	if stored.Leader != next.Leader {
		return "claim"
	}
	for _, f := range Families() {
		old, latest := stored.Of(f), next.Of(f)
		age := latest.DetectedAt.Sub(old.DetectedAt)
		switch {
		case old.Addr != latest.Addr:
			return "address"
		case old.Status != latest.Status:
			return "status"
		case old.Down != latest.Down:
			return "down"
		case old.Prefix != latest.Prefix, old.Mode != latest.Mode:
			return "mode"
		case age >= Heartbeat, age < -Skew: // age is negative if the previous writer's clock was ahead
			return "heartbeat"
		case latest.Status != Verified && !old.Votes.sameResult(latest.Votes): // users need the votes to find out why there is no quorum
			return "votes"
		}
	}
	if stored.BehindCGNAT != next.BehindCGNAT {
		return "cgnat"
	}
	if stored.Warnings != next.Warnings {
		return "warnings"
	}
	return ""
}
