package rfc2136

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// Mismatch is a response that differs from the expected RRset.
type Mismatch struct {
	Key    backend.Key
	Server string // host:port
	Text   string // the response and the expected RRset
}

func (e *Mismatch) Error() string { return fmt.Sprintf("%s: %s %s", e.Key, e.Server, e.Text) }

// Answers queries every RRset and returns one error per RRset, which is nil if the authoritative answer equals the RRset. A different
// answer is a *Mismatch. Any other error means that the answer is unknown.
//
//   - For an RRset without Values, there must be no answer, or only an answer from a wildcard above the name.
//   - A wildcard is queried with a name below it (RFC 4592 §2.2).
//   - NS records below the zone's apex and their glue are expected in a referral (RFC 1034 §4.3.2),
//     which is never authoritative.
//   - An SOA record may have a later serial, and the server's own TTL, as with PowerDNS.
//   - Other TTLs are compared unless the expected TTL is 0.
func (z *Zones) Answers(ctx context.Context, zone string, want []backend.RRset) []error {
	errs := make([]error, len(want))
	questions := make([]question, len(want))
	for i, r := range want {
		t, ok := record.TypeOf(r.Type)
		if !ok {
			errs[i] = fmt.Errorf("%s: type %q is not known", r.Key, r.Type)
		}
		questions[i] = question{queryName(r.Name), t, dns.ClassINET}
	}

	replies := z.server.querier.query(ctx, questions)
	var unexpected []unexpectedAnswer
	for i, r := range want {
		if errs[i] != nil {
			continue
		}
		got, err := z.readReply(zone, questions[i], replies[i])
		switch {
		case err != nil:
			errs[i] = fmt.Errorf("%s: %w", r.Key, err)
		case !got.matches(r):
			errs[i] = &Mismatch{r.Key, z.server.addr, got.mismatch(r)}
			existsUnexpectedly := len(r.Values) == 0 && len(got.values) > 0
			if name, ok := sibling(r.Name, zone); ok && existsUnexpectedly {
				unexpected = append(unexpected, unexpectedAnswer{i, got, question{name, questions[i].typ, dns.ClassINET}})
			}
		}
	}
	z.ignoreWildcardAnswers(ctx, zone, unexpected, errs)
	return errs
}

// unexpectedAnswer contains the records of a name that should not exist.
type unexpectedAnswer struct {
	index   int
	got     rrsetAnswer
	sibling question
}

// ignoreWildcardAnswers removes the errors about names that should not exist if a wildcard answers for them: an unused name beside them
// then has the same answer.
func (z *Zones) ignoreWildcardAnswers(ctx context.Context, zone string, unexpected []unexpectedAnswer, errs []error) {
	var questions []question
	for _, u := range unexpected {
		questions = append(questions, u.sibling)
	}
	for i, reply := range z.server.querier.query(ctx, questions) {
		u := unexpected[i]
		siblingAnswer, err := z.readReply(zone, u.sibling, reply)
		if err == nil && u.got.ttl == siblingAnswer.ttl && slices.Equal(u.got.values, siblingAnswer.values) {
			errs[u.index] = nil
		}
	}
}

// unusedLabel is a label that no real name has.
const unusedLabel = "spokedns-nobody"

// queryName returns the name to query for an RRset.
func queryName(name string) string {
	if rest, ok := strings.CutPrefix(name, "*."); ok {
		return unusedLabel + "." + rest
	}
	return name
}

// sibling returns an unused name that the same wildcard would answer for. ok is false if there is none in the zone.
func sibling(name, zone string) (sibling string, ok bool) {
	name, _ = strings.CutPrefix(name, "*.")
	_, parent, _ := strings.Cut(name, ".")
	return unusedLabel + "." + parent, name != zone && backend.InZone(parent, zone)
}

