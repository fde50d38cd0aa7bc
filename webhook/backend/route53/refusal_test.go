package route53_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/route53/route53test"
)

const refusedAddress = "192.0.2.66"

// refusingProxy counts requests and forwards them to target. It rejects a batch that contains refusedAddress, with reason as the message.
func refusingProxy(target *url.URL, reason string, requests *atomic.Int32) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if !bytes.Contains(body, []byte(refusedAddress)) {
			httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "text/xml")
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, "<ErrorResponse><Error><Code>InvalidChangeBatch</Code><Message>[%s]</Message></Error></ErrorResponse>", reason)
	})
}

// One of 50 new hosts is refused, with a message that contains either its name or its address. The backend finds the host by that message.
// The zone has 1000 hosts already, so that listing it would take more requests than the test allows.
func TestARefusedRecordIsFoundWithoutListingTheZone(t *testing.T) {
	t.Parallel()
	for _, reason := range []string{
		"RRSet with DNS name host01007.zone.example. is not permitted in zone zone.example.",
		"Invalid Resource Record: 'FATAL problem: ARRDATAIllegalIPv4Address (Value is not a valid IPv4 address) encountered with '192.0.2.66''",
	} {
		s, direct, _, _ := startWithoutQuota(t, route53test.Options{}) // throttled requests would be counted, too
		target, err := url.Parse(settings(s).Endpoint)
		if err != nil {
			t.Fatal(err)
		}
		if err := direct.Apply(t.Context(), "zone.example", hosts(1000, "192.0.2.1")); err != nil {
			t.Fatal(err)
		}

		var requests atomic.Int32
		front := httptest.NewServer(refusingProxy(target, reason, &requests))
		t.Cleanup(front.Close)

		c := settings(s)
		c.Endpoint = front.URL
		b := open(t, c)
		const changesPerHost = 2                                  // the address and its ownership record
		changes := hosts(1050, "192.0.2.1")[1000*changesPerHost:] // host01000 to host01049
		addressOfHost1007 := changes[7*changesPerHost].New
		addressOfHost1007.Values = []string{refusedAddress}
		list(t, b)
		requests.Store(0)
		err = b.Apply(t.Context(), "zone.example", changes)
		isRejected := backend.KindOf(err) == backend.Rejected && strings.Contains(err.Error(), "A: "+reason)
		if n := requests.Load(); n != 4 || !isRejected {
			t.Errorf("%d requests, want 4, and the error: %v", n, err)
		}
		if n := len(list(t, b)); n != 1049*changesPerHost {
			t.Errorf("the zone has %d record sets, want those of all other names", n)
		}
	}
}
