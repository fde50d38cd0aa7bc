// Package gss signs DNS messages as a Kerberos user. It requests the ticket for a server (RFC 4120), establishes the context (RFC 4121),
// and explains errors.
package gss

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
	"golang.org/x/sync/semaphore"
)

// Tickets requests the tickets for one service, one at a time. It is safe for concurrent use.
type Tickets struct {
	service string // "DNS/ns1.example.org"
	login   *Login
	sem     *semaphore.Weighted // protects the field below

	cached *Ticket
}

// Login is a user's Kerberos login. The Tickets of all servers share one Login, so that a wrong password is only tried once.
type Login struct {
	user func() (*client.Client, error)

	mu           sync.Mutex
	lastRejected rejectedSecret
}

// NewLogin returns a login. It calls user for each ticket, so that a changed password is used.
func NewLogin(user func() (*client.Client, error)) *Login { return &Login{user: user} }

// Ticket is a user's ticket for a server, with the session key.
type Ticket struct {
	message messages.Ticket
	key     types.EncryptionKey
	realm   string
	user    types.PrincipalName
	until   time.Time
	renew   time.Time // when the next ticket is requested
	refused atomic.Bool
}

// NewTickets returns the tickets for a service.
func NewTickets(service string, login *Login) *Tickets {
	return &Tickets{service: service, login: login, sem: semaphore.NewWeighted(1)}
}

// Get returns a ticket. fromCache reports whether the ticket is from the cache. A request to the KDC continues after ctx has ended, and
// the next call uses its result.
func (t *Tickets) Get(ctx context.Context) (ticket *Ticket, fromCache bool, err error) {
	if t.sem.Acquire(ctx, 1) != nil {
		return nil, false, context.Cause(ctx)
	}
	if t.cached != nil && !t.cached.refused.Load() && time.Now().Before(t.cached.renew) {
		defer t.sem.Release(1)
		return t.cached, true, nil
	}

	type result struct {
		ticket *Ticket
		err    error
	}
	results := make(chan result, 1)
	go func() {
		defer t.sem.Release(1)
		var ticket *Ticket
		err := recoverPanic(func() (err error) {
			ticket, err = t.fetch(time.Now())
			return err
		})
		t.cached = ticket
		results <- result{ticket, err}
	}()
	select {
	case fetched := <-results:
		return fetched.ticket, false, fetched.err
	case <-ctx.Done():
		return nil, false, fmt.Errorf("no ticket for %s yet: %w", t.service, context.Cause(ctx))
	}
}

// Refuse marks the ticket as rejected by the server, so that Get requests another one.
func (t *Ticket) Refuse() { t.refused.Store(true) }

func (t *Tickets) fetch(now time.Time) (*Ticket, error) {
	t.login.mu.Lock()
	defer t.login.mu.Unlock()
	user, err := t.login.user()
	if err != nil {
		return nil, err
	}
	defer user.Destroy()
	if err := t.login.lastRejected.check(user.Credentials, now); err != nil {
		return nil, err
	}

	realm := user.Credentials.Domain()
	name := user.Credentials.CName()
	fail := func(err error) error { return explain(err, name.PrincipalNameString()+"@"+realm, t.service) }
	request, err := messages.NewASReqForTGT(realm, user.Config, name)
	if err != nil {
		return nil, fail(err)
	}
	const referrals, isRenewal = 0, false
	login, err := user.ASExchange(realm, request, referrals)
	if err != nil {
		return nil, t.login.lastRejected.note(user.Credentials, now, fail(err))
	}

	service := types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, t.service)
	_, reply, err := user.TGSREQGenerateAndExchange(service, realm, login.Ticket, login.DecryptedEncPart.Key, isRenewal)
	if err != nil {
		return nil, fail(err)
	}

	ticket := &Ticket{message: reply.Ticket, key: reply.DecryptedEncPart.Key, realm: realm, user: name, until: reply.DecryptedEncPart.EndTime}
	if !now.Before(ticket.until) {
		return nil, &Refused{text: fmt.Sprintf("the ticket for %s has expired as it comes, at %s: "+
			"the clocks differ, or the KDC gives tickets for too short a time", t.service, ticket.until.Format(time.RFC3339))}
	}
	ticket.renew = Renewal(now, ticket.until)
	return ticket, nil
}

// Renewal returns when to replace a ticket or context that expires at until: early enough for running requests to complete.
func Renewal(now, until time.Time) time.Time {
	mostOfLifetime := until.Sub(now) * 5 / 6
	return now.Add(mostOfLifetime)
}

// SignTypes returns the supported encryption types. RC4 and DES are insecure and have another token format.
func SignTypes() []int32 {
	return []int32{
		etypeID.AES256_CTS_HMAC_SHA1_96,
		etypeID.AES128_CTS_HMAC_SHA1_96,
		etypeID.AES256_CTS_HMAC_SHA384_192,
		etypeID.AES128_CTS_HMAC_SHA256_128,
	}
}
