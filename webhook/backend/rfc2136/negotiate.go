package rfc2136

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/gss"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/tsig"
)

// negotiatedKey negotiates a GSS context with the server for each new connection. If the server rejects a cached ticket, the server's key
// may have changed, so a new ticket is requested.
func (g GSSTSIG) negotiatedKey(s *server, login *gss.Login) newKey {
	host, _, _ := net.SplitHostPort(s.addr)
	service := "DNS/" + strings.TrimSuffix(cmp.Or(g.ServerName, host), ".")
	tickets := gss.NewTickets(service, login)
	return func(ctx context.Context, conn net.Conn) (*tsig.Key, error) {
		for {
			ticket, cached, err := tickets.Get(ctx)
			if err != nil {
				return nil, err
			}
			key, err := s.negotiate(ctx, conn, service, ticket)
			if isRejected := errors.As(err, new(*responseError)); !isRejected {
				return key, err
			}
			ticket.Refuse() // the next Get requests a new ticket
			if !cached {
				return nil, err
			}
		}
	}
}

// negotiate establishes a GSS context (RFC 3645 §3).
func (s *server) negotiate(ctx context.Context, conn net.Conn, service string, ticket *gss.Ticket) (*tsig.Key, error) {
	gssContext, token, err := ticket.Begin()
	if err != nil {
		return nil, err
	}
	id := dns.Id()
	name := fmt.Sprintf("%016x.spokedns", rand.Uint64())
	now := time.Now()
	msg, err := tsig.TokenQuery(id, name, token, now)
	if err != nil {
		return nil, err
	}
	b, err := s.exchange(ctx, conn, msg)
	if err != nil {
		return nil, s.transportError(ctx, "begin a GSS context with", err, notSlow)
	}

	answer, err := tsig.ReadToken(b, id, name)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s sent %w", s.addr, err)
	case answer.Refused != dns.RcodeSuccess && !answer.HasTKEY:
		return nil, &responseError{backend.Denied, fmt.Sprintf("%s does not accept Kerberos tickets (%s): "+
			"it is not configured for GSS-TSIG, or only allows updates without it", s.addr, record.CodeName(answer.Refused))}
	case answer.Refused != dns.RcodeSuccess:
		return nil, &responseError{backend.Denied, fmt.Sprintf("%s does not accept the ticket for %s (%s): "+
			"it has no such key or an older one, or its clock differs by more than 5 minutes", s.addr, service, record.CodeName(answer.Refused))}
	}
	if err := gssContext.Finish(answer.Data); err != nil {
		return nil, &responseError{backend.Denied, fmt.Sprintf("%s does not prove that it is %s: %v", s.addr, service, err)}
	}
	return tsig.NewContextKey(name, gssContext, contextEnd(now, gssContext.Until(), answer.Lifetime, s.maxContextAge))
}

// contextEnd returns until when a new context is used: not longer than its ticket, the lifetime that the server reports (0: unknown) and
// maxAge (0: no limit).
func contextEnd(now, ticketEnd time.Time, lifetime, maxAge time.Duration) time.Time {
	expiry := ticketEnd
	if reported := now.Add(lifetime); lifetime > 0 && reported.Before(expiry) {
		expiry = reported
	}
	end := gss.Renewal(now, expiry) // early enough for running requests to complete
	if endOfMaxAge := now.Add(maxAge); maxAge > 0 && endOfMaxAge.Before(end) {
		return endOfMaxAge
	}
	return end
}

// exchange sends one message over a new connection and reads the response.
func (s *server) exchange(ctx context.Context, conn net.Conn, msg []byte) ([]byte, error) {
	_ = conn.SetDeadline(time.Now().Add(s.timeout))
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(pastDeadline()) })
	defer stop()
	if _, err := conn.Write(appendFramed(nil, msg)); err != nil {
		return nil, err
	}
	answer, err := receive(conn, nil)
	if err != nil {
		return nil, err
	}
	if !stop() { // ctx has ended
		return nil, context.Cause(ctx)
	}
	return answer, conn.SetDeadline(time.Time{})
}
