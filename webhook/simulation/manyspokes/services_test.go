package manyspokes

import (
	"bufio"
	"context"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
	"github.com/spokedns/spokedns/webhook/config"
)

const gandiToken = ganditest.Token

// services returns the clouds, and the services that only have a public zone.
func services() map[string]func(t *testing.T, isLimited bool) *cloud {
	all := clouds()
	all["gandi"], all["chain"] = newGandi, newProvider
	return all
}

// newGandi returns a fake with Gandi's quota.
func newGandi(t *testing.T, _ bool) *cloud {
	t.Helper()
	s := must(ganditest.New(ganditest.Options{Domains: []string{zone}}.WithQuota()))
	t.Cleanup(func() { _ = s.Close() })
	return &cloud{
		Handler: s, counts: s.Counts,
		peerListing: 2, // the domains, and the records
		put: func(_ string, r backend.RRset) {
			s.Put(zone, ganditest.Record{Name: strings.TrimSuffix(r.Name, "."+zone), Type: r.Type, TTL: int(r.TTL.Seconds()), Values: quoted(r)})
		},
		records: func(string) (all []backend.RRset) {
			for _, r := range s.Records(zone) {
				all = append(all, rrset(r.Name+"."+zone, r.Type, r.Values...))
			}
			return all
		},
		opener: func(through http.RoundTripper, observe apicall.Observer) func(config.View) backend.Backend {
			return func(v config.View) backend.Backend {
				c := settingsOf[gandi.Config](v)
				c.Endpoint = s.URL()
				return must(gandi.NewWithTransport(c, through, observe, nil))
			}
		},
	}
}

// newProvider returns a webhook for the backend chain. It stands for any service, so it has no quota. Only its listings and changes are
// counted, because a provider such as Cloudflare's answers the other requests without its service.
func newProvider(*testing.T, bool) *cloud {
	p := chaintest.New()
	counts := map[string]int{}
	return &cloud{
		Handler: p, peerListing: 1,
		counts: func() map[string]int {
			for operation, n := range p.Requests() { // since the last call
				if strings.HasSuffix(operation, "/records") {
					counts[operation] += n
				}
			}
			return counts
		},
		put: func(_ string, r backend.RRset) {
			p.Put(chaintest.Endpoint{DNSName: r.Name, RecordType: r.Type, Targets: quoted(r)})
		},
		records: func(string) (all []backend.RRset) {
			for _, e := range p.Held() {
				all = append(all, rrset(e.DNSName, e.RecordType, e.Targets...))
			}
			return all
		},
		opener: func(through http.RoundTripper, observe apicall.Observer) func(config.View) backend.Backend {
			peers := &chain.Peers{Dial: func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()
				go forward(server, through)
				return client, nil
			}}
			return func(v config.View) backend.Backend {
				return must(peers.New(settingsOf[chain.Config](v), observe, slog.New(slog.DiscardHandler)))
			}
		},
	}
}

// forward serves one request of a connection.
func forward(connection net.Conn, to http.RoundTripper) {
	defer connection.Close()
	request, err := http.ReadRequest(bufio.NewReader(connection))
	if err != nil {
		return
	}
	response, err := to.RoundTrip(request)
	if err != nil {
		return
	}
	defer response.Body.Close()
	response.Close = true
	_ = response.Write(connection) // the client may have given up
}
