package chain_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
)

func TestOVHGetsNoUpdateThatCanReachAnotherZone(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ typ, other, before, after, want string }{
		{"A", "www.other.example", "192.0.2.1 192.0.2.2", "192.0.2.2 192.0.2.3", "delete [192.0.2.1] create [192.0.2.3] "},
		{"CNAME", "www.other.example", "a.example.net", "b.example.net", "delete [a.example.net] create [b.example.net] "},
		{"CNAME", "shop.other.example", "a.example.net", "b.example.net", "update [b.example.net] "},
	} {
		before := rrset("www.zone.example", c.typ, time.Minute, strings.Fields(c.before)...)
		after := rrset("www.zone.example", c.typ, time.Minute, strings.Fields(c.after)...)
		p := chaintest.New()
		p.WritesValues = true
		p.Put(wire(before))
		p.Put(wire(rrset(c.other, c.typ, time.Minute, before.Values...)))
		address := strings.TrimPrefix(serve(t, p), "http://")
		peers := &chain.Peers{Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		}}
		b, err := peers.New(chain.Config{Provider: "ovh"}, nil, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Close() })
		if err := b.Apply(t.Context(), zone, []backend.Change{{Old: &before, New: &after}}); err != nil {
			t.Fatalf("%+v: %v", c, err)
		}

		var got strings.Builder
		describe := func(verb string, endpoints []chaintest.Endpoint) {
			for _, e := range endpoints {
				fmt.Fprint(&got, verb, " ", e.Targets, " ")
			}
		}
		for _, request := range p.Applied() {
			describe("delete", request.Delete)
			describe("create", request.Create)
			describe("update", request.UpdateNew)
		}
		if got.String() != c.want {
			t.Errorf("%+v: got %s", c, &got)
		}
	}
}
