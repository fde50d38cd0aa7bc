package view_test

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// expectReports checks the beginnings of all reports that can become an Event, with the changes since a time.
func (s *spoke) expectReports(since time.Time, want ...string) {
	s.t.Helper()
	survey := s.rig.Survey(since)
	var got []string
	for reports := range survey.Reports {
		for i := range reports {
			if r := &reports[i]; r.Level != report.Unchanged {
				got = append(got, fmt.Sprintf("%s %s %s", r.Object.Namespace, r.Reason, survey.Message(r)))
			}
		}
	}
	slices.Sort(got)
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		s.t.Errorf("got the reports\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestReportsNameTheViewAndTheAddressOrTheMismatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, start := startSpokes(t, "spoke-1")[0], time.Now()
		s.request("shop public www 10.0.0.1", "vault nginx admin 10.0.0.2")
		const dropped = "vault NameDropped admin.example.org: excluded by a rule in view public: " +
			"rule 1 does not match ingress/vault/admin: it requires ingressClasses public, but the object has nginx"
		s.expectReports(start,
			"shop NamePublished www.example.org: published in view internal: A 10.0.0.1",
			"shop NamePublished www.example.org: published in view public: A "+hubAddress,
			dropped, "vault NamePublished admin.example.org: published in view internal: A 10.0.0.2")

		start = time.Now()
		s.request("shop public www 10.0.0.3", "vault nginx admin 10.0.0.2")
		s.expectReports(start, "shop NamePublished www.example.org: published in view internal: A 10.0.0.3", dropped)
	})
}

func TestReportsNameTheFaultOfAServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		server := s.failIn("public")
		server.failApply(errors.New("disk full"))
		s.request("shop public www 10.0.0.1")
		s.expectReports(time.Now(), "shop NameFailed www.example.org: failed in view public: flaky: update example.org: disk full")
		server.failList(errors.New("no route"))
		runSpokes(time.Minute, s)
		s.expectReports(time.Now(), "shop NamePending www.example.org: pending in view public: zone example.org is unreadable since ")
		server.repair()
		runSpokes(time.Minute, s)
		s.expectReports(time.Now())
	})
}

func TestBothObjectsOfAContestedNameGetOneReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.request("shop public www 10.0.0.1", "blog public www 10.0.0.2")
		s.expectReports(time.Now(),
			"blog NameRefused www.example.org: rejected: www.example.org belongs to namespace shop. Choose another host",
			"shop NameDefended www.example.org: kept for this object: ingress/blog/www is not allowed to use www.example.org")
	})
}

func TestAnObjectWithManyNamesGetsOneReportForEachView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, start := startSpokes(t, "spoke-1")[0], time.Now()
		many := object{claim: &claim.Claim{Ref: claim.Ref{Kind: "ingress", Namespace: "shop", Name: "all"}, Targets: []string{"10.0.0.1"}}}
		add := func(host string) {
			many.claim.Hosts = append(many.claim.Hosts, host)
			many.endpoints = append(many.endpoints, a(host, "10.0.0.1").WithLabel("resource", many.claim.Ref.String()))
		}
		for i := range 100 {
			add(fmt.Sprintf("n%02d.example.org", i))
		}
		add("www.example.net")
		s.setObjects([]object{many})
		runSpokes(time.Minute, s)
		const hosts = "n00.example.org, n01.example.org, n02.example.org, n03.example.org, n04.example.org and 95 more names: "
		s.expectReports(start,
			"shop NameDropped "+hosts+"excluded by a rule in view public: for n00.example.org, rule 1 does not match",
			"shop NameOutsideZones www.example.net: in no zone of this installation: it is in none of the zones",
			"shop NamePublished "+hosts+"published in view internal: for n00.example.org, A 10.0.0.1")
	})
}

