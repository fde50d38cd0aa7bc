package extdns_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/extdns"
)

// ApplyParts combines the parts.
func (f *fake) ApplyParts(ctx context.Context, parts iter.Seq2[*plan.Changes, error]) error {
	all := &plan.Changes{}
	for part, err := range parts {
		if err != nil {
			return err
		}
		all.Create = append(all.Create, copies(part.Create)...)
		all.UpdateOld = append(all.UpdateOld, copies(part.UpdateOld)...)
		all.UpdateNew = append(all.UpdateNew, copies(part.UpdateNew)...)
		all.Delete = append(all.Delete, copies(part.Delete)...)
	}
	if f.apply == nil {
		return nil
	}
	return f.apply(ctx, all)
}

// copies returns endpoints that stay valid when the next part is read.
func copies(eps []*endpoint.Endpoint) []*endpoint.Endpoint {
	out := make([]*endpoint.Endpoint, len(eps))
	for i, e := range eps {
		if e != nil {
			out[i] = e.DeepCopy()
		}
	}
	return out
}

// post sends changes.
func post(body []byte) (status int, got *plan.Changes) {
	p := &fake{apply: func(_ context.Context, c *plan.Changes) error {
		got = c
		return nil
	}}
	response := do(handler(p, extdns.Options{}), request("POST", "/records", string(body)))
	return response.Code, got
}

// checkParts compares the combined parts with the result of encoding/json for the complete body.
// padding is the number of spaces after the opening brace, which shifts the places at which reads end.
func checkParts(t interface{ Fatalf(string, ...any) }, changes plan.Changes, padding int) (body []byte) {
	body, err := json.Marshal(changes)
	if err != nil {
		t.Fatalf("%v", err)
	}
	body = append([]byte("{"+strings.Repeat(" ", padding)), body[1:]...)
	var whole plan.Changes
	if err := json.Unmarshal(body, &whole); err != nil {
		t.Fatalf("%v", err)
	}
	status, got := post(body)
	want, wantErr := json.Marshal(whole)
	have, err := json.Marshal(got)
	switch err := errors.Join(wantErr, err); {
	case err != nil:
		t.Fatalf("%v", err)
	case status != http.StatusNoContent:
		t.Fatalf("status %d", status)
	case !bytes.Equal(have, want):
		t.Fatalf("got  %s\nwant %s", have, want)
	}
	return body
}

func TestPartsEqualStandardLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		eps := endpoints().Draw(t, "endpoints")
		const noPadding = 0
		body := checkParts(t, plan.Changes{Create: eps, UpdateOld: eps, UpdateNew: eps, Delete: eps}, noPadding)
		body = body[:rapid.IntRange(0, len(body)-1).Draw(t, "cut")]
		if status, _ := post(body); status != http.StatusBadRequest {
			t.Fatalf("status %d for a cut body", status)
		}
	})
}

// In a large body, parts and reads end at any position.
func TestLargeChangesAreDecodedInParts(t *testing.T) {
	const onePart = 1024 // endpoints
	const shift = 37     // bytes; an arbitrary number
	for i := range 3 {
		var many []*endpoint.Endpoint
		for j := range 3000 {
			e := endpoint.NewEndpointWithTTL(fmt.Sprintf("host%d.example.org", j), "TXT", endpoint.TTL(j%5), strings.Repeat(`"`, j%50))
			e.Labels["resource"] = strings.Repeat("x", j%100)
			many = append(many, e)
		}
		checkParts(t, plan.Changes{UpdateOld: many, UpdateNew: many[1:], Delete: many[:onePart]}, shift*i)
	}
}

func TestOnlyMalformedChangesAreRejected(t *testing.T) {
	const unusualButValid = `{"x":1,"Create":[{"dnsName":"a","new":[null]},null]}` // its decoded endpoints are checked, too
	for body, want := range map[string]int{
		`{}`:    204,
		` { } `: 204,
		`{"create":null,"updateOld":[],"x":{"y":["]}",1]}}`: 204,
		unusualButValid: 204,

		``:                         400,
		`null`:                     400,
		`[]`:                       400,
		`{} x`:                     400,
		`{"create"}`:               400,
		`{"create":[}`:             400,
		`{"create":[{}}`:           400,
		`{"create":[{},]}`:         400,
		`{"create":[{} {}]}`:       400,
		`{"create":{}}`:            400,
		`{"x":}`:                   400,
		`{"x":nul}`:                400,
		`{1:[]}`:                   400,
		`{"create":["a"]}`:         400,
		`{"create":[{"dnsName":"a`: 400,
	} {
		status, got := post([]byte(body))
		if status != want {
			t.Errorf("%s: status %d, want %d", body, status, want)
		}
		if body == unusualButValid && !cmp.Equal(got.Create, []*endpoint.Endpoint{{DNSName: "a"}, nil}, sameEndpoints) {
			t.Errorf("%s: got %v", body, got.Create)
		}
	}
}

// The client gets a response if the provider fails before it has read all changes, whatever their size, and if the body is above the limit.
func TestUnreadRequestGetsAResponse(t *testing.T) {
	failing := &refusing{}
	server := httptest.NewServer(handler(failing, extdns.Options{MaxBody: 1 << 20}))
	defer server.Close()
	const belowLimit, aboveLimit = 7 << 20, 9 << 20 // the limit for changes is eight times MaxBody
	for size, want := range map[int]string{belowLimit: "not now", aboveLimit: "9437184 bytes, more than the 8388608 allowed"} {
		failing.reads = size == aboveLimit // only reading the body finds that it is too large
		spaces := bytes.NewReader(bytes.Repeat([]byte{' '}, size))
		answer, err := http.Post(server.URL+"/records", extdns.MediaType, io.MultiReader(spaces)) // MultiReader hides the length
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		switch {
		case err != nil:
			t.Errorf("%d bytes: %v", size, err)
		case answer.StatusCode != http.StatusServiceUnavailable:
			t.Errorf("%d bytes: status %d", size, answer.StatusCode)
		case !strings.Contains(string(text), want):
			t.Errorf("%d bytes: %q, want %q", size, text, want)
		}
	}
}

// refusing is a Provider that always fails, with or without reading the changes.
type refusing struct {
	fake
	reads bool
}

func (r *refusing) ApplyParts(_ context.Context, parts iter.Seq2[*plan.Changes, error]) error {
	if r.reads {
		for _, err := range parts {
			return err // the body has only spaces, so the first result is its error
		}
	}
	return errors.New("not now")
}

// One endless value must not fill the memory, although changes may be much larger.
func TestASingleValueIsLimited(t *testing.T) {
	for _, beginning := range []string{`{"x":"`, `{"create":[{"dnsName":"`} {
		if status, _ := post([]byte(beginning + strings.Repeat("a", 65<<20) + `"}]}`)); status != http.StatusServiceUnavailable {
			t.Errorf("%s: status %d", beginning, status)
		}
	}
}
