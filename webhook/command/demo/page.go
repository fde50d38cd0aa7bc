package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"syscall"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/httpserver"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/dryrun/answer"
	"github.com/spokedns/spokedns/webhook/page"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// servePage serves the web page with all names until ctx ends. If the port is in use, it uses another one.
func (s *session) servePage(ctx context.Context, at netip.AddrPort) (address string, err error) {
	var lc net.ListenConfig
	listener, err := lc.Listen(ctx, "tcp", at.String())
	if errors.Is(err, syscall.EADDRINUSE) {
		listener, err = lc.Listen(ctx, "tcp", netip.AddrPortFrom(at.Addr(), 0).String())
		if err == nil {
			fmt.Fprintf(s.screen, "  Port %d is already in use. The page of all names is at %s instead.\n", at.Port(), listener.Addr())
		}
	}
	if err != nil {
		return "", fmt.Errorf("--pages=%s: %w", at, err)
	}

	source := func() page.Source {
		current := s.PageSource()
		objects, _ := current.(page.Objects)
		return pageSource{current, objects, *s.serversByView.Load()}
	}
	mux := http.NewServeMux()
	mux.Handle("/", page.Handler(source, s.invocation.ProgramVersion))
	mux.Handle("POST /confirmations", http.NewCrossOriginProtection().Handler(http.HandlerFunc(s.takeConfirmations)))
	server := httpserver.New(mux, s.log)
	context.AfterFunc(ctx, func() { server.Close() })
	go func() { _ = server.Serve(listener) }()
	return listener.Addr().String(), nil
}

// takeConfirmations passes on what `spokedns confirm` would write to a Lease.
func (s *session) takeConfirmations(w http.ResponseWriter, r *http.Request) {
	var names []view.Confirmation
	const maxSize = 16 << 20
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxSize)).Decode(&names); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	select {
	case s.newConfirmations <- names:
	case <-r.Context().Done():
	}
}

// pageSource is the page.Source of the demo.
type pageSource struct {
	page.Source
	page.Objects
	servers map[string]nameServer // by view
}

// Health implements page.Source. It reports a recent request of external-dns, because external-dns runs in this process.
func (s pageSource) Health() view.Health {
	h := s.Source.Health()
	h.Calls, h.TakesConfirmations = []view.Call{{Name: "records", At: time.Now(), Status: http.StatusOK}}, true
	return h
}

// Ask implements page.Source.
func (s pageSource) Ask(ctx context.Context, names []status.Name) {
	status.Ask(ctx, names, func(view string) backend.Asker {
		if server, exists := s.servers[view]; exists {
			return server
		}
		return nil
	})
}

// nameServer is the DNS server of a view.
type nameServer netip.AddrPort

// Ask implements backend.Asker.
func (n nameServer) Ask(ctx context.Context, _, name string, types []string) []backend.Answer {
	response := backend.Answer{Server: netip.AddrPort(n).String()}
	for _, typ := range types {
		set, err := n.query(ctx, backend.Key{Name: name, Type: typ})
		if response.Err = errors.Join(response.Err, err); len(set.Values) > 0 {
			response.RRsets = append(response.RRsets, set)
		}
	}
	return []backend.Answer{response}
}

func (n nameServer) query(ctx context.Context, key backend.Key) (backend.RRset, error) {
	records, err := answer.Query(ctx, netip.AddrPort(n), key.Name, key.Type)
	set := backend.RRset{Key: key}
	for _, rr := range records {
		if h := rr.Header(); h.Name == dns.Fqdn(key.Name) && h.Rrtype == dns.StringToType[key.Type] {
			value := strings.TrimPrefix(rr.String(), h.String())
			if key.Type == "TXT" {
				value, _ = backend.Unquoted(value) // the library has just quoted it
			}
			set.TTL, set.Values = time.Duration(h.Ttl)*time.Second, append(set.Values, value)
		}
	}
	if set.Values == nil {
		return set, err
	}
	return backend.Canonical(set)
}
