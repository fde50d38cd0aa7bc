package view_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view"
)

// addByHand adds records such as "dev NS ns.example.net" to the zone of a view.
func (s *spoke) addByHand(view string, records ...string) {
	s.t.Helper()
	for _, text := range records {
		words := strings.Fields(text)
		r := &backend.RRset{Key: backend.Key{Name: words[0] + ".example.org", Type: words[1]}, TTL: time.Minute, Values: words[2:]}
		if err := s.zones[view].Apply(s.t.Context(), "example.org", []backend.Change{{New: r}}); err != nil {
			s.t.Fatal(err)
		}
	}
}

func TestANameIsOnlyPublishedIfClientsGetItsAnswer(t *testing.T) {
	const delegation = "dev NS ns.dev.example.org"
	for _, c := range []struct {
		name, target string
		existing     []string
		why          string // "": it is published
	}{
		{"app.dev", "10.0.0.1", []string{delegation}, "the NS records of dev.example.org hide it: clients continue at ns.dev.example.org"},
		{"dev", "10.0.0.1", []string{delegation}, "the NS records of dev.example.org hide it"},
		{"ns.dev", "10.0.0.1", []string{delegation}, ""},
		{"mydev", "10.0.0.1", []string{delegation}, ""},
		{"www", "gone.example.org", nil, "its CNAME leads to gone.example.org, which this view does not have"},
		{"www", "lb.example.org", []string{"lb CNAME gone.example.org"}, "its CNAME leads to gone.example.org"},
		{"www", "lb.example.org", []string{"lb CNAME www.example.org"}, "and so back to itself"},
		{"www", "lb.example.org", []string{"lb A 10.0.0.1"}, ""},
		{"www", "lb.dev.example.org", []string{delegation}, ""},
		{"www", "lb.example.org", []string{"* A 10.0.0.1"}, ""},
		{"www", "lb.corp.example.org", nil, ""}, // the server may have that zone, too
		{"www", "lb.example.net", nil, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := startSpokes(t, "spoke-1")[0]
			s.addByHand("internal", c.existing...)
			s.request("shop nginx " + c.name + " " + c.target)
			row, want := s.rig.RowsOf(c.name + ".example.org")[0], status.Published
			if c.why != "" {
				want = status.Unresolvable
				s.expectReports(time.Now(), "shop NameDropped", "shop NameUnresolvable "+row.Host+": unresolvable in view internal: ")
			}
			if row.State != want || row.IsProblem != (c.why != "") || !strings.Contains(row.Why, c.why) {
				t.Errorf("%+v: got %+v", c, row)
			}
			if got := status.PageOf(s.rig.Rows(), status.Query{}).Views["internal"].Published; (got == 1) != (c.why == "") {
				t.Errorf("%+v: %d names count as published", c, got)
			}
		})
	}
}

func TestAnExcludedNameShowsItsReasonAndTheWildcardThatAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.addByHand("public", "* A 203.0.113.9", "db A 203.0.113.8", "www.eu A 203.0.113.7")
		s.request("shop nginx admin 10.0.0.1", "shop nginx one.db 10.0.0.1", "shop nginx eu 10.0.0.1", "shop nginx one.eu 10.0.0.1")
		for row := range s.rig.RowsWithReasons() {
			in := row.In("public")
			if row.Object.Kind == "" {
				continue
			}
			if !strings.Contains(in.Why, "it requires ingressClasses public, but the object has nginx") || row.In("internal").Why != "" {
				t.Errorf("got the reasons %+v", row.Views)
			}
			isAnswered := in.Wildcard != nil && in.Wildcard.String() == "the wildcard *.example.org answers with A 203.0.113.9"
			if isAnswered != (row.Host == "admin.example.org") {
				t.Errorf("%s has the wildcard %v", row.Host, in.Wildcard)
			}
		}
	})
}

func TestOnlyAnInternalViewMayLackATypeQuietly(t *testing.T) {
	for _, c := range []struct {
		limited []string
		want    status.State
	}{{[]string{"internal"}, status.Published}, {[]string{"public"}, status.Refused}, {[]string{"public", "internal"}, status.Refused}} {
		synctest.Test(t, func(t *testing.T) {
			s := startSpokes(t, "spoke-1")[0]
			limits := s.zones["public"].Limits()
			limits.Types, limits.ApexTypes = []string{"A", "CNAME", "TXT"}, nil
			for _, name := range c.limited {
				zone, err := memory.New(memory.Config{Zones: []string{"example.org"}, Limits: limits})
				if err != nil {
					t.Fatal(err)
				}
				s.zones[name] = zone
			}
			s.wrap, s.edit = func(v *view.View) { v.Public = v.Name == "public" }, func(c *setup) { c.views[0].Rules = nil }
			s.reload()
			s.request("shop public www 2001:db8::1")
			row, isQuiet := s.rig.RowsOf("www.example.org")[0], c.want == status.Published
			if row.State != c.want || row.IsProblem == isQuiet || (len(s.rig.Problems()) == 0) != isQuiet {
				t.Errorf("%v: got %+v, and the problems %+v", c.limited, row, s.rig.Problems())
			}
			if n := s.rig.Explain(row.Host)[1]; isQuiet && (n.State != status.Dropped || !strings.Contains(n.Why, "stores no AAAA records")) {
				t.Errorf("the internal view has %+v", n)
			}
		})
	}
}

func TestOneSearchFindsNamesNamespacesObjectsAndAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.request("shop public www 10.0.0.1", "vault nginx admin 10.0.0.2")
		shop := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "www"}
		for _, text := range []string{"www.ex", "sho", "ingress/www", "shop/www", "10.0.0.1", hubAddress, "www.example.org/cart"} {
			rows := status.PageOf(s.rig.Rows(), status.Query{Text: text, Anywhere: true}).Rows
			if !slices.EqualFunc(rows, []claim.Ref{shop}, func(r status.Row, want claim.Ref) bool { return r.Object == want }) {
				t.Errorf("%s: got %+v", text, rows)
			}
		}
	})
}

func TestAMistypedClassIsAProblemAlthoughTheRulesExcludeIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.edit = func(c *setup) { c.views = c.views[:1] }
		s.reload()
		for class, isProblem := range map[string]bool{"pubilc": true, "internal": false} {
			ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "www"}
			s.setObjects([]object{{claim: &claim.Claim{Ref: ref, Hosts: []string{"www.example.org"}, IngressClass: class, Pending: true}}})
			runSpokes(3*time.Minute, s)
			if row := s.rig.RowsOf("www.example.org")[0]; row.IsProblem != isProblem || strings.Contains(row.Why, "misspelled") != isProblem {
				t.Errorf("%s: got %+v", class, row)
			}
		}
	})
}
