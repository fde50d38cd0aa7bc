package move_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/e2e/stack"
)

// bindSite has a BIND for each visibility.
type bindSite struct {
	t       *testing.T
	zones   []zone
	servers map[string]*stack.Named
}

func newBIND(t *testing.T, zones []zone) *bindSite {
	s := &bindSite{t, zones, map[string]*stack.Named{}}
	parts := quietStack(t)
	for _, visibility := range []string{public, private} {
		if names := zoneNames(zones, visibility); names != nil {
			s.servers[visibility] = must(parts.Named(t.Context(), stack.NamedConfig{Name: visibility, Zones: names}))(t)
		}
	}
	return s
}

// quietStack returns a stack that prints no logs if the test fails.
func quietStack(t *testing.T) *stack.Stack {
	parts := stack.New(t.TempDir())
	t.Cleanup(parts.Close)
	return parts
}

func (s *bindSite) access(visibility string) access {
	flags := stack.RFC2136Provider(s.servers[visibility].Server)
	for _, name := range zoneNames(s.zones, visibility) {
		flags = append(flags, "--rfc2136-zone="+name)
	}
	return access{flags: flags}
}

// sign signs a message for the server of a zone, and returns the secrets for its response.
func (s *bindSite) sign(z zone, m *dns.Msg) map[string]string {
	key := s.servers[z.visibility].Key
	const allowedSkew = 300 // seconds
	m.SetTsig(dns.Fqdn(key.Name), dns.Fqdn(key.Algorithm), allowedSkew, time.Now().Unix())
	return map[string]string{dns.Fqdn(key.Name): key.Secret}
}

func (s *bindSite) transfer(z zone) (all []dns.RR) {
	m := new(dns.Msg).SetAxfr(dns.Fqdn(z.name))
	transfer := &dns.Transfer{TsigSecret: s.sign(z, m), ReadTimeout: stack.Patience}
	envelopes := must(transfer.In(m, s.servers[z.visibility].Addr))(s.t)
	for envelope := range envelopes {
		check(s.t, envelope.Error)
		all = append(all, envelope.RR...)
	}
	return all
}

func (s *bindSite) records() (all []record) {
	for _, z := range s.zones {
		for _, rr := range s.transfer(z) {
			h := rr.Header()
			value := strings.TrimPrefix(rr.String(), h.String())
			all = append(all, record{z, h.Name, dns.TypeToString[h.Rrtype], value, fmt.Sprint(h.Ttl)})
		}
	}
	return all
}

func (s *bindSite) clone() site {
	c := newBIND(s.t, s.zones)
	for _, z := range s.zones {
		m := new(dns.Msg).SetUpdate(dns.Fqdn(z.name))
		m.Insert(s.transfer(z))
		client := &dns.Client{Net: "tcp", TsigSecret: c.sign(z, m), Timeout: stack.Patience}
		response, _, err := client.Exchange(m, c.servers[z.visibility].Addr)
		if err != nil || response.Rcode != dns.RcodeSuccess {
			s.t.Fatalf("copy %v: %v, %v", z, err, response)
		}
	}
	return c
}

// etcdSite has the keys below /ROOT-public and /ROOT-private.
type etcdSite struct {
	t      *testing.T
	url    string
	client *clientv3.Client
	root   string
}

func newEtcd(t *testing.T) *etcdSite {
	server := must(quietStack(t).Etcd(t.Context(), stack.EtcdConfig{NoSync: true}))(t)
	client := must(server.Client())(t)
	t.Cleanup(func() { _ = client.Close() })
	return &etcdSite{t, server.Endpoint, client, "/original-"}
}

func (s *etcdSite) access(visibility string) access {
	return access{flags: []string{"--provider=coredns", "--coredns-prefix=" + s.root + visibility + "/"}, env: []string{"ETCD_URLS=" + s.url}}
}

func (s *etcdSite) getAllKeys() *clientv3.GetResponse {
	return must(s.client.Get(s.t.Context(), s.root, clientv3.WithPrefix()))(s.t)
}

func (s *etcdSite) records() (all []record) {
	for _, kv := range s.getAllKeys().Kvs {
		var service struct {
			Host             string
			TTL, TargetStrip int
		}
		check(s.t, json.Unmarshal(kv.Value, &service))
		// The path has the visibility, the labels in reverse order, and TargetStrip parts that are not in the name.
		path := strings.Split(strings.TrimPrefix(string(kv.Key), s.root), "/")
		labels := path[1 : len(path)-service.TargetStrip]
		slices.Reverse(labels)
		name := strings.Join(labels, ".")
		if service.Host != "" && service.Host != name { // CoreDNS ignores an alias of itself
			ttl := fmt.Sprint(cmp.Or(service.TTL, 300)) // the default of CoreDNS
			all = append(all, record{zone{visibility: path[0]}, name, typeOf(service.Host), service.Host, ttl})
		}
	}
	return all
}

func (s *etcdSite) clone() site {
	c := &etcdSite{s.t, s.url, s.client, "/copy-"}
	for _, kv := range s.getAllKeys().Kvs {
		key := strings.Replace(string(kv.Key), s.root, c.root, 1)
		must(s.client.Put(s.t.Context(), key, string(kv.Value)))(s.t)
	}
	return c
}

// deleteGuards does what docs/backends/etcd.md requires before the provider continues.
func (s *etcdSite) deleteGuards() {
	for _, kv := range s.getAllKeys().Kvs {
		if strings.HasSuffix(string(kv.Key), "/$") {
			must(s.client.Delete(s.t.Context(), string(kv.Key)))(s.t)
		}
	}
}
