package gss

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/credentials"
)

func TestKDCErrorsAreExplained(t *testing.T) {
	t.Parallel()
	const refusal, other = true, false
	for text, want := range map[string]struct {
		words   string
		refused bool
	}{
		"KRB Error: (24) KDC_ERR_PREAUTH_FAILED Pre-authentication information was invalid": {"another password for u@R", refusal},
		"client password/keytab incorrect: clock skew with KDC too large":                   {"clocks", refusal},
		"KRB Error: (7) KDC_ERR_S_PRINCIPAL_UNKNOWN":                                        {"no service DNS/ns", refusal},
		"KRB Error: (32) KRB_AP_ERR_TKT_EXPIRED":                                            {"ticket of u@R has expired", refusal},
		"Networking_Error: communication error with KDC via TCP: nobody there":              {"no KDC answers for u@R: nobody there", other},
		"something else": {"something else", other},
	} {
		err := explain(errors.New(text), "u@R", "DNS/ns")
		var refused *Refused
		if !strings.Contains(err.Error(), want.words) || errors.As(err, &refused) != want.refused {
			t.Errorf("%s\nbecomes %v, want %q", text, err, want.words)
		}
	}
}

func TestARejectedPasswordIsRetriedAfterADelay(t *testing.T) {
	t.Parallel()
	now := time.Now()
	wrong := credentials.New("u", "R").WithPassword("wrong")
	other := credentials.New("u", "R").WithPassword("other")
	var r rejectedSecret
	if err := r.check(wrong, now); err != nil {
		t.Errorf("a password that nobody refused: %v", err)
	}
	_ = r.note(wrong, now, explain(errors.New("KDC_ERR_CLIENT_REVOKED"), "u@R", "DNS/ns")) // note only returns the error that it is given
	if err := r.check(wrong, now); err != nil {
		t.Errorf("the password is not to blame for a locked account: %v", err)
	}
	_ = r.note(wrong, now, explain(errors.New("KDC_ERR_PREAUTH_FAILED"), "u@R", "DNS/ns"))
	if err := r.check(wrong, now.Add(secretRetryDelay-time.Nanosecond)); err == nil || strings.Contains(err.Error(), "wrong") {
		t.Errorf("the refused password is tried again, or shown: %v", err)
	}
	if err := errors.Join(r.check(other, now), r.check(wrong, now.Add(secretRetryDelay))); err != nil {
		t.Errorf("a changed password, or a later time: %v", err)
	}
}

// A directory counts wrong passwords, whichever server the ticket is for.
func TestARejectedPasswordIsNotTriedForOtherServers(t *testing.T) {
	t.Parallel()
	login := NewLogin(func() (*client.Client, error) { return client.NewWithPassword("u", "R", "wrong", config.New()), nil })
	_ = login.lastRejected.note(
		credentials.New("u", "R").WithPassword("wrong"), time.Now(),
		explain(errors.New("KDC_ERR_PREAUTH_FAILED"), "u@R", "DNS/dc1"),
	)
	for _, service := range []string{"DNS/dc1", "DNS/dc2"} {
		_, _, err := NewTickets(service, login).Get(t.Context())
		if err == nil || !strings.Contains(err.Error(), "the next attempt is after a change") {
			t.Errorf("%s: %v", service, err)
		}
	}
}
