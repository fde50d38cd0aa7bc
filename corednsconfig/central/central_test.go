package central_test

import (
	"flag"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coredns/caddy/caddyfile"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/corednsconfig/central"
)

var update = flag.Bool("update", false, "update the golden files")

func landscape() central.Landscape {
	return central.Landscape{
		Path: "/live", Zones: []string{"openmcp.cluster", "18.172.in-addr.arpa"},
		Clusters: []central.Cluster{
			{Name: "workload01"},
			{Name: "workload02", Zones: []string{"w2.eu.openmcp.cluster", "2.18.172.in-addr.arpa"}},
		},
		NameServers: []netip.Addr{netip.MustParseAddr("192.0.2.53"), netip.MustParseAddr("2001:db8::53")},
	}
}

func server() central.Server {
	return central.Server{
		Wildcards: true, Health: ":8080", Ready: ":8181", Metrics: ":9153", Reload: true, ResolvConf: "/etc/resolv.conf",
		Etcd: central.Etcd{
			Endpoints: []string{"https://etcd-0.etcd:2379", "https://etcd-1.etcd:2379"},
			CAFile:    "/etc/etcd-client/ca.crt", CertFile: "/etc/etcd-client/tls.crt", KeyFile: "/etc/etcd-client/tls.key",
			User: "live.coredns", PasswordEnv: "ETCD_PASSWORD",
		},
	}
}

func TestCorefile(t *testing.T) {
	full := server()
	minimal := central.Server{Etcd: central.Etcd{Endpoints: []string{"http://127.0.0.1:2379"}}}
	upstreams := server()
	upstreams.Wildcards = false
	upstreams.Upstreams = []string{"192.0.2.1", "[2001:db8::1]:53"}
	upstreams.Bind = []string{"192.0.2.53"}
	upstreams.MaxTTL, upstreams.StaleFor = 10*time.Second, 90*time.Minute
	upstreams.Etcd = central.Etcd{Endpoints: []string{"https://etcd:2379"}}
	upstreams.TLS = central.TLS{CertFile: "/etc/dns-tls/tls.crt", KeyFile: "/etc/dns-tls/tls.key"}
	upstreams.ACMEDomain = "acme.example.net"
	upstreams.ZoneFiles = []central.ZoneFile{
		{Zone: "static.example.org", File: "/etc/coredns/zones/static.example.org"},
		{Zone: "example.net", File: "/zones/net"},
	}

	for name, s := range map[string]central.Server{"full": full, "minimal": minimal, "upstreams": upstreams} {
		t.Run(name, func(t *testing.T) {
			l := landscape()
			if name != "full" {
				l = central.Landscape{Path: "/skydns", Zones: []string{"example.org"}}
			}
			got, err := central.Corefile(l, s)
			if err != nil {
				t.Fatal(err)
			}
			golden(t, "testdata/"+name+".Corefile", got)
		})
	}
}

// golden compares a Corefile with the file at path, or updates the file.
func golden(t *testing.T, path, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s differs; update it with: go test ./corednsconfig/central -update (-want +got):\n%s", path, diff)
	}
}

// parse reads a Corefile without its imports.
func parse(text string) ([]caddyfile.ServerBlock, error) {
	withoutImports := regexp.MustCompile(`(?m)^ *import /\S+$`).ReplaceAllString(text, "")
	return caddyfile.Parse("Corefile", strings.NewReader(withoutImports), nil)
}

func TestRolesAreLimitedToTheirPrefixes(t *testing.T) {
	want := []central.Role{
		{Name: "live.coredns", Grants: []central.Grant{{Prefix: "/live/"}}},
		{Name: "live.cluster.workload01", Grants: []central.Grant{{Prefix: "/live/cluster/openmcp/workload01/", Write: true}}},
		{Name: "live.cluster.workload02", Grants: []central.Grant{
			{Prefix: "/live/cluster/openmcp/eu/w2/", Write: true}, {Prefix: "/live/arpa/in-addr/172/18/2/", Write: true},
		}},
	}
	if diff := cmp.Diff(want, landscape().Roles()); diff != "" {
		t.Errorf("the roles differ (-want +got):\n%s", diff)
	}
}

