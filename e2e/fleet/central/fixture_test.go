// Package central_test tests the Corefile, users and keys of the central DNS. It uses a real etcd with TLS and authentication, CoreDNS, an
// API server and external-dns.
package central_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
)

// waitTimeout is how long a test waits for what takes a second or two on an idle machine.
const waitTimeout = stack.Patience

// CoreDNS's password contains characters that are special in a Corefile or a shell.
const (
	rootPassword    = "root"
	coreDNSPassword = `co"re {} dns # \1 $HOME`
	clusterPassword = "cluster"
)

// base is the landscape's zone. Its clusters are c1, c2 and c10; one name is a prefix of another on purpose.
const base = "lab.example"

// centralDNS is an etcd and the CoreDNS that serves it.
type centralDNS struct {
	*testing.T
	*stack.Stack
	landscape central.Landscape
	server    central.Server
	etcd      *stack.Etcd
	root      *clientv3.Client
	coreDNS   *stack.Part
	addr      string // of CoreDNS
	probe     string // zone that is queried until CoreDNS is up; base when empty
	uncached  bool   // leave the cache out of the Corefile, for tests in which answers change all the time
}

// newCentralDNS starts and sets up an etcd, and starts CoreDNS with the rendered Corefile.
func newCentralDNS(t *testing.T) *centralDNS {
	t.Helper()
	c := newStore(t)
	c.startCoreDNS()
	return c
}

// newStore starts and sets up only the etcd.
func newStore(t *testing.T) *centralDNS {
	t.Helper()
	c := &centralDNS{T: t, Stack: stack.ForTest(t), landscape: central.Landscape{
		Path: "/skydns", Zones: []string{base, "2.0.192.in-addr.arpa"},
		Clusters:    []central.Cluster{{Name: "c1"}, {Name: "c2"}, {Name: "c10", Zones: []string{"c10.eu." + base}}},
		NameServers: []netip.Addr{netip.MustParseAddr("192.0.2.53"), netip.MustParseAddr("2001:db8::53")},
	}}
	var err error
	c.etcd, err = c.Stack.Etcd(t.Context(), stack.EtcdConfig{TLS: true, NoSync: true, RootPassword: rootPassword})
	c.must(err)
	c.root, err = c.etcd.Client()
	c.must(err)
	t.Cleanup(func() { _ = c.root.Close() })
	c.apply()
	return c
}

// passwords returns the password of each user.
func (c *centralDNS) passwords() map[string]string {
	p := map[string]string{}
	for _, role := range c.landscape.Roles() {
		p[role.Name] = clusterPassword
	}
	p[c.landscape.CoreDNSRole()] = coreDNSPassword
	return p
}

// apply writes the permissions and the zones' keys to etcd, and returns the changes.
func (c *centralDNS) apply() (authChanges, keys []string) {
	c.Helper()
	authChanges, err := central.Apply(c.Context(), c.root, c.landscape, c.passwords())
	c.must(err)
	keys, err = central.Seed(c.Context(), c.root, c.landscape)
	c.must(err)
	return authChanges, keys
}

// startCoreDNS renders the Corefile and starts CoreDNS on it.
func (c *centralDNS) startCoreDNS() {
	c.Helper()
	ports := make([]int, 3)
	for i := range ports {
		port, err := stack.FreePort()
		c.must(err)
		ports[i] = port
	}
	dnsPort, wildcardPort, readyPort := ports[0], ports[1], ports[2]

	c.server.Port = dnsPort
	c.server.Bind = []string{"127.0.0.1"}
	c.server.Wildcards = true
	c.server.WildcardPort = wildcardPort
	c.server.Ready = fmt.Sprintf("127.0.0.1:%d", readyPort)
	c.server.Etcd = central.Etcd{
		Endpoints: []string{c.etcd.Endpoint}, CAFile: c.etcd.CAFile, CertFile: c.etcd.CertFile, KeyFile: c.etcd.KeyFile,
		User: c.landscape.CoreDNSRole(), PasswordEnv: "ETCD_PASSWORD",
	}
	c.addr = fmt.Sprintf("127.0.0.1:%d", dnsPort)
	c.runCoreDNS()
}

