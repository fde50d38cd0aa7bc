package zones

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// The platform allows all namespaces, and sets no rule for names. Still, no team changes another's answer without a grant.
func TestNamesBelongToTheirFirstNamespace(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	change(s, s.server("a", v1alpha1.Primary, a.Addr), func(o *v1alpha1.DNSServer) { o.Spec.AllowedNamespaces = []string{"*"} })
	shop, blog := s.tenant("shop"), s.tenant("blog")
	zone, spf := s.dnszone("zone", s.zone), s.dnsrecord("spf", "zone", "TXT", "v=spf1 -all")
	zone.Spec.RecordNamespaces, spf.Spec.Name = []string{"*"}, "@"
	s.create(zone, spf)
	www := s.dnsrecord("www", "zone", "A", "198.51.100.1")
	shop.createOwn(www)
	s.awaitCondition(www, v1alpha1.Ready, "True Answered")
	request := func(object, name, typ, value string) *v1alpha1.DNSRecord {
		r := s.dnsrecord(object, "zone", typ, value)
		r.Spec.Name = name
		blog.createOwn(r)
		return r
	}

	t.Log("each way to the shop's name is refused")
	for _, r := range []*v1alpha1.DNSRecord{
		request("address", "www", "A", "198.51.100.66"), request("ipv6", "www", "AAAA", "2001:db8::66"),
		request("challenge", "_acme-challenge.www", "TXT", "token"), request("wildcard", "*.www", "TXT", "token"),
	} {
		if text := s.awaitCondition(r, v1alpha1.Ready, "False NameTaken"); !strings.Contains(text, "DNSRecord "+shop.ns+"/"+www.Name) {
			t.Errorf("%s: %s", r.Name, text)
		}
	}
	s.awaitCondition(request("same", "www", "A", "198.51.100.1"), v1alpha1.Ready, "True Answered")
	s.awaitAnswer("www."+s.zone, "A", []string{"198.51.100.1"}, a)
	s.awaitAnswer("www."+s.zone, "AAAA", nil, a)
	s.awaitAnswer("_acme-challenge.www."+s.zone, "TXT", nil, a)

	t.Log("so is a child zone")
	child := s.dnszone("child", "www."+s.zone)
	blog.createOwn(child)
	s.awaitCondition(child, v1alpha1.Accepted, "False NameNotAllowed")
	s.awaitAnswer("www."+s.zone, "A", []string{"198.51.100.1"}, a)

	t.Log("a value at the apex needs a grant")
	token := request("token", "@", "TXT", "token")
	s.awaitCondition(token, v1alpha1.Ready, "False NameTaken")
	change(s, zone, func(z *v1alpha1.DNSZone) {
		z.Spec.SharedNames = []v1alpha1.SharedName{{Namespaces: []string{blog.ns}, Names: []string{"@"}, Types: []string{"TXT"}}}
	})
	s.awaitCondition(token, v1alpha1.Ready, "True Answered")
	s.awaitAnswer(s.zone, "TXT", []string{`"token"`, `"v=spf1 -all"`}, a)
}

// A shop is reinstalled while another namespace waits for its name, which has an address all the time.
func TestOwnerReturns(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	shop, blog := s.tenant("shop"), s.tenant("blog")
	zone := s.dnszone("zone", s.zone)
	zone.Spec.RecordNamespaces = []string{"*"}
	s.create(zone)
	name, address := "www."+s.zone, []string{"198.51.100.1"}
	install := func() *v1alpha1.DNSRecord {
		www := s.dnsrecord("www", "zone", "A", address...)
		shop.createOwn(www)
		s.awaitCondition(www, v1alpha1.Ready, "True Answered")
		return www
	}
	www, alias := install(), s.dnsrecord("www", "zone", "CNAME", "blog.example.net")
	blog.createOwn(alias)
	s.awaitCondition(alias, v1alpha1.Ready, "False NameTaken")

	t.Log("the deleted address stays, until the alias replaces it")
	deletedAt := time.Now()
	s.delete(www)
	s.must(stack.Eventually(s.ctx, content.HandoverDelay+waitTimeout, func(ctx context.Context) error {
		got, err := queryAuthoritative(ctx, a.Addr, name, "A")
		if len(got) > 0 {
			return fmt.Errorf("the address is still %q", got)
		}
		return err
	}))
	if got := s.dig(a.Addr, name, "CNAME"); len(got) == 0 || time.Since(deletedAt) < content.HandoverDelay {
		t.Errorf("the address has gone after %s, and the alias is %q", time.Since(deletedAt), got)
	}
	s.awaitCondition(alias, v1alpha1.Ready, "True Answered")

	t.Log("the shop gets its name back")
	install()
	s.awaitAnswer(name, "A", address, a)
	s.awaitCondition(alias, v1alpha1.Ready, "False NameTaken")
}
