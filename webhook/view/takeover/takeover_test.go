package takeover_test

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/view/takeover"
)

// recordsOf parses "TYPE=VALUE …". The values ours and theirs stand for records with such an owner.
func recordsOf(text string) (all []*endpoint.Endpoint) {
	for record := range strings.FieldsSeq(text) {
		typ, value, _ := strings.Cut(record, "=")
		all = append(all, &endpoint.Endpoint{
			DNSName: "www.example.org", RecordType: typ, Targets: []string{value}, Labels: endpoint.Labels{"resource": "ingress/shop/www"},
		})
	}
	return all
}

func factsWith(hasObject bool) takeover.Facts {
	return takeover.Facts{
		IsOurs:    func(e *endpoint.Endpoint) bool { return e.Targets[0] == "ours" },
		HasOwner:  func(e *endpoint.Endpoint) bool { return e.Targets[0] == "theirs" },
		HasObject: func(string) bool { return hasObject },
	}
}

func TestWhichRecordsAreTaken(t *testing.T) {
	for _, c := range []struct {
		requested, existing, want string
		onlyListed                bool
	}{
		{requested: "A=new", existing: "A=old MX=mail TXT=spf", want: "A"},
		{requested: "A=new", existing: "A=ours"},
		{requested: "A=new", existing: "CNAME=old", want: "CNAME"},
		{requested: "CNAME=new", existing: "A=old AAAA=old", want: "A AAAA"},
		{requested: "A=new", existing: "A=old AAAA=old", want: "A AAAA"},
		{requested: "A=new", existing: "A=old AAAA=old", want: "A", onlyListed: true},
		{requested: "A=same", existing: "A=same AAAA=old", want: "A"},
		{requested: "A=same AAAA=same", existing: "A=same AAAA=old", want: "A AAAA"},
		{requested: "A=new", existing: "AAAA=old"},
		{requested: "A=new", existing: "AAAA=theirs", want: "AAAA"},
		{requested: "MX=new", existing: "A=old MX=old", want: "MX"},
	} {
		var got []string
		for _, e := range takeover.Records(recordsOf(c.requested), recordsOf(c.existing), factsWith(!c.onlyListed)) {
			got = append(got, e.RecordType)
			if e.Labels[ownership.TakenOver] == "" || e.Labels["resource"] != "ingress/shop/www" || e.Labels[ownership.KeepsProperties] != "" {
				t.Errorf("%+v: labels %v", c, e.Labels)
			}
		}
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestOnlyARecordWithoutAnOwnerKeepsItsProxy(t *testing.T) {
	for existing, want := range map[string]string{"A=old": "true", "A=theirs": ""} {
		proxied := recordsOf(existing)[0].WithProviderSpecific("cloudflare/proxied", "true")
		taken := takeover.Records(recordsOf("A=new"), []*endpoint.Endpoint{proxied}, factsWith(true))
		if len(taken) != 1 || taken[0].Labels[ownership.KeepsProperties] != want || proxied.Labels[ownership.TakenOver] != "" {
			t.Errorf("%s: got %v, and the original has the labels %v", existing, taken, proxied.Labels)
		}
	}
}
