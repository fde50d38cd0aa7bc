package zones

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/spokedns/spokedns/webhook/backend"
)

// degradedBackend is a backend that has excluded one of its servers.
type degradedBackend struct {
	flakyBackend
	without []string // zones from which the server is excluded
}

func (p *degradedBackend) Away(zone string) []backend.Absence {
	for i, z := range p.without {
		if z == zone {
			hour := 12 - i // noon for the first zone, and an hour earlier for the second
			return []backend.Absence{{Server: "s1", Since: time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC), Err: errors.New("no answer")}}
		}
	}
	return nil
}

// An excluded server is reported once, with the number of zones, and once more when it is in use again.
func TestDegradedViewIsLogged(t *testing.T) {
	zones := []string{"example.org", "example.net"}
	var log bytes.Buffer
	server := &degradedBackend{without: zones}
	p := lister(&log, server, zones...)
	expectCount := func(text string, times int, output string) {
		t.Helper()
		if strings.Count(output, text) != times {
			t.Errorf("%q does not occur %d times in %q", text, times, output)
		}
	}
	page := func() string {
		var b strings.Builder
		if err := p.Table().Write(&b); err != nil {
			t.Error(err)
		}
		return b.String()
	}

	for range 3 {
		p.CheckServers(context.Background())
	}
	expectCount("degraded", 1, log.String())
	expectCount("view public is degraded since 2026-01-01 11:00:00 UTC: primary server s1 is excluded from 2 zones "+
		"until it responds and has received the missed changes: no answer", 1, strings.Join(p.notes(), "\n"))
	expectCount("degraded since 2026-01-01 12:00:00 UTC", 1, page())
	expectCount("without s1: no answer", 2, page())
	if got := testutil.ToFloat64(p.Metrics.Degraded.WithLabelValues("public", "s1")); got != 2 {
		t.Errorf("the server is excluded from %g zones, want 2", got)
	}

	server.without = nil
	p.CheckServers(context.Background())
	expectCount("in use again", 1, log.String())
	expectCount("degraded", 0, strings.Join(p.notes(), "\n")+page())
	if n := testutil.CollectAndCount(p.Metrics.Degraded); n != 0 {
		t.Errorf("%d servers are counted as excluded, want 0", n)
	}
}

func TestAServerIsExcludedFromASingleZone(t *testing.T) {
	if got := (excludedServer{zones: 1}).String(); !strings.Contains(got, "from a zone") {
		t.Errorf("got %q", got)
	}
}
