package view_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

// expectRows checks the beginnings of all rows, and that exactly the objects with a Warning have a problem.
func (r *rig) expectRows(t *testing.T, want ...string) []status.Row {
	t.Helper()
	rows := slices.SortedFunc(r.Rows(), status.Row.Compare)
	var got []string
	hasProblem := map[claim.Ref]bool{}
	for _, row := range rows {
		text := fmt.Sprintf("%s %s %s problem=%t", row.Object, row.Host, row.State, row.IsProblem)
		for _, v := range row.Views {
			text += fmt.Sprintf(" %s:%s", v.View, v.State)
			for _, record := range v.Records {
				text += fmt.Sprint(record.Values)
			}
		}
		got = append(got, text+" | "+row.Why)
		hasProblem[row.Object] = hasProblem[row.Object] || row.IsProblem
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got the rows\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	for reports := range r.Survey(time.Now()).Reports {
		hasWarning := slices.ContainsFunc(reports, func(r report.Report) bool { return r.Level == report.Warning })
		if len(reports) > 0 && hasWarning != hasProblem[reports[0].Object.Ref] {
			t.Errorf("%s: the rows and the reports differ: %+v", reports[0].Object, reports)
		}
	}
	return rows
}

func TestRowsHaveTheAnswersForTheirOwnObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		byHand := &backend.RRset{Key: backend.Key{Name: "mail.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"10.0.0.25"}}
		if err := s.zones["internal"].Apply(t.Context(), "example.org", []backend.Change{{New: byHand}}); err != nil {
			t.Fatal(err)
		}
		s.request("shop public www 10.0.0.1", "vault nginx admin 10.0.0.2", "blog public www 10.0.0.3")
		rows := s.rig.expectRows(t,
			"/ mail.example.org foreign problem=false internal:foreign[10.0.0.25] | the record has no ownership record",
			"ingress/blog/www www.example.org refused problem=true public:refused internal:refused | www.example.org belongs to namespace shop",
			"ingress/shop/www www.example.org published problem=false public:published["+hubAddress+"] internal:published[10.0.0.1] | ",
			"ingress/vault/admin admin.example.org published problem=false public:dropped internal:published[10.0.0.2] | ")
		if last := rows[len(rows)-1]; last.Since.IsZero() || last.Why != "" || last.Reason != report.Published {
			t.Errorf("got %+v, want the time of the creation, and no cause", last)
		}
	})
}

func TestRowsShowAnOutageUntilItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		server := s.failIn("public")
		server.failApply(errors.New("disk full"))
		s.request("shop public www 10.0.0.1")
		const row = "ingress/shop/www www.example.org "
		s.rig.expectRows(t, row+"failed problem=true public:failed internal:published[10.0.0.1] | view public: flaky: update example.org: disk")
		server.failList(errors.New("no route"))
		runSpokes(time.Minute, s)
		s.rig.expectRows(t, row+"waiting problem=true public:waiting internal:published[10.0.0.1] | view public: zone example.org is unreadable")
		server.repair()
		runSpokes(time.Minute, s)
		s.rig.expectRows(t, row+"published problem=false")
	})
}

func TestNamesThatAreRequestedInVainHaveRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const prefix = "external-dns.kubernetes.io/"
		s := startSpokes(t, "spoke-1")[0]
		s.edit = func(c *setup) { c.installation.Prefixes = []string{prefix} }
		s.reload()
		requesting := func(kind, namespace string, annotations map[string]string, hosts ...string) object {
			ref := claim.Ref{Kind: kind, Namespace: namespace, Name: "x"}
			o := object{claim: &claim.Claim{Ref: ref, Hosts: hosts, Targets: []string{"10.0.0.1"}, Annotations: annotations}}
			for _, host := range hosts {
				o.endpoints = append(o.endpoints, a(host, "10.0.0.1").WithLabel("resource", ref.String()))
			}
			return o
		}
		s.setObjects([]object{
			requesting("ingress", "a", nil, "a.example.net", "a.example.org", "a.exmaple.org"),
			requesting("service", "b", map[string]string{prefix + "hostnme": "b.example.org"}),
			requesting("ingress", "c", map[string]string{prefix + "ttl": "soon"}, "c.example.org"),
		})
		runSpokes(2*time.Minute, s)
		s.rig.expectRows(t,
			"ingress/a/x a.example.net outside problem=false | it is in none of the zones: example.org",
			"ingress/a/x a.example.org published problem=false",
			"ingress/a/x a.exmaple.org outside problem=true | it is in none of the zones: example.org; did you mean a.example.org?",
			"service/b/x  unasked problem=true | the annotation "+prefix+"hostnme",
			"ingress/c/x c.example.org published problem=true public:dropped internal:published[10.0.0.1] | the annotation "+prefix+"ttl")
		for _, host := range []string{"a.exmaple.org", "b.example.org", "c.example.org"} {
			if rows := s.rig.RowsOf(host); len(rows) != 1 || !rows[0].IsProblem {
				t.Errorf("%s: got %+v, want one row with a problem", host, rows)
			}
		}
	})
}

func TestAnObjectWithoutAnAddressDoesNotGetTheAnswerOfAnotherTeam(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		owner := &claim.Claim{Ref: claim.Ref{Kind: "ingress", Namespace: "vault", Name: "x"}, Hosts: []string{"admin.example.org"}}
		other := *owner
		owner.Targets, other.Namespace, other.Pending, other.Created = []string{"10.0.0.2"}, "blog", true, time.Unix(1, 0)
		published := object{claim: owner, endpoints: eps{a("admin.example.org", "10.0.0.2").WithLabel("resource", owner.Ref.String())}}
		for _, objects := range [][]object{{published}, {published, {claim: &other}}} {
			s.setObjects(objects)
			runSpokes(2*time.Minute, s)
		}
		s.rig.expectRows(t,
			"ingress/blog/x admin.example.org unasked problem=false public:dropped internal:unasked | ",
			"ingress/vault/x admin.example.org published problem=false public:dropped internal:published[10.0.0.2]")
	})
}

func TestANameKeepsItsRowUntilItIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.request("shop nginx www 10.0.0.1")
		s.failIn("internal").failApply(errors.New("disk full"))
		s.request()
		runSpokes(10*time.Minute, s)
		rows := s.rig.expectRows(t, "ingress/shop/www www.example.org failed problem=true internal:failed[10.0.0.1] | ")
		if len(rows) == 1 && !rows[0].IsFormer {
			t.Errorf("got %+v, want a former object", rows[0])
		}
	})
}

func TestARowClaimsNoAgeAfterARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.request("shop public www 10.0.0.1")
		s.webhook = view.Switch{} // a reload alone keeps the history
		s.reload()
		runSpokes(time.Minute, s)
		for _, row := range s.rig.expectRows(t, "ingress/shop/www www.example.org published") {
			if !row.Since.IsZero() {
				t.Errorf("got the time %s, which is unknown", row.Since)
			}
		}
	})
}
