package rfc2136_test

import (
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

func TestOnlyCompleteDifferencesCountAsJournaled(t *testing.T) {
	t.Parallel()
	const www = "www 60 TXT x"
	for name, c := range map[string]struct {
		response      transfers
		want, wantErr bool
	}{
		"a deletion":          {response: transfers{{"SOA 2", "SOA 1", www, "SOA 2", "SOA 2"}}, want: true},
		"a later addition":    {response: transfers{{"SOA 3"}, {"SOA 1", "SOA 2"}, {"SOA 2", "SOA 3", www, "SOA 3"}}, want: true},
		"no change":           {response: transfers{{"SOA 1"}}},
		"the whole zone":      {response: transfers{{"SOA 2", www, "SOA 2"}}},
		"another start":       {response: transfers{{"SOA 3", "SOA 2", www, "SOA 3", "SOA 3"}}, wantErr: true},
		"a gap":               {response: transfers{{"SOA 4", "SOA 1", www, "SOA 2", "SOA 3", "SOA 4", "SOA 4"}}, wantErr: true},
		"a record after it":   {response: transfers{{"SOA 2", "SOA 1", "SOA 2", "SOA 2", www}}, wantErr: true},
		"no SOA":              {response: transfers{{www}}, wantErr: true},
		"a closed connection": {wantErr: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := startFake(t, func(q *dns.Msg) []*dns.Msg { return c.response.to(t, q) })
			zones, err := rfc2136.NewZones(rfc2136.Config{Servers: []string{f.addr}, Timeout: 5 * time.Second})
			if err != nil {
				t.Fatal(err)
			}
			got, err := zones.Journaled(t.Context(), zone, 1)
			if got[backend.Key{Name: "www." + zone, Type: "TXT"}] != c.want || (err != nil) != c.wantErr {
				t.Errorf("got %v, %v; want the RRset: %t, an error: %t", got, err, c.want, c.wantErr)
			}
		})
	}
}
