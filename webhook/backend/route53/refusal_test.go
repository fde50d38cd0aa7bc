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

func TestARefusedRecordIsFoundWithoutListingTheZone(t *testing.T) {
	t.Parallel()
	for _, reason := range []string{
		"RRSet with DNS name host01007.zone.example. is not permitted in zone zone.example.",
		"Invalid Resource Record: 'FATAL problem: ARRDATAIllegalIPv4Address (Value is not a valid IPv4 address) encountered with '192.0.2.66''",
	} {
		s, direct, _, _ := start(t, route53test.Options{})
		target, err := url.Parse(settings(s).Endpoint)
		if err != nil {
			t.Fatal(err)
		}
		if err := direct.Apply(t.Context(), "zone.example", hosts(1000, "192.0.2.1")); err != nil {
			t.Fatal(err)
		}

		var requests atomic.Int32
		front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			if !bytes.Contains(body, []byte("192.0.2.66")) {
				httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
				return
			}
			w.Header().Set("Content-Type", "text/xml")
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, "<ErrorResponse><Error><Code>InvalidChangeBatch</Code><Message>[%s]</Message></Error></ErrorResponse>", reason)
		}))
		t.Cleanup(front.Close)

		c := settings(s)
		c.Endpoint = front.URL
		b := open(t, c)
		changes := hosts(1050, "192.0.2.1")[2000:]       // the 50 new hosts, with two changes each
		changes[2*7].New.Values = []string{"192.0.2.66"} // the address of host01007
		list(t, b)
		requests.Store(0)
		err = b.Apply(t.Context(), "zone.example", changes)
		isRejected := backend.KindOf(err) == backend.Rejected && strings.Contains(err.Error(), "A: "+reason)
		if n := requests.Load(); n != 4 || !isRejected {
			t.Errorf("%d requests, want 4, and the error: %v", n, err)
		}
		if n := len(list(t, b)); n != 2*1049 {
			t.Errorf("the zone has %d record sets, want those of all other names", n)
		}
	}
}