// runCoreDNS starts CoreDNS with the current c.landscape and c.server.
func (c *centralDNS) runCoreDNS() {
	c.Helper()
	c.must(c.tryCoreDNS(c.Context()))
}

func (c *centralDNS) tryCoreDNS(ctx context.Context) error {
	text, err := central.Corefile(c.landscape, c.server)
	if err != nil {
		return err
	}
	if c.uncached {
		text = regexp.MustCompile(`(?s) *cache \{.*?\}\n`).ReplaceAllString(text, "")
	}
	text = strings.Replace(text, "    reload\n", "    reload 2s 1s\n", 1) // the default is 30 s
	path := filepath.Join(c.Dir, "Corefile")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return err
	}

	program, err := stack.Tool("coredns")
	if err != nil {
		return err
	}
	cmd := exec.Command(program, "-conf", path)
	cmd.Env = append(os.Environ(), "ETCD_PASSWORD="+coreDNSPassword)
	ready := func(ctx context.Context) error {
		_, err := stack.Query(ctx, c.addr, cmp.Or(c.probe, base), "SOA")
		return err
	}
	c.coreDNS, err = c.Start(ctx, "coredns", ready, cmd)
	return err
}

// clusterConfig is the etcd section of the cluster's webhook.
func (c *centralDNS) clusterConfig(cluster string) etcd.Config {
	return etcd.Config{
		Endpoints: []string{c.etcd.Endpoint}, Prefix: c.landscape.Path,
		Username: c.landscape.ClusterRole(cluster), Password: clusterPassword,
		TLS:           clienttls.Files{CAFile: c.etcd.CAFile, CertFile: c.etcd.CertFile, KeyFile: c.etcd.KeyFile},
		WildcardLabel: central.WildcardLabel, Timeout: 20 * time.Second, // a login costs etcd a tenth of a second of work
	}
}

// backend returns the webhook's etcd backend with the cluster's credentials.
func (c *centralDNS) backend(t *testing.T, cluster string) *etcd.Backend {
	t.Helper()
	b, err := etcd.New(c.clusterConfig(cluster), slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}

// zoneOf is the first zone of the cluster.
func (c *centralDNS) zoneOf(name string) string {
	c.Helper()
	for _, cluster := range c.landscape.Clusters {
		if cluster.Name == name {
			return c.landscape.ZonesOf(cluster)[0]
		}
	}
	c.Fatalf("there is no cluster %s", name)
	return ""
}

// client returns a plain etcd client for a user.
func (c *centralDNS) client(user, password string) *clientv3.Client {
	c.Helper()
	client, err := c.etcd.ClientAs(user, password)
	c.must(err)
	c.Cleanup(func() { _ = client.Close() })
	return client
}

func (c *centralDNS) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// put writes a key as root.
func (c *centralDNS) put(key, value string, opts ...clientv3.OpOption) {
	c.Helper()
	_, err := c.root.Put(c.Context(), key, value, opts...)
	c.must(err)
}

// query queries CoreDNS once, and returns the response regardless of its code.
func (c *centralDNS) query(name, typ string) *dns.Msg {
	c.Helper()
	in, err := c.exchange(c.Context(), name, typ)
	c.must(err)
	return in
}

func (c *centralDNS) exchange(ctx context.Context, name, typ string) (*dns.Msg, error) {
	m := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.StringToType[typ])
	in, _, err := (&dns.Client{Net: "tcp", Timeout: 10 * time.Second}).ExchangeContext(ctx, m, c.addr)
	return in, err
}

// answer formats a response as one line of sorted records, "a.b A 192.0.2.1 | …", or as its error code, or as "NODATA".
func answer(in *dns.Msg) string {
	var records []string
	for _, rr := range in.Answer {
		data := strings.TrimSuffix(strings.TrimPrefix(rr.String(), rr.Header().String()), ".")
		records = append(records, strings.TrimSuffix(rr.Header().Name, ".")+" "+dns.TypeToString[rr.Header().Rrtype]+" "+data)
	}
	slices.Sort(records)
	switch {
	case in.Rcode != dns.RcodeSuccess:
		return strings.Join(append([]string{dns.RcodeToString[in.Rcode]}, records...), " ")
	case len(records) == 0:
		return "NODATA"
	}
	return strings.Join(records, " | ")
}
