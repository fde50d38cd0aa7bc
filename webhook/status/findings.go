package status

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/view/deletion"
)

// causes returns the known causes of the objects that request a host. If none does, it examines those that may be meant to.
func (k *knowledge) causes(host string, evidence finding.Evidence) (all []finding.Finding) {
	objects := finding.Requesters(k.Facts, host)
	if len(objects) == 0 && evidence == finding.Unreported {
		objects = k.examiner.Mentioning(host)
	}
	for _, c := range objects {
		if f := k.examiner.Why(c, host, evidence); f.IsCause() {
			all = append(all, f)
		}
	}
	return all
}

// causeOf describes the known cause of an object, or that of any object if it is zero. It returns "" if there is none.
func (k *knowledge) causeOf(object claim.Ref, host string) string {
	for _, f := range k.causes(host, finding.Unreported) {
		if f.Object == object || object == (claim.Ref{}) {
			return f.String()
		}
	}
	return ""
}

// whyNotCreated returns why external-dns has not created a record that was in the webhook's response.
func (k *knowledge) whyNotCreated(host string) string {
	for _, f := range k.causes(host, finding.Reported) {
		if f.Kind == finding.MissingFlag {
			return f.String()
		}
	}
	return "external-dns creates the record in its next synchronization. " +
		"If it does not, check its --managed-record-types and --domain-filter. `spokedns doctor` checks all its flags"
}

// explainVerdict describes a pending deletion. The verdict itself must not have these details, because a new reason lifts its block.
func (k *knowledge) explainVerdict(v deletion.Verdict) string {
	d, isDecided := k.Decision(k.HostHash(v.View, v.Name))
	switch {
	case v.Cause == retention.ExcludedByRule && isDecided && d.Rule == policy.NoAddress:
		v.Reason = "no address is left: " + d.Detail
	case v.Cause == retention.NotSelected, v.Cause == retention.ObjectIncomplete, v.Cause == retention.NoObjectLeft && !isDecided:
		v.Reason = cmp.Or(k.causeOf(v.Object, v.Name), v.Reason)
	}
	return v.Explanation()
}

// findings returns Name.Findings.
func (k *knowledge) findings(n *Name) []finding.Finding {
	evidence := finding.Reported
	if n.IsUnreported() {
		evidence = finding.Unreported
	}
	all := k.causes(n.Host, evidence)
	for _, c := range finding.Requesters(k.Facts, n.Host) {
		all = append(all, k.examiner.Remarks(c)...)
	}
	return all
}

// IsUnreported reports whether external-dns requests no record for the name.
func (n *Name) IsUnreported() bool {
	return n.Decision == "" || n.State == Unasked || n.State == Leaving
}

// HasKnownCause reports whether one of the Findings says why the name is not published for an object.
func (n *Name) HasKnownCause() bool { return slices.ContainsFunc(n.Findings, finding.Finding.IsCause) }

// otherFindings describes the findings that Why does not contain.
func (n *Name) otherFindings() (all []string) {
	for _, f := range n.Findings {
		if text := f.String(); !strings.Contains(n.Why, text) {
			all = append(all, text)
		}
	}
	return all
}