func TestEveryClusterWritesTheSharedZones(t *testing.T) {
	l := landscape()
	l.SharedZones = []string{"all.openmcp.cluster"}
	if err := l.Validate(); err != nil {
		t.Fatal(err)
	}
	clusterRoles := l.Roles()[1:] // the first role is CoreDNS's
	for _, role := range clusterRoles {
		if !slices.Contains(role.Grants, central.Grant{Prefix: "/live/cluster/openmcp/all/", Write: true}) {
			t.Errorf("%s may not write the shared zone: %v", role.Name, role.Grants)
		}
	}
	l.Clusters[0].Zones = []string{"x.all.openmcp.cluster"}
	if err := l.Validate(); err == nil || !strings.Contains(err.Error(), "neither contains all.openmcp.cluster of all clusters") {
		t.Errorf("a cluster's zone inside of a shared one: %v", err)
	}
}

// Each zone has a key for each of its two name servers, and three placeholders, which end with $. A placeholder has no record, and keeps
// CoreDNS from answering with the records below its name. eu.openmcp.cluster, which is between two zones, has one too.
func TestKeys(t *testing.T) {
	keys := landscape().Keys()
	const absent = ""
	for key, want := range map[string]string{
		"/live/cluster/openmcp/$": `{"host":"openmcp.cluster","port":-1,"priority":-1,"targetstrip":1,"group":"openmcp.cluster"}`,
		"/live/cluster/openmcp/eu/$": `{"host":"eu.openmcp.cluster","port":-1,"priority":-1,"targetstrip":1,` +
			`"group":"eu.openmcp.cluster"}`,
		"/live/cluster/openmcp/eu/w2/dns/apex/$": `{"host":"w2.eu.openmcp.cluster","port":-1,"priority":-1,"targetstrip":3,` +
			`"group":"w2.eu.openmcp.cluster"}`,
		"/live/cluster/openmcp/eu/w2/dns/ns/ns2": `{"host":"2001:db8::53","ttl":300,"group":"ns.dns.w2.eu.openmcp.cluster"}`,
		"/live/arpa/in-addr/172/18/dns/ns/ns1":   `{"host":"192.0.2.53","ttl":300,"group":"ns.dns.18.172.in-addr.arpa"}`,
		"/live/cluster/openmcp/workload01/dns/$": `{"host":"dns.workload01.openmcp.cluster","port":-1,"priority":-1,"targetstrip":1,` +
			`"group":"dns.workload01.openmcp.cluster"}`,
		"/live/cluster/openmcp/workload01/dns/ns": absent,
		"/live/cluster/$":                         absent,
	} {
		if got := keys[key]; got != want {
			t.Errorf("%s is %s, want %s", key, got, want)
		}
	}
	const zones, keysPerZone, namesBetweenZones = 5, 5, 1
	if len(keys) != zones*keysPerZone+namesBetweenZones {
		t.Errorf("%d keys, want five for each of five zones and one between them: %v", len(keys), keys)
	}
}

const soa = "$TTL 60\n@ SOA ns hostmaster 1 7200 1800 86400 30\n"

func zoneFile(zone, file, contents string) func(*central.Landscape, *central.Server) {
	return func(_ *central.Landscape, s *central.Server) {
		s.ZoneFiles = []central.ZoneFile{{Zone: zone, File: file, Contents: contents}}
	}
}

