package rfc2136

import (
	"testing"
	"time"
)

func TestContextsEndBeforeServersForgetThem(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for what, c := range map[string]struct{ ticket, reported, maxAge, want time.Duration }{
		"as long as the ticket":         {10 * time.Hour, 0, 0, 500 * time.Minute},
		"as long as the server reports": {10 * time.Hour, time.Hour, 0, 50 * time.Minute},
		"longer than the ticket":        {time.Hour, 10 * time.Hour, 0, 50 * time.Minute},
		"Windows reports a day":         {10 * time.Hour, 24 * time.Hour, directoryContextAge, 4 * time.Minute},
		"a directory's short tickets":   {time.Minute, 0, directoryContextAge, 50 * time.Second},
	} {
		if got := contextEnd(now, now.Add(c.ticket), c.reported, c.maxAge).Sub(now); got != c.want {
			t.Errorf("%s: the context is renewed after %s, want %s", what, got, c.want)
		}
	}
}
