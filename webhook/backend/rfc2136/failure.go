package rfc2136

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/gss"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

const (
	opList   = "rfc2136: list"
	opUpdate = "rfc2136: update"
)

// responseError is a response with another code than NOERROR.
type responseError struct {
	kind backend.Kind
	text string
}

func (r *responseError) Error() string { return r.text }

// responseError explains a response code to the administrator of the server. The action is "read", "transfer" or "update".
func (s *session) responseError(action string, code int) error {
	who := "anybody without a key"
	if s.server.signer != "" {
		who = "key " + s.server.signer
	}
	if s.server.unsignedQueries && action != "update" {
		who = "this address"
	}

	kind := backend.Rejected
	var text string
	switch code {
	case dns.RcodeRefused:
		kind = backend.Denied
		text = fmt.Sprintf("refused by %s (REFUSED): it does not allow %s to %s this", s.server.addr, who, action)
		if action != "update" {
			text = fmt.Sprintf("refused by %s (REFUSED): it does not have zone %s or does not allow %s to transfer it", s.server.addr, s.zone, who)
		}
	case dns.RcodeBadKey:
		kind = backend.Denied
		text = fmt.Sprintf("refused by %s: it accepts %s, but does not allow it to %s this", s.server.addr, who, action)
	case dns.RcodeNotAuth:
		text = fmt.Sprintf("refused by %s (NOTAUTH): it is not a primary of zone %s", s.server.addr, s.zone)
	case dns.RcodeNotZone:
		text = fmt.Sprintf("refused by %s (NOTZONE): the name is outside zone %s on that server", s.server.addr, s.zone)
	case dns.RcodeFormatError:
		text = fmt.Sprintf("refused by %s (FORMERR): it cannot read this", s.server.addr)
	case dns.RcodeNotImplemented:
		text = fmt.Sprintf("refused by %s (NOTIMP): it does not know how to %s zone %s", s.server.addr, action, s.zone)
	case dns.RcodeServerFailure:
		kind = backend.Temporary
		text = fmt.Sprintf("refused by %s (SERVFAIL): see its log", s.server.addr)
	default:
		text = fmt.Sprintf("refused by %s (%s)", s.server.addr, record.CodeName(code))
	}
	return &responseError{kind, text}
}

// maxRecordsPerType is BIND's default limit for the records of an RRset.
const maxRecordsPerType = 100

// unitResponseError explains the response code for a unit (changes that are made together) that was alone in its message. If a name is not
// a valid host name, BIND responds with REFUSED, as for a key without permission. For too many records in an RRset or a zone, it
// responds with SERVFAIL, as for a full disk. Knot responds with REFUSED if the zone is full.
func (s *session) unitResponseError(u *unit, code int) error {
	if code == dns.RcodeRefused {
		for _, c := range u.changes {
			if name := invalidHostName(c.New); name != "" {
				return &responseError{backend.Rejected, fmt.Sprintf("refused by %s (REFUSED): %s is no host name, "+
					"and BIND accepts such names only if the zone has `check-names ignore;`", s.server.addr, name)}
			}
		}
	}
	for _, c := range u.changes {
		if code == dns.RcodeServerFailure && c.New != nil && len(c.New.Values) > maxRecordsPerType {
			return &responseError{backend.Rejected, fmt.Sprintf("refused by %s (SERVFAIL): %s has %d records, "+
				"and BIND accepts only %d unless `max-records-per-type` is raised", s.server.addr, c.Key(), len(c.New.Values), maxRecordsPerType)}
		}
	}
	if backend.Growth(u.changes...) > 0 {
		switch code {
		case dns.RcodeServerFailure:
			return mayBeFull{fmt.Errorf("%w; the zone may be full (BIND's `max-records`)", s.responseError("update", code))}
		case dns.RcodeRefused:
			return mayBeFull{fmt.Errorf("%w, or the zone may be full (Knot's `zone-max-size`)", s.responseError("update", code))}
		}
	}
	return s.responseError("update", code)
}

// transferUnsupported explains a response without records to a transfer (RFC 5936 §2.2).
func (s *session) transferUnsupported() error {
	return &responseError{backend.Rejected, fmt.Sprintf("%s responds without records to a transfer of zone %s: "+
		"it does not support zone transfers, like Samba's internal DNS server; use BIND with Samba's module (BIND9_DLZ)",
		s.server.addr, s.zone)}
}

// invalidHostName returns the name in an RRset that BIND's check-names rejects, or "".
func invalidHostName(r *backend.RRset) string {
	if r == nil {
		return ""
	}
	switch r.Type {
	case "A", "AAAA", "MX":
		if !isHost(strings.TrimPrefix(r.Name, "*.")) {
			return r.Name
		}
	}
	switch r.Type {
	case "MX", "NS", "SRV":
		for _, v := range r.Values {
			fields := strings.Split(v, " ")
			if host := fields[len(fields)-1]; host != "." && !isHost(host) {
				return host
			}
		}
	}
	return ""
}

// isHost reports whether the labels are letters, digits and inner hyphens (RFC 952, RFC 1123 §2.1).
func isHost(name string) bool {
	for label := range strings.SplitSeq(name, ".") {
		invalid := func(c rune) bool { return !isHostCharacter(c) }
		hasOuterHyphen := strings.HasPrefix(label, "-") || strings.HasSuffix(label, "-")
		if label == "" || strings.ContainsFunc(label, invalid) || hasOuterHyphen {
			return false
		}
	}
	return true
}

// isHostCharacter reports whether c is a lower-case letter, a digit or a hyphen.
func isHostCharacter(c rune) bool {
	isLetter := 'a' <= c && c <= 'z'
	isDigit := '0' <= c && c <= '9'
	return isLetter || isDigit || c == '-'
}

// isFailedPrerequisite reports whether the code means that a prerequisite of an UPDATE failed.
func isFailedPrerequisite(code int) bool {
	return code == dns.RcodeNameError || code == dns.RcodeYXDomain || code == dns.RcodeYXRrset || code == dns.RcodeNXRrset
}

// concernsZone reports whether the code is about the zone, not about one of its records.
func concernsZone(code int) bool {
	return code == dns.RcodeNotAuth || code == dns.RcodeNotImplemented
}

// kindOf classifies the error of a server.
func kindOf(err error) backend.Kind {
	var refused *responseError
	switch {
	case isSignatureError(err), errors.As(err, new(*gss.Refused)), errors.Is(err, tsig.ErrEchoed):
		return backend.Denied
	case errors.As(err, new(x509.UnknownAuthorityError)), errors.As(err, new(x509.HostnameError)),
		errors.As(err, new(x509.CertificateInvalidError)), errors.As(err, new(tls.AlertError)):
		return backend.Denied
	case errors.As(err, &refused):
		return refused.kind
	}
	return backend.Temporary
}

func isSignatureError(err error) bool { return errors.As(err, new(*tsig.Error)) }

func isBadKey(err error) bool {
	rejected, isRejected := errors.AsType[*tsig.Error](err)
	return isRejected && rejected.Code == dns.RcodeBadKey
}

// explain adds the key and the server to an error about a signature, and the server's address if it is unreachable.
func (s *server) explain(err error) error {
	if isSignatureError(err) {
		return fmt.Errorf("%s does not accept TSIG key %s: %w", s.addr, s.signer, err)
	}
	if isTransport(err) && kindOf(err) == backend.Temporary && !errors.Is(err, context.Canceled) {
		return &backend.Unreachable{Server: s.addr, Err: err}
	}
	return err
}
