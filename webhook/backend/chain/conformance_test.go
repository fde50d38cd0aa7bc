package chain_test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
)

// The conformance suite with different kinds of providers. Tests with real ones are in e2e.
func TestConformance(t *testing.T) {
	t.Parallel()
	for name, style := range sampletest.Variants(map[string]func(*chaintest.Peer){
		"plain":                  func(*chaintest.Peer) {},
		"one endpoint per value": func(p *chaintest.Peer) { p.EachValue, p.UnstableOrder = true, true },
		"creates first":          func(p *chaintest.Peer) { p.CreatesFirst = true },
		"deletes first":          func(p *chaintest.Peer) { p.DeletesFirst = true },
		"like Cloudflare":        func(p *chaintest.Peer) { p.ReplacesLast, p.ContinuesOnError = true, true },
	}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			backendtest.Run(t, harness(style))
		})
	}
}

func harness(style func(*chaintest.Peer)) backendtest.Harness {
	return backendtest.Harness{
		Unknown: "unknown.example",
		Small: func(t *testing.T) backendtest.Subject {
			return harness(func(p *chaintest.Peer) { style(p); p.MaxRecords = 41 }).Fresh(t)
		},
		Many: func(t *testing.T, _ []string) backend.Backend {
			p := chaintest.New() // it serves every zone
			style(p)
			return open(t, chain.Config{URL: serve(t, p)})
		},
		Fresh: func(t *testing.T) backendtest.Subject {
			p := chaintest.New()
			p.Filter = `{"include":["zone.example","other.example"]}`
			style(p)
			url := serve(t, p)
			return backendtest.Subject{
				Backend: open(t, chain.Config{URL: url}), Zone: "zone.example", Other: "other.example",
				Reopen: func(t *testing.T) backend.Backend { return open(t, chain.Config{URL: url}) },
				Put:    func(_ *testing.T, _ string, r backend.RRset) { p.Put(wire(r)) },
				Remove: func(_ *testing.T, _ string, k backend.Key) { p.Put(wire(backend.RRset{Key: k})) },
			}
		},
	}
}

// wire converts an RRset as if another client of the peer had created it.
func wire(r backend.RRset) chaintest.Endpoint {
	e := chaintest.Endpoint{
		DNSName:       r.Name,
		RecordType:    r.Type,
		SetIdentifier: r.SetID,
		RecordTTL:     int64(r.TTL / time.Second),
		Targets:       r.Values,
	}
	if r.Type == "TXT" {
		e.Targets = nil
		for _, v := range r.Values {
			e.Targets = append(e.Targets, backend.QuoteText(v))
		}
	}
	return e
}

func serve(t testing.TB, h http.Handler) (url string) {
	t.Helper()
	s := httptest.NewUnstartedServer(h)
	s.Config.BaseContext = func(net.Listener) context.Context { return t.Context() } // the backend's Close waits for hanging requests
	s.Start()
	t.Cleanup(func() {
		s.CloseClientConnections() // otherwise Close would wait for a hanging request
		s.Close()
	})
	return s.URL
}

func open(t testing.TB, c chain.Config) *chain.Backend {
	t.Helper()
	b, err := chain.New(c, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	return b
}