func TestTheAdviceForAnApexWithoutAnOwnerNamesThePrefix(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.config.TXTPrefix, s.ownership.TXTPrefix = "k8s.", "k8s."
		s.reload()
		existing := &backend.RRset{Key: backend.Key{Name: "example.org", Type: "A"}, TTL: time.Minute, Values: []string{"10.0.0.1"}}
		if err := s.zones["internal"].Apply(t.Context(), "example.org", []backend.Change{{New: existing}}); err != nil {
			t.Fatal(err)
		}
		ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "apex"}
		c := &claim.Claim{Ref: ref, Hosts: []string{"example.org"}, Targets: existing.Values}
		s.setObjects([]object{{claim: c, endpoints: eps{a("example.org", "10.0.0.1").WithLabel("resource", c.Ref.String())}}})
		runSpokes(time.Minute, s)
		s.expectReports(time.Now(), "shop NameDropped", "shop NameLeftAlone example.org: not owned by external-dns in view internal: "+
			"the record has no ownership record. To let external-dns manage it, set external-dns's --txt-prefix")
	})
}

func TestObjectsThatExternalDNSDoesNotReportGetReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		ingress := func(namespace string, hosts ...string) object {
			ref := claim.Ref{Kind: "ingress", Namespace: namespace, Name: "www"}
			return object{claim: &claim.Claim{Ref: ref, Hosts: hosts, IngressClass: "public", Pending: true}}
		}
		deleted := ingress("d")
		deleted.claim.IsTerminating = true // it gets no report, like an object that is gone
		s.setObjects([]object{ingress("a"), ingress("b", "www.exmaple.org"), ingress("c", "www.example.org"), deleted})
		runSpokes(time.Minute, s)
		s.expectReports(time.Now(),
			"a NameNotRequested not requested by external-dns: external-dns finds no host name",
			"b NameOutsideZones www.exmaple.org: in no zone of this installation: it is in none of the zones: example.org",
			"c NameWithoutAddress www.example.org: not requested by external-dns in view internal: the object has no address. Check its status",
			"c NameWithoutAddress www.example.org: not requested by external-dns in view public: the object has no address. Check its status")
	})
}

func TestANameFromATemplateOfExternalDNSGetsAReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		c := &claim.Claim{Ref: claim.Ref{Kind: "service", Namespace: "shop", Name: "db"}, Targets: []string{"10.0.0.1"}}
		s.setObjects([]object{{claim: c, endpoints: eps{a("db.example.org", "10.0.0.1").WithLabel("resource", c.Ref.String())}}})
		runSpokes(time.Minute, s)
		s.expectReports(time.Now(), "shop NameDropped db.example.org: excluded by a rule in view public: rule 1 does not match")
	})
}

func TestAMistakeInAnAnnotationGetsAWarning(t *testing.T) {
	tests := []struct {
		class, annotation, value string
		want                     []string
	}{
		{"public", "webhook-view", "pubilc", []string{
			"shop NameHeld www.example.org: held in view internal: ", "shop NameHeld www.example.org: held in view public: ",
		}},
		{"public", "webhook-ttl", "soon", []string{
			"shop NameDoubtful www.example.org: published in view internal: ", "shop NameDoubtful www.example.org: published in view public: ",
		}},
		{"nginx", "webhook-view", "public", []string{
			"shop NameDoubtful www.example.org: excluded by a rule in view internal: ",
			"shop NameDropped www.example.org: excluded by a rule in view public: ",
		}},
	}
	for _, tt := range tests {
		synctest.Test(t, func(t *testing.T) {
			s := startSpokes(t, "spoke-1")[0]
			c := &claim.Claim{
				Ref: claim.Ref{Kind: "ingress", Namespace: "shop", Name: "www"}, IngressClass: tt.class, Hosts: []string{"www.example.org"},
				Targets: []string{"10.0.0.1"}, Annotations: map[string]string{"external-dns.kubernetes.io/" + tt.annotation: tt.value},
			}
			s.setObjects([]object{{claim: c, endpoints: eps{a(c.Hosts[0], c.Targets[0]).WithLabel("resource", c.Ref.String())}}})
			runSpokes(time.Minute, s)
			s.expectReports(time.Now(), tt.want...)
			for reports := range s.rig.Survey(time.Now()).Reports {
				if !slices.ContainsFunc(reports, func(r report.Report) bool { return r.Level == report.Warning }) {
					t.Errorf("%s: %s causes no warning", tt.annotation, tt.value)
				}
			}
		})
	}
}

