package rfc2136

import (
	"testing"
	"time"
)

// A context is renewed after five sixths of the ticket's or the reported lifetime, whichever is shorter, and at the latest after maxAge.
func TestContextsEndBeforeServersForgetThem(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for what, c := range map[string]struct{ ticket, reported, maxAge, want time.Duration }{
		"as long as the ticket":         {ticket: 10 * time.Hour, want: 500 * time.Minute},
		"as long as the server reports": {ticket: 10 * time.Hour, reported: time.Hour, want: 50 * time.Minute},
		"longer than the ticket":        {ticket: time.Hour, reported: 10 * time.Hour, want: 50 * time.Minute},
		"Windows reports a day": {
			ticket:   10 * time.Hour,
			reported: 24 * time.Hour,
			maxAge:   directoryContextAge,
			want:     4 * time.Minute,
		},
		"a directory's short tickets": {ticket: time.Minute, maxAge: directoryContextAge, want: 50 * time.Second},
	} {
		if got := contextEnd(now, now.Add(c.ticket), c.reported, c.maxAge).Sub(now); got != c.want {
			t.Errorf("%s: the context is renewed after %s, want %s", what, got, c.want)
		}
	}
}
