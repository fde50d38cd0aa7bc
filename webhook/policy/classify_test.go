package policy_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// external-dns omits the object in all cases. Its record is held if the values explain that, and only waits for five minutes otherwise.
func TestAnInvalidObjectKeepsItsRecord(t *testing.T) {
	rules, err := policy.New(oneView())
	if err != nil {
		t.Fatal(err)
	}
	for requested, why := range map[string]string{
		"SRV 1 50 5060 phone.example.org":  "with the final dot",
		"SRV 1 50 5060 phone.example.org.": "",
		"MX mail.example.org":              `must be like "10 mail.example.org"`,
		"MX 10 mail.example.org":           "",
		`NAPTR 1 1 "s" "SIP+D2U" "" sip`:   "must end with a dot",
		"TXT text":                         "",
	} {
		c := object("crd/shop/sip", shop, func(c *claim.Claim) {
			c.Beside, c.Others = c.Hosts, map[string][]string{shop: {requested}}
		})
		typ, _, _ := strings.Cut(requested, " ")
		record := retention.NewRecord(oneView().Views[0].Name, shop, typ, "", []string{"former"}, c.Ref.String(), true)
		want := retention.Held
		if why == "" {
			want = retention.NotSelected
		}
		if got := rules.InParts(policy.Facts{Claims: objects(c)}).Review(&record, nil); got.Cause != want || !strings.Contains(got.Reason, why) {
			t.Errorf("%s: got %+v, want the cause %d, and %q", requested, got, want, why)
		}
	}
}

func TestAnInvalidObjectKeepsARecordThatNamesNoObject(t *testing.T) {
	record := retention.NewRecord("public", wwwHost, "SRV", "", []string{"0 5 443 old.example.org"}, "", true)
	if got := (situation{objects: "crd/a/x {others: {HOST: [SRV wrong]}}"}).parts(t).Review(&record, nil); got.Cause != retention.Held {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyARuleThatNeedsTheLostAddressMayStillDropAnObject(t *testing.T) {
	for rules, want := range map[string]bool{
		"{match: {ingressClasses: [lan]}, action: drop}":                     true,
		"{match: {targetCIDRs: [10.0.0.0/8]}, action: drop}":                 false,
		"{match: {targetCIDRs: [10.0.0.0/8]}, action: keep}, {action: drop}": false,
	} {
		record := retention.NewRecord("public", wwwHost, "", "", []string{"10.0.0.1"}, "ingress/a/x", true)
		got := (situation{rules: rules, objects: "ingress/a/x {pending: true, ingressClass: nginx}"}).parts(t).Review(&record, nil)
		if got.Cause != retention.ObjectIncomplete || got.Hides(retention.Dropped) == want {
			t.Errorf("%s: got %+v, want it to be undropped: %t", rules, got, want)
		}
	}
}