// readReply parses a reply. An error means that the answer is unknown.
func (z *Zones) readReply(zone string, q question, r reply) (got rrsetAnswer, err error) {
	if r.err != nil {
		return rrsetAnswer{}, z.server.explain(r.err)
	}
	return readAnswer(zone, q, r.message)
}

// rrsetAnswer is the content of a response about one RRset.
type rrsetAnswer struct {
	rcode     int
	authority bool // the response is authoritative, or a referral of the zone
	values    []string
	ttl       time.Duration
}

// readAnswer returns the queried RRset from an authoritative answer or a referral. A referral has the name servers in the authority
// section and their glue in the additional section.
func readAnswer(zone string, q question, m *record.Response) (rrsetAnswer, error) {
	delegated := "" // the child zone of a referral
	for _, r := range m.Authority {
		isChildZone := r.Name != zone && backend.InZone(r.Name, zone)
		if r.Type == dns.TypeNS && r.Class == dns.ClassINET && isChildZone && backend.InZone(q.name, r.Name) {
			delegated = r.Name
		}
	}

	var section []record.Record
	isReferral := m.Rcode == dns.RcodeSuccess && len(m.Answer) == 0 && delegated != ""
	switch {
	case m.Authoritative:
		section = m.Answer
	case isReferral && delegated == q.name && q.typ == dns.TypeNS:
		section = m.Authority
	case isReferral:
		section = m.Additional
	default:
		return rrsetAnswer{rcode: m.Rcode}, m.Err
	}

	got := rrsetAnswer{rcode: m.Rcode, authority: true}
	for _, r := range section {
		if r.Name != q.name || r.Type != q.typ || r.Class != dns.ClassINET {
			continue
		}
		value, err := r.Value()
		if err != nil {
			return rrsetAnswer{}, err
		}
		got.values, got.ttl = append(got.values, value), seconds(r.TTL)
	}
	slices.Sort(got.values)
	got.values = slices.Compact(got.values)
	return got, m.Err
}

// matches reports whether the answer equals the RRset.
func (a rrsetAnswer) matches(want backend.RRset) bool {
	absentAsWanted := a.rcode == dns.RcodeNameError && len(want.Values) == 0
	rcodeMatches := a.rcode == dns.RcodeSuccess || absentAsWanted
	if !a.authority || !rcodeMatches {
		return false
	}
	if want.Type == "SOA" && len(want.Values) == 1 && len(a.values) == 1 {
		got, err := ParseSOA(a.values[0])
		soa, wantErr := ParseSOA(want.Values[0])
		return err == nil && wantErr == nil && got.Same(soa) && !Newer(soa.Serial, got.Serial)
	}
	ttlMatches := len(want.Values) == 0 || want.TTL == 0 || a.ttl == want.TTL
	return slices.Equal(a.values, want.Values) && ttlMatches
}

// mismatch describes the answer and the expected RRset.
func (a rrsetAnswer) mismatch(want backend.RRset) string {
	wanted := "no record"
	if len(want.Values) > 0 {
		wanted = firstValues(want.Values)
		if want.TTL != 0 {
			wanted += fmt.Sprintf(" with TTL %d", int(want.TTL.Seconds()))
		}
	}
	switch {
	case a.rcode != dns.RcodeSuccess && len(a.values) == 0:
		return fmt.Sprintf("answers %s instead of %s", record.CodeName(a.rcode), wanted)
	case !a.authority:
		return fmt.Sprintf("answers without authority instead of %s", wanted)
	case len(a.values) == 0:
		return fmt.Sprintf("answers without a record instead of %s", wanted)
	}
	return fmt.Sprintf("answers %s with TTL %d instead of %s", firstValues(a.values), int(a.ttl.Seconds()), wanted)
}

func firstValues(values []string) string {
	const maxShown = 4
	if len(values) > maxShown {
		return fmt.Sprintf("%q and %d more", values[:maxShown], len(values)-maxShown)
	}
	return fmt.Sprintf("%q", values)
}
