package policy

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Decision is the result for one host in one view, with the reason. Because there is one for every host in every synchronization, it only
// contains data, and String formats it.
type Decision struct {
	View   string
	Host   string
	Action Action         // Rewrite, Keep, Drop or Hold
	Rule   int            // index of the view's rule that decided; otherwise NoRule, Override, Refused, NoAddress or Implied
	Name   string         // name of that rule, if it has one
	Origin string         // see Rule.Origin
	Target string         // the name of the target to which the host is rewritten, or the values of the override
	Claims []*claim.Claim // all claims that request the host, sorted; must not be modified
	Detail *Detail        // further messages for users; nil for most hosts
	// Follows is the name of the host's target, if its addresses can change at any time. Own are the objects' values that it has used.
	Follows string
	Own     []string
	// IsPlain means that its addresses only depend on that target, its zone and its existing addresses, while the objects stay the same.
	IsPlain bool
	// Behind lists the objects that serve the host. At least one of them must have ready endpoints. It is nil if readiness is not checked.
	Behind []claim.Ref
	// Share defines how the host is shared with other clusters; nil: it is not shared.
	Share *Share
	// HasLostAddress is true if the host stays rewritten, although its objects, or the object of its target, have lost their addresses.
	HasLostAddress bool
	// Unreported is true if external-dns omits an address of an object, because external-dns lags, or has a filter that is unknown here.
	Unreported bool
}

// Values of Decision.Rule if no rule decided.
const (
	NoRule    = -1 // no rule matched: the host keeps its own targets
	Override  = -2 // an annotation on one of the claims decided
	Refused   = -3 // no claim is allowed to use the name
	NoAddress = -4 // the view may publish none of the addresses; records of other types are not affected
	Implied   = -5 // the objects only have the name from a certificate or a listener

	superseded = -6 // the claim is not published, because another one is preferred
)

// Detail is the part of a Decision that only few hosts have.
type Detail struct {
	Reason   string      // why the host, or a part of its records, is held
	Conflict string      // a message about claims that contradict each other
	Chosen   string      // a message that names the object of the preferred kind, and the objects that it supersedes
	Failing  string      // a message about failed health checks, or about objects without ready endpoints
	Members  string      // what the target and its members do, and why. If one fails, Failing has the text, too
	Note     string      // any other message, for example about addresses that the view does not allow
	Ignored  []string    // one message for each ignored annotation or class
	Refused  []Refusal   // the claims that are not allowed to use the host
	Dropped  []claim.Ref // the objects that the view drops, although it publishes the host for another one
	Paused   bool        // the host is held by the annotation webhook-pause
	InNoView string      // a warning that annotations leave the host in no view, although the rules alone publish it in this one
	// Suspicious means that the host is held by an edit of the configuration that looks like a mistake.
	Suspicious bool
	// IsLagging means that the host is held for a reason that is normal for a moment: external-dns and the webhook have read different
	// versions of its objects, it is about to pass to another namespace, or the site's address is being detected for the first time.
	IsLagging bool
}

// String returns, for example, "public www.example.org: rewrite to hub by rule 2 (everything) for ingress/shop/front".
func (d Decision) String() string {
	var b strings.Builder
	if d.View != "" {
		b.WriteString(d.View + " ")
	}
	b.WriteString(d.Host + ": " + d.Outcome())
	matchesNoRule := d.Rule == NoRule && d.Action != Hold
	endsWithRemark := matchesNoRule || d.Rule == Refused || d.Rule == NoAddress || d.Rule == Implied // as in "keep, no rule matches"
	if endsWithRemark {
		b.WriteString(",")
	}

	for i, c := range d.Claims {
		if i == 0 {
			b.WriteString(" for ")
		} else {
			b.WriteString(", ")
		}
		b.WriteString(refText(c))
	}
	if d.Detail != nil {
		b.WriteString("; " + d.Detail.String())
	}
	return b.String()
}

// Outcome returns, for example, "rewrite to hub by rule 2 (everything)".
func (d *Decision) Outcome() string {
	what := string(d.Action)
	if d.Rule == NoAddress {
		return what + ", no address is left"
	}
	if d.Action == Rewrite {
		what += " to " + d.Target
	}
	switch {
	case d.Action == Hold:
		return what
	case d.Rule == Refused:
		what += ", not allowed"
	case d.Rule == Implied && slices.ContainsFunc(d.Claims, func(c *claim.Claim) bool { return slices.Contains(c.Left, d.Host) }):
		what += ", the route has moved to another listener"
	case d.Rule == Implied && strings.HasPrefix(d.Host, "*."):
		what += ", the wildcard is only under tls or in a listener"
	case d.Rule == Implied:
		what += ", only a certificate needs the name, and its own object is not published"
	case d.Rule == Override && len(d.Claims) == 1 && d.Claims[0].Ref == configurationRef(): // it has no annotations
	case d.Rule == Override:
		what += " by annotation"
	case d.Rule == NoRule:
		what += ", no rule matches"
	default:
		what += " by " + RuleLabel(d.Rule, d.Origin)
		if d.Name != "" && d.Origin == "" {
			what += " (" + d.Name + ")"
		}
	}
	return what
}

// String returns all details in one line.
func (d *Detail) String() string {
	var parts []string
	if d.Reason != "" {
		parts = append(parts, "held: "+d.Reason)
	}
	if d.Conflict != "" {
		parts = append(parts, "conflict: "+d.Conflict)
	}
	if !strings.Contains(d.Failing, d.Members) {
		parts = append(parts, d.Members)
	}
	for _, message := range []string{d.Chosen, d.Failing, d.Note, d.InNoView} {
		if message != "" {
			parts = append(parts, message)
		}
	}
	for _, ref := range d.Dropped {
		parts = append(parts, "the view drops "+ref.String())
	}
	for _, s := range d.Ignored {
		parts = append(parts, "ignored: "+s)
	}
	for _, r := range d.Refused {
		parts = append(parts, "not allowed for "+refText(r.Claim)+": "+r.String())
	}
	return strings.Join(parts, "; ")
}

// refText returns the name of a claim for messages.
func refText(c *claim.Claim) string {
	if c.Ref == (claim.Ref{}) {
		return "an unnamed object"
	}
	return c.Ref.String()
}
