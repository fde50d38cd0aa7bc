package backends_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/route53"
)

// moto is an emulator of AWS, whose authors have read the API independently of us.
type moto struct{ url string }

func startMoto(t *testing.T) moto {
	t.Helper()
	program, err := stack.Tool("moto")
	if err != nil {
		t.Fatal(err)
	}
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	m := moto{fmt.Sprintf("http://127.0.0.1:%d", port)}
	cmd := exec.Command(program, "--host=127.0.0.1", fmt.Sprint("--port=", port))
	if _, err := stack.ForTest(t).Start(t.Context(), "moto", stack.AnswersOK(http.DefaultClient, m.url+"/moto-api/"), cmd); err != nil {
		t.Fatal(err)
	}
	return m
}

func (m moto) createZone(t *testing.T, zone string) {
	t.Helper()
	const path = "/2013-04-01/hostedzone"
	body := "<CreateHostedZoneRequest><Name>" + zone + "</Name><CallerReference>1</CallerReference></CreateHostedZoneRequest>"
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, m.url+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	// moto selects the service by the scope of the credential, and does not check the signature.
	request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=key/20260101/us-east-1/route53/aws4_request")
	request.Header.Set("Content-Type", "text/xml")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	if err := response.Body.Close(); err != nil || response.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("POST %s: %s, %v", path, response.Status, err)
	}
}

func (m moto) open(t *testing.T) backend.Backend {
	t.Helper()
	c := route53.Config{Endpoint: m.url, AccessKeyID: "key", SecretKey: "secret", RequestsPerSecond: 1000}
	b, err := route53.New(c, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}

// motoRecords returns records of each type and kind, and enough names for several pages. Each generation has other values.
func motoRecords(zone string, generation int) []backend.RRset {
	set := func(label, typ, value string) backend.RRset {
		key := backend.Key{Name: strings.TrimPrefix(label+"."+zone, "@."), Type: typ}
		return backend.RRset{Key: key, TTL: time.Minute, Values: []string{fmt.Sprintf(value, generation)}}
	}
	sets := []backend.RRset{
		set("@", "A", "192.0.2.%d"), set("*.apps", "A", "192.0.2.%d"), set("www", "AAAA", "2001:db8::%d"),
		set("shop", "CNAME", "lb%d.example.net"), set("@", "MX", "10 mail%d.example.net"), set("child", "NS", "ns%d.example.net"),
		set("_sip._tcp", "SRV", "0 5 5060 sip%d.example.net"), set("text", "TXT", `"%d" \ ü`+strings.Repeat("x", 300)),
	}
	for _, id := range []string{"blue", "green"} {
		weighted := set("weighted", "A", "198.51.100.%d")
		weighted.SetID, weighted.Attrs = id, map[string]string{"webhook/aws-weight": "10"}
		sets = append(sets, weighted)
	}
	for i := range 400 {
		sets = append(sets, set(fmt.Sprint("host", i), "A", "203.0.113.%d"))
	}
	return sets
}

// The conformance suite cannot run here: moto does not check what a change replaces, and refuses to create a record that it once had.
func TestRoute53CreatesChangesAndDeletesRecordsInMoto(t *testing.T) {
	t.Parallel()
	const zone = "zone.example"
	m := startMoto(t)
	m.createZone(t, zone)
	b := m.open(t)
	if _, err := b.List(t.Context(), "unknown.example"); err == nil {
		t.Error("a zone that does not exist is listed")
	}

	old := map[backend.Key]*backend.RRset{}
	for _, want := range [][]backend.RRset{motoRecords(zone, 1), motoRecords(zone, 2), nil} {
		var changes []backend.Change
		for _, r := range want {
			changes = append(changes, backend.Change{Old: old[r.Key], New: &r})
			delete(old, r.Key)
		}
		for _, r := range old {
			changes = append(changes, backend.Change{Old: r})
		}
		if err := b.Apply(t.Context(), zone, changes); err != nil {
			t.Fatalf("%.1000v", err)
		}

		listed, err := m.open(t).List(t.Context(), zone)
		byKey := cmpopts.SortSlices(func(a, b backend.RRset) bool { return a.String() < b.String() })
		if diff := cmp.Diff(want, listed, byKey, cmpopts.EquateEmpty()); err != nil || diff != "" {
			t.Fatalf("%v, -want +listed:\n%.3000s", err, diff)
		}
		for _, r := range listed {
			old[r.Key] = &r
		}
	}
}
