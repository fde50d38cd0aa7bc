package server

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/view"
)

// A response is encoded once, and sent for as long as the records do not change.
func TestResponseIsReused(t *testing.T) {
	zone := memoryZone(t)
	add := func(name, typ, value string) {
		t.Helper()
		r := &backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: []string{value}}
		if err := zone.Apply(t.Context(), "example.org", []backend.Change{{New: r}}); err != nil {
			t.Fatal(err)
		}
	}
	add("a.example.org", "A", "192.0.2.1")
	add("a-a.example.org", "TXT", "heritage=external-dns,external-dns/owner=us")
	p, err := providerFor(zone, func(c *view.Config) {
		c.Registry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "us"})
	})
	if err != nil {
		t.Fatal(err)
	}

	response := &recordsResponse{records: p.Labelled}
	get := func(labelled bool) []byte {
		t.Helper()
		body, err := response.Records(t.Context(), labelled)
		if err != nil {
			t.Fatal(err)
		}
		return body
	}

	const ownersAsLabels, ownersAsRecords = true, false
	if text := string(get(ownersAsLabels)); !strings.Contains(text, `"owner":"us"`) || strings.Contains(text, "heritage") {
		t.Errorf("got %s, want the owner as a label", text)
	}
	records, err := view.Whole{InParts: p}.Records(t.Context())
	if got, want := get(ownersAsRecords), extdns.Encode(slices.Values(records), 0); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %s without labels, want %s (%v)", got, want, err)
	}

	isSameBuffer := func(a, b []byte) bool { return &a[0] == &b[0] }
	for i, labelled := range []bool{ownersAsLabels, ownersAsRecords} {
		first := get(labelled)
		if second := get(labelled); !isSameBuffer(first, second) {
			t.Errorf("labelled %t: the same records were encoded again", labelled)
		}

		// A response that was encoded in advance is not sent if the records change afterwards.
		response.prepare(p.LastLabelled())
		name := fmt.Sprintf("new%d.example.org", i)
		add(name, "A", "192.0.2.2")
		if changed := get(labelled); !strings.Contains(string(changed), name) {
			t.Errorf("labelled %t: the new record is missing in %s", labelled, changed)
		}

		// Without a change, it is sent. The cache is emptied first, so that the buffer can only come from prepare.
		response.encoded.Store(nil)
		response.prepare(p.LastLabelled())
		if prepared := response.encoded.Load().body; !isSameBuffer(get(labelled), prepared) {
			t.Errorf("labelled %t: the prepared response was not sent", labelled)
		}
	}
}
