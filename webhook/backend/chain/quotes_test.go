package chain_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/chain"
	"github.com/spokedns/spokedns/webhook/backend/chain/chaintest"
)

// textProvider has one TXT record. Like Cloudflare's provider, it stores and finds values as they are sent. If parses is set, it is
// like the provider rfc2136: it stores values without quotes, and splits those that have none at their spaces.
type textProvider struct {
	mu     sync.Mutex
	held   []string
	parses bool
}

func (p *textProvider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.Header().Set("Content-Type", chaintest.MediaType)
	switch {
	case r.URL.Path == "/":
		fmt.Fprint(w, "{}")
	case r.Method == http.MethodGet:
		all := []chaintest.Endpoint{}
		for _, value := range p.held {
			all = append(all, chaintest.Endpoint{DNSName: "t." + zone, RecordType: "TXT", Targets: []string{value}})
		}
		_ = json.NewEncoder(w).Encode(all)
	default:
		var c chaintest.Changes
		if json.NewDecoder(r.Body).Decode(&c) == nil {
			w.WriteHeader(p.apply(c))
		}
	}
}

// apply removes the old values that it finds, and adds the new values. It fails for the value "refused", but makes the other changes.
func (p *textProvider) apply(c chaintest.Changes) (status int) {
	old := p.stored(append(c.Delete, c.UpdateOld...))
	p.held = slices.DeleteFunc(p.held, func(v string) bool { return slices.Contains(old, v) })
	p.held = append(p.held, p.stored(c.UpdateNew)...)
	if i := slices.Index(p.held, `"refused"`); i >= 0 {
		p.held = slices.Delete(p.held, i, i+1)
		return http.StatusInternalServerError
	}
	return http.StatusNoContent
}

// stored returns the targets of the endpoints in the form in which the provider stores them.
func (p *textProvider) stored(endpoints []chaintest.Endpoint) (values []string) {
	for _, e := range endpoints {
		for _, target := range e.Targets {
			switch {
			case !p.parses:
				values = append(values, target)
			case target[0] == '"':
				values = append(values, backend.Text(target))
			default:
				values = append(values, strings.Fields(target)...)
			}
		}
	}
	return values
}

// A provider only deletes a value that it finds, so existing values must be sent with the quoting that it expects. New values are quoted.
func TestExistingTXTValuesAreSentAsTheProviderFindsThem(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		parses      bool
		held        []string // what the provider stores before the change
		values      []string // the requested values; without any, the record is deleted
		want        []string // what the provider stores afterwards
		wantFailure bool
	}{
		"update": {held: []string{"a b"}, values: []string{"c d"}, want: []string{`"c d"`}},
		"delete": {held: []string{"a b", `"a b"`, `"c" "d"`}},
		"keep":   {held: []string{"a b", `"x"`}, values: []string{"a b", "y"}, want: []string{"a b", `"y"`}},
		"refused": { // the value spf is deleted, and restored when its replacement fails
			held: []string{`"a"`, `"spf"`}, values: []string{"a", "refused"}, want: []string{`"a"`, `"spf"`}, wantFailure: true,
		},
		"update in quotes": {parses: true, held: []string{"a b", "x y"}, values: []string{"a b", "c d"}, want: []string{"a b", "c d"}},
		"delete in quotes": {parses: true, held: []string{"a b"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &textProvider{held: c.held, parses: c.parses}
			server := httptest.NewServer(p)
			t.Cleanup(server.Close)
			b := open(t, chain.Config{URL: server.URL, Timeout: 3 * time.Second})
			change := backend.Change{Old: &list(t, b, zone)[0]}
			if c.values != nil {
				change.New = new(rrset("t."+zone, "TXT", 0, c.values...))
			}
			err := b.Apply(t.Context(), zone, []backend.Change{change})
			p.mu.Lock()
			defer p.mu.Unlock()
			failed := err != nil
			if failed != c.wantFailure || !slices.Equal(p.held, c.want) {
				t.Errorf("got %v, and the service has %q, want %q", err, p.held, c.want)
			}
		})
	}
}