func TestAnAnnotationThatHidesSomethingOnPurposeGetsNoWarning(t *testing.T) {
	const own, other = "lan.example.org/", "external-dns.kubernetes.io/"
	for name, tt := range map[string]struct {
		annotations map[string]string
		want        report.Level
	}{
		"an opt-out":               {map[string]string{own + "controller": "none"}, report.Remark},
		"for another external-dns": {map[string]string{other + "target": "203.0.113.10"}, report.Remark},
		"beside a mistake":         {map[string]string{other + "target": "203.0.113.10", own + "ttl": "soon"}, report.Warning},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := startSpokes(t, "spoke-1")[0]
			s.edit = func(c *setup) { c.installation.Prefixes = []string{own} }
			s.reload()
			c := &claim.Claim{
				Ref: claim.Ref{Kind: "ingress", Namespace: "shop", Name: "www"}, IngressClass: "public", Hosts: []string{"www.example.org"},
				Targets: []string{"10.0.0.1"}, Annotations: tt.annotations,
			}
			s.setObjects([]object{{claim: c, endpoints: eps{a(c.Hosts[0], c.Targets[0]).WithLabel("resource", c.Ref.String())}}})
			runSpokes(time.Minute, s)
			highest := report.Unchanged
			for reports := range s.rig.Survey(time.Now()).Reports {
				for _, r := range reports {
					highest = max(highest, r.Level)
				}
			}
			if highest != tt.want {
				t.Errorf("%s: the highest level is %d, want %d", name, highest, tt.want)
			}
		})
	}
}

func TestAnIngressThatExternalDNSIgnoresIsNotSaidToLackAHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const prefix = "external-dns.kubernetes.io/"
		s := startSpokes(t, "spoke-1")[0]
		s.edit = func(c *setup) { c.installation.Prefixes = []string{prefix} }
		s.reload()
		ref := claim.Ref{Kind: "ingress", Namespace: "shop", Name: "www"}
		s.setObjects([]object{{claim: &claim.Claim{Ref: ref, Annotations: map[string]string{prefix + "controller": "none"}}}})
		runSpokes(time.Minute, s)
		s.expectReports(time.Now(), "shop NameDoubtful the annotation "+prefix+`controller is "none": external-dns ignores the object`)
	})
}

func TestTheIdentityOfRecordsChangesWithThemAndDoesNotKeepThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSpokes(t, "spoke-1")[0]
		s.request("shop public www 10.0.0.1")
		before := s.rig.RecordsIdentity()
		runSpokes(time.Minute, s)
		if s.rig.RecordsIdentity() != before {
			t.Error("the identity has changed without the records")
		}

		s.request("shop public www 10.0.0.2")
		if s.rig.RecordsIdentity() == before {
			t.Error("the records have changed without their identity")
		}
		runtime.GC()
		if records, isWeak := before.(weak.Pointer[zones.Records]); !isWeak || records.Value() != nil {
			t.Error("the replaced records are still in memory")
		}
	})
}

func TestANameThatOnlyOneViewHasDeletedIsNotSaidToBeExcluded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := twoViewsWith(policy.Names{})
		s.targets = tree.Targets{"hub": {Static: []string{"203.0.113.10"}}}
		s.views[0].Rules = []policy.Rule{{Action: policy.Rewrite, Target: "hub"}}
		dns := withOldShop(t, s)
		internal := &flaky{Backend: dns.zones["internal"]}
		internal.failApply(errors.New("down"))
		dns.zones["internal"] = internal
		dns.configure(t, s)
		dns.settle(t)
		time.Sleep(time.Hour)
		dns.settle(t)
		dns.setObjects(nil)
		var got status.Name
		for range 30 {
			dns.synchronize(t)
			dns.rig.records(t)
			if got = dns.rig.Explain(shopHost)[0]; got.State == status.Dropped {
				break
			}
			time.Sleep(30 * time.Second)
		}
		if got.State != status.Unasked || len(got.Records) > 0 {
			t.Errorf("got %+v", got)
		}
	})
}