func TestInvalidSettings(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*central.Landscape, *central.Server)
		want   string
	}{
		{"path of two segments", func(l *central.Landscape, _ *central.Server) { l.Path = "/a/b" }, `path is "/a/b": must be one segment`},
		{"no zone", func(l *central.Landscape, _ *central.Server) { l.Zones, l.Clusters = nil, nil }, `zones is ""`},
		{"zone with a dot at its end", func(l *central.Landscape, _ *central.Server) { l.Zones[0] = "openmcp.cluster." },
			`zones[0] is "openmcp.cluster."`},
		{"zone any", func(l *central.Landscape, _ *central.Server) { l.Zones[0] = "any.cluster" }, `no label any`},
		{"zone below a zone", func(l *central.Landscape, _ *central.Server) { l.Zones[1] = "a.openmcp.cluster" },
			`zones[1] is "a.openmcp.cluster": must be a zone that neither contains openmcp.cluster`},
		{"cluster with a dot", func(l *central.Landscape, _ *central.Server) { l.Clusters[0].Name = "a.b" }, `clusters[0].name is "a.b"`},
		{"one name twice", func(l *central.Landscape, _ *central.Server) { l.Clusters[1].Name = "workload01" },
			`a name that no other cluster has`},
		{"cluster zone elsewhere", func(l *central.Landscape, _ *central.Server) { l.Clusters[1].Zones = []string{"example.org"} },
			`clusters[1].zones[0] is "example.org": must be a zone below one of`},
		{"cluster zone is the base", func(l *central.Landscape, _ *central.Server) { l.Clusters[1].Zones = []string{"openmcp.cluster"} },
			`must be a zone below one of`},
		{"cluster zone in another's", func(l *central.Landscape, _ *central.Server) {
			l.Clusters[1].Zones = []string{"x.workload01.openmcp.cluster"}
		}, `neither contains workload01.openmcp.cluster of cluster workload01`},
		{"name server 0.0.0.0", func(l *central.Landscape, _ *central.Server) { l.NameServers[0] = netip.IPv4Unspecified() },
			`nameServers[0] is "0.0.0.0"`},
		{"no endpoint", func(_ *central.Landscape, s *central.Server) { s.Etcd = central.Etcd{} }, `etcd.endpoints is ""`},
		{"endpoint without port", func(_ *central.Landscape, s *central.Server) { s.Etcd.Endpoints[0] = "https://etcd" },
			`etcd.endpoints[0] is "https://etcd"`},
		{"endpoint with a directive", func(_ *central.Landscape, s *central.Server) { s.Etcd.Endpoints[0] = "https://etcd:1\nlog" },
			`etcd.endpoints[0]`},
		{"two schemes", func(_ *central.Landscape, s *central.Server) { s.Etcd.Endpoints[1] = "http://etcd:2379" }, `the same scheme`},
		{"key without certificate", func(_ *central.Landscape, s *central.Server) { s.Etcd.CertFile = "" }, `etcd.keyFile`},
		{"password in the file", func(_ *central.Landscape, s *central.Server) { s.Etcd.PasswordEnv = "pass word" },
			`the name of an environment variable`},
		{"user without password", func(_ *central.Landscape, s *central.Server) { s.Etcd.PasswordEnv = "" }, `must be set together with user`},
		{"wildcards at the port of the zones", func(_ *central.Landscape, s *central.Server) { s.WildcardPort = 53 }, `wildcardPort is "53"`},
		{"TTL below a second", func(_ *central.Landscape, s *central.Server) { s.MaxTTL = time.Millisecond }, `maxTTL is "1ms"`},
		{"too many upstreams", func(_ *central.Landscape, s *central.Server) { s.Upstreams = slices.Repeat([]string{"10.0.0.1"}, 16) },
			"at most 15"},
		{"upstream is a name", func(_ *central.Landscape, s *central.Server) { s.Upstreams = []string{"dns.google"} },
			`upstreams[0] is "dns.google"`},
		{"certificate without its key", func(_ *central.Landscape, s *central.Server) { s.TLS.CertFile = "/tls.crt" }, `tls.keyFile is ""`},
		{"certificate with a directive", func(_ *central.Landscape, s *central.Server) { s.TLS = central.TLS{CertFile: "/a {", KeyFile: "/b"} },
			`tls.certFile is "/a {"`},
		{"same port for DNS and TLS", func(_ *central.Landscape, s *central.Server) {
			s.TLS = central.TLS{CertFile: "/a", KeyFile: "/b", Port: 53}
		}, `tls.port is "53"`},
		{"ACME domain with a directive", func(_ *central.Landscape, s *central.Server) { s.ACMEDomain = "a\"\n" }, `acmeDomain is`},
		{"zone file of a zone in etcd", zoneFile("openmcp.cluster", "/z", ""),
			`zoneFiles[0].zone is "openmcp.cluster": must not be a zone in openmcp.cluster`},
		{"zone file over a cluster's names", zoneFile("a.workload01.openmcp.cluster", "/z", ""),
			`must not be a zone in workload01.openmcp.cluster`},
		{"zone file with a directive", zoneFile("example.net", "/z\nlog", ""), `zoneFiles[0].file is`},
		{"zone file of a zone with a directive", zoneFile("example.net {", "/z", ""), `zoneFiles[0].zone is`},
		{"zone file that cannot be read", zoneFile("example.net", "/z", soa+"www A 192.0.2.300\n"),
			`zoneFiles[0].contents: dns: bad A A: "192.0.2.300"`},
		{"zone file without SOA", zoneFile("example.net", "/z", "www 60 A 192.0.2.1\n"),
			`zoneFiles[0].contents: 0 SOA records of example.net: there must be exactly one`},
		{"zone file of another zone", zoneFile("example.net", "/z", soa+"www.example.org. A 192.0.2.1\n"),
			`www.example.org.: must be a name in example.net`},
		{"two files for a zone", func(l *central.Landscape, s *central.Server) {
			zoneFile("example.net", "/z", soa)(l, s)
			s.ZoneFiles = append(s.ZoneFiles, s.ZoneFiles[0])
		}, `zoneFiles[1].zone is "example.net": must be one file for each zone`},
		{"metrics without port", func(_ *central.Landscape, s *central.Server) { s.Metrics = "localhost" }, `metrics is "localhost"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			l, s := landscape(), server()
			c.change(&l, &s)
			out, err := central.Corefile(l, s)
			if err == nil || !strings.Contains(err.Error(), c.want) || out != "" {
				t.Errorf("the error is %v, want one with %q", err, c.want)
			}
		})
	}
}

func TestNoTwoListenersShareAPort(t *testing.T) {
	const shared = 4000
	settings := []struct {
		field, value string
		set          func(*central.Server)
	}{
		{"port", "4000", func(s *central.Server) { s.Port = shared }},
		{"tls.port", "4000", func(s *central.Server) { s.TLS.Port = shared }},
		{"tls.httpsPort", "4000", func(s *central.Server) { s.TLS.HTTPSPort = shared }},
		{"wildcardPort", "4000", func(s *central.Server) { s.WildcardPort = shared }},
		{"health", ":4000", func(s *central.Server) { s.Health = ":4000" }},
		{"ready", "127.0.0.1:4000", func(s *central.Server) { s.Ready = "127.0.0.1:4000" }},
		{"metrics", "[::]:4000", func(s *central.Server) { s.Metrics = "[::]:4000" }},
	}
	for i, later := range settings {
		for _, earlier := range settings[:i] {
			s := server()
			s.TLS = central.TLS{CertFile: "/a", KeyFile: "/b"}
			earlier.set(&s)
			later.set(&s)
			want := later.field + ` is "` + later.value + `": must be a port of its own, but the setting "` + earlier.field + `" also has 4000`
			if err := s.Validate(); err == nil || err.Error() != want {
				t.Errorf("the error is %v, want %s", err, want)
			}
		}
	}
}

// CoreDNS does not start if it has to listen twice on an address.
func TestRepeatedBindAddressIsRejected(t *testing.T) {
	s := server()
	s.Bind = []string{"2001:db8::53", "10.0.0.53", "2001:DB8:0::53"}
	const want = `bind[2] is "2001:DB8:0::53": must be an address of this host that is listed only once`
	if err := s.Validate(); err == nil || err.Error() != want {
		t.Errorf("the error is %v, want %s", err, want)
	}
}

func TestEqualPortsWithoutConflictAreValid(t *testing.T) {
	for name, change := range map[string]func(*central.Server){
		"TLS is off":         func(s *central.Server) { s.WildcardPort = 853 },
		"wildcards are off":  func(s *central.Server) { s.Wildcards, s.Port = false, 5301 },
		"separate addresses": func(s *central.Server) { s.Health, s.Ready = "127.0.0.1:8080", "10.0.0.53:8080" },
		"TLS is not on the loopback address": func(s *central.Server) {
			s.TLS, s.Bind, s.WildcardPort = central.TLS{CertFile: "/a", KeyFile: "/b"}, []string{"10.0.0.53"}, 853
		},
	} {
		s := server()
		change(&s)
		if err := s.Validate(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestLandscapeProperties checks for random landscapes that no cluster can write in the zone of another one, that
// CoreDNS can read all keys of the zones, and that the Corefile has the expected server blocks.
func TestLandscapeProperties(t *testing.T) {
	label := rapid.StringMatching(`[a-z0-9][a-z0-9-]{0,5}[a-z0-9]`)
	rapid.Check(t, func(t *rapid.T) {
		l := central.Landscape{
			Path:  "/skydns",
			Zones: rapid.SliceOfNDistinct(rapid.StringMatching(`[a-z]{1,4}\.[a-z]{2,4}`), 1, 3, rapid.ID).Draw(t, "zones"),
		}
		for _, name := range rapid.SliceOfDistinct(label, rapid.ID).Draw(t, "clusters") {
			l.Clusters = append(l.Clusters, central.Cluster{Name: name})
		}
		text, err := central.Corefile(l, server())
		if err != nil {
			return // an invalid label such as any
		}
		roles := l.Roles()
		if len(roles) != len(l.Clusters)+1 || roles[0].Grants[0].Write {
			t.Fatalf("%d roles for %d clusters, the first is %v", len(roles), len(l.Clusters), roles[0])
		}

		coreDNSRole, clusterRoles := roles[0], roles[1:]
		for i, role := range clusterRoles {
			otherRoles := slices.Concat(clusterRoles[:i], clusterRoles[i+1:])
			for _, g := range role.Grants {
				checkNoAccess(t, role.Name, g, otherRoles)
				if !strings.HasPrefix(g.Prefix, coreDNSRole.Grants[0].Prefix) || !strings.HasSuffix(g.Prefix, "/") {
					t.Fatalf("%s is granted %s", role.Name, g.Prefix)
				}
			}
		}

		blocks, err := parse(text)
		const wantBlocks = 5 // for the zones and for wildcards, and three for aliases
		if err != nil || len(blocks) != wantBlocks || len(blocks[1].Keys) != len(l.Zones) {
			t.Fatalf("the Corefile reads back as %d blocks for zones %v: %v\n%s", len(blocks), l.Zones, err, text)
		}
	})
}

// checkNoAccess checks that the grant of a user includes no prefix of the other roles.
func checkNoAccess(t *rapid.T, user string, grant central.Grant, otherRoles []central.Role) {
	for _, other := range otherRoles {
		for _, theirs := range other.Grants {
			if strings.HasPrefix(theirs.Prefix, grant.Prefix) {
				t.Fatalf("%s may write %s of %s", user, theirs.Prefix, other.Name)
			}
		}
	}
}

// FuzzServer checks that no valid setting adds a directive.
func FuzzServer(f *testing.F) {
	f.Add("https://etcd:2379", "/ca.crt", "user", "PASSWORD", ":8080", "192.0.2.1", "/tls.crt", "acme.example.net")
	f.Add("http://e:1\n}\nwhoami", "/a {\n", "u\"", "X}", ":1 whoami", "1.1.1.1 {", "/a }\n", "a }}\"")
	f.Fuzz(func(t *testing.T, endpoint, ca, user, env, health, upstream, cert, acme string) {
		s := server()
		s.Etcd = central.Etcd{Endpoints: []string{endpoint}, CAFile: ca, User: user, PasswordEnv: env}
		s.Health = health
		s.Upstreams = []string{upstream}
		s.ACMEDomain = acme
		s.TLS = central.TLS{CertFile: cert, KeyFile: cert}
		text, err := central.Corefile(landscape(), s)
		if err != nil {
			return
		}
		blocks, err := parse(text)
		const wantBlocks = 5 // for the zones and for wildcards, each after that for their aliases, and for upstreams
		if err != nil || len(blocks) != wantBlocks {
			t.Fatalf("%d blocks, %v:\n%s", len(blocks), err, text)
		}

		for i, want := range []string{
			"bind errors forward prometheus tls view",
			"bind cache errors etcd forward health hosts loadbalance metadata prometheus ready reload rewrite template tls view",
			"bind forward view",
			"bind errors etcd metadata rewrite view",
			"bind cache errors forward prometheus tls",
		} {
			for name := range blocks[i].Tokens {
				if !strings.Contains(" "+want+" ", " "+name+" ") { // as a whole word
					t.Fatalf("directive %q in:\n%s", name, text)
				}
			}
		}
	})
}
