package journey_test

import (
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The webhook authenticates as a Kerberos user.
func TestIngressReachesActiveDirectory(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	d, err := s.own.Samba(s.ctx, []string{s.zone})
	s.must(err)
	backend := fmt.Sprintf("rfc2136:\n  servers: [%q]\n  activeDirectory: samba\n"+
		"  gssTSIG: {enabled: true, username: %s, password: %s, configFile: %q, serverName: %s}",
		d.Addr, d.User, d.Password, d.Conf, d.Server)
	s.start(setup{views: []view{{name: "internal", backend: backend, rules: hubRules}}}, stack.ExternalDNSConfig{})

	dns := server{s, d.Addr}
	shop := ingress{name: "shop", class: "nginx-internal", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
	s.apply(shop)
	dns.answers("shop", "A", "10.1.0.10")
	s.settle()
	s.remove(shop)
	dns.awaitNoRecords("shop", "A")
	dns.awaitNoRecords("_owner-a.shop", "TXT")
}
