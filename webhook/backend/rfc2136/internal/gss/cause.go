package gss

import (
	"fmt"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/credentials"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Refused is a rejection by a KDC. The same request would be rejected again.
type Refused struct {
	text   string
	secret bool // the password or the keytab is wrong
}

func (e *Refused) Error() string { return e.text }

// cause explains the errors whose text contains match.
type cause struct{ match, explanation string }

// causes returns the explanations of KDC errors, by their code or by the text of the Kerberos library.
func causes() []cause {
	return []cause{
		{"KRB_AP_ERR_SKEW", "the clocks of the KDC and of this machine differ too much"},
		{"clock skew", "the clocks of the KDC and of this machine differ too much"},
		{"KDC_ERR_PREAUTH_FAILED", wrongSecret},
		{"password/keytab incorrect", wrongSecret},
		{"key not found in keytab", "the keytab has no key of USER that the KDC accepts"},
		{"KDC_ERR_KEY_EXPIRED", "the password of USER has expired"},
		{"KDC_ERR_NAME_EXP", "the account of USER has expired"},
		{"KDC_ERR_CLIENT_REVOKED", "the account of USER is disabled or locked"},
		{"KDC_ERR_C_PRINCIPAL_UNKNOWN", "the KDC knows no user USER"},
		{"KDC_ERR_S_PRINCIPAL_UNKNOWN", "the KDC knows no service SERVICE: specify the server by the name in its service principal"},
		{"KDC_ERR_ETYPE_NOSUPP", "USER or SERVICE has no AES key at the KDC"},
		{"KRB_AP_ERR_TKT_EXPIRED", "the ticket of USER has expired: the clocks differ, or the KDC gives tickets for too short a time"},
	}
}

// recoverPanic returns a panic as an error: the Kerberos library panics if encrypted data is too short.
func recoverPanic(do func() error) (err error) {
	if panicked := backend.Caught(func() { err = do() }); panicked != nil {
		return panicked
	}
	return err
}

const wrongSecret = "the KDC has another password for USER"

// explain explains an error of a user's request to the KDC. The Kerberos library returns the KDC's code only as text.
func explain(err error, user, service string) error {
	text := err.Error()
	for _, c := range causes() {
		if strings.Contains(text, c.match) {
			message := strings.NewReplacer("USER", user, "SERVICE", service).Replace(c.explanation)
			if strings.Contains(c.match, "_ERR_") {
				message += " (" + c.match + ")"
			}
			return &Refused{text: message, secret: c.explanation == wrongSecret}
		}
	}
	if _, reason, ok := strings.Cut(text, "communication error with KDC via TCP: "); ok {
		return fmt.Errorf("no KDC answers for %s: %s", user, reason)
	}
	return fmt.Errorf("no ticket for %s as %s: %w", service, user, err)
}

// secretRetryDelay is how long a rejected password is not tried again, because directories lock accounts after a few attempts.
const secretRetryDelay = 10 * time.Minute

// rejectedSecret is the password or keytab that the KDC rejected last.
type rejectedSecret struct {
	secret string
	err    error
	until  time.Time
}

// note remembers the secret if err says that it is wrong. It returns err unchanged.
func (r *rejectedSecret) note(c *credentials.Credentials, now time.Time, err error) error {
	if refused, ok := err.(*Refused); ok && refused.secret { //nolint:errorlint // it comes from explain
		*r = rejectedSecret{secretOf(c), err, now.Add(secretRetryDelay)}
	}
	return err
}

// check returns an error if the secret must not be tried yet.
func (r *rejectedSecret) check(c *credentials.Credentials, now time.Time) error {
	if r.err == nil || !now.Before(r.until) || secretOf(c) != r.secret {
		return nil
	}
	return &Refused{text: fmt.Sprintf("%v; the next attempt is after a change, or at %s", r.err, r.until.Format(time.TimeOnly)), secret: true}
}

func secretOf(c *credentials.Credentials) string {
	if c.HasKeytab() {
		b, err := c.Keytab().Marshal()
		if err == nil {
			return string(b)
		}
	}
	return c.Password()
}
