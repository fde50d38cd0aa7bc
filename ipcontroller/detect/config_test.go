package detect_test

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/goccy/go-yaml"
	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/detect/detecttest"
)

// cluster is a fake Cluster.
type cluster struct{}

func (cluster) ServiceAddresses(_ context.Context, namespace, name string) ([]netip.Addr, error) {
	if namespace != "ingress" || name != "gateway" {
		return nil, os.ErrNotExist
	}
	return []netip.Addr{addr(siteIPv4), addr(siteIPv6)}, nil
}

func (cluster) NodeAddresses(context.Context) ([]netip.Addr, error) {
	return []netip.Addr{addr("10.0.0.1"), addr(otherIPv4)}, nil
}

func TestDefaultsUseFiveProviders(t *testing.T) {
	var c detect.Config
	c.IPv6.Mode = detect.ModeEcho
	plans, err := c.Plans(nil)
	if err != nil || len(plans) != 2 {
		t.Fatal(plans, err)
	}
	for i, family := range []detect.Family{detect.IPv4, detect.IPv6} {
		p := plans[i]
		providers := map[string]bool{}
		vias := map[detect.Via]bool{}
		for _, s := range p.Sources {
			providers[s.Identity().Operator] = true
			vias[s.Identity().Via] = true
		}
		want := map[string]bool{"cloudflare": true, "google": true, "cisco": true, "amazon": true, "ipify": true}
		hasDefaultSources := cmp.Equal(providers, want) && len(p.Sources) == 5
		usesAllProtocols := len(vias) == 3 // HTTPS, DNS and STUN
		if p.Family != family || !hasDefaultSources || !usesAllProtocols {
			t.Errorf("%s: %v", family, providers)
		}
		hasDefaultQuorum := p.Need == 3 && p.Rounds == 2
		hasDefaultRate := p.Canary == 30*time.Second && p.Audit == 15*time.Minute && p.PerOperator == 28
		if !hasDefaultQuorum || !hasDefaultRate || p.Router != nil || p.Static {
			t.Errorf("%s: %+v", family, p)
		}
	}
}

func TestTheSettingsAreFlagsToo(t *testing.T) {
	var cli struct {
		Detect detect.Config `embed:"" prefix:"detect-"`
	}
	parser, err := kong.New(&cli)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := parser.Parse([]string{
		"--detect-ipv4-sources=a=https://a.example/", "--detect-ipv4-sources=b=https://b.example/,c=https://c.example/",
		"--detect-need=3", "--detect-ipv6-mode=prefix", "--detect-ipv6-host-id=::53", "--detect-audit=10m",
	}); err != nil {
		t.Fatal(err)
	}

	want := detect.Config{
		Need: 3, Rounds: 2, PerOperator: 28,
		Canary: 30 * time.Second, Audit: 10 * time.Minute, Confirm: 4 * time.Second, RouterEvery: time.Second,
		IPv4: detect.FamilyConfig{Sources: []string{"a=https://a.example/", "b=https://b.example/", "c=https://c.example/"}},
		IPv6: detect.FamilyConfig{Mode: "prefix", HostID: "::53"},
	}
	if diff := cmp.Diff(want, cli.Detect); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestModes(t *testing.T) {
	const noAddress = ""
	for _, tt := range []struct {
		v4, v6 string   // the settings of each family, in YAML
		want   []string // the detected address of each family that is not off
	}{
		{
			v4:   "{mode: static, address: " + siteIPv4 + "}",
			v6:   "{mode: static, address: '" + siteIPv6 + "'}",
			want: []string{siteIPv4, siteIPv6},
		},
		{
			v4:   "{mode: service, service: ingress/gateway}",
			v6:   "{mode: service, service: ingress/gateway}",
			want: []string{siteIPv4, siteIPv6},
		},
		{v4: "{mode: service, service: ingress/other}", v6: "{mode: off}", want: []string{noAddress}},
		{v4: "{mode: node}", v6: "{mode: off}", want: []string{otherIPv4}},
		{
			v4:   "{mode: interface, interface: lo}",
			v6:   "{mode: interface, interface: lo, within: '2000::/3'}",
			want: []string{noAddress, noAddress},
		},
		{v4: "{mode: off}", v6: "{mode: prefix, interface: lo, hostID: '::53'}", want: []string{noAddress}},
	} {
		var c detect.Config
		settings := fmt.Sprintf("ipv4: %s\nipv6: %s\n", tt.v4, tt.v6)
		if err := yaml.UnmarshalWithOptions([]byte(settings), &c, yaml.Strict()); err != nil {
			t.Fatal(err)
		}
		plans, err := c.Plans(cluster{})
		if err != nil || len(plans) != len(tt.want) {
			t.Errorf("%s and %s: %v, %d plans", tt.v4, tt.v6, err, len(plans))
			continue
		}

		for i, p := range plans {
			p.Confirm = time.Millisecond
			got := detect.New(p, nil).Settle(t.Context())
			var want netip.Addr
			if tt.want[i] != noAddress {
				want = addr(tt.want[i])
			}
			if got.Addr != want {
				t.Errorf("%s and %s: %s: %+v", tt.v4, tt.v6, p.Family, got)
			}
		}
	}

	var c detect.Config
	c.IPv4.Mode = detect.ModeNode
	if _, err := c.Plans(nil); err == nil {
		t.Error("mode node was accepted without a cluster")
	}
}

func TestValidate(t *testing.T) {
	five := []string{"a=https://a.example/", "b=https://b.example/", "c=https://c.example/", "d=https://d.example/", "e=https://e.example/"}
	v4 := func(f detect.FamilyConfig) detect.Config { return detect.Config{IPv4: f} }
	// with puts sources before five valid ones, so that there are always enough providers.
	with := func(sources ...string) detect.Config {
		return v4(detect.FamilyConfig{Sources: append(sources, five...)})
	}
	for _, tt := range []struct {
		want string // beginning of the message; "" if the configuration is valid
		c    detect.Config
	}{
		{"", detect.Config{}},
		{"", with()},
		{"", with("f=stun://[2606:4700::1]:3478", "g=dns+udp://192.0.2.1#o-o.myaddr.l.google.com/TXT",
			"cloudflare/whoami=dns+https://cloudflare-dns.com/dns-query#whoami.cloudflare/TXT/CH",
			"cloudflare=trace+https://1.1.1.1/cdn-cgi/trace", "cloudflare/icanhazip=https://ipv4.icanhazip.com", "h=json+https://h.example/#ip")},
		{`ipv4.mode: "of": must`, v4(detect.FamilyConfig{Mode: "of"})},
		{`ipv4.mode: "off": must`, v4(detect.FamilyConfig{Mode: "off"})},
		{`ipv4.mode: "prefix": must`, v4(detect.FamilyConfig{Mode: "prefix", HostID: "::1"})},
		{`ipv4.address: must`, v4(detect.FamilyConfig{Mode: "static"})},
		{`ipv4.address: "10.0.0.1": must`, v4(detect.FamilyConfig{Mode: "static", Address: "10.0.0.1"})},
		{`ipv4.address: "` + siteIPv6 + `": must`, v4(detect.FamilyConfig{Mode: "static", Address: siteIPv6})},
		{`ipv4.service: "gateway": must`, v4(detect.FamilyConfig{Mode: "service", Service: "gateway"})},
		{`ipv4.interface: must`, v4(detect.FamilyConfig{Mode: "interface"})},
		{`ipv4.within: "2000::/3": must`, v4(detect.FamilyConfig{Mode: "interface", Interface: "eth0", Within: "2000::/3"})},
		{`ipv6.hostID: must`, detect.Config{IPv6: detect.FamilyConfig{Mode: "prefix"}}},
		{`ipv6.hostID: "1.2.3.4": must`, detect.Config{IPv6: detect.FamilyConfig{Mode: "prefix", HostID: "1.2.3.4"}}},
		{`ipv6.prefixBits: "128": must`, detect.Config{IPv6: detect.FamilyConfig{Mode: "prefix", HostID: "::1", PrefixBits: 128}}},
		{`ipv4.sources[0]: "https://x.example": must be PROVIDER=URL`, with("https://x.example")},
		{`ipv4.sources[0]: "X=https://x.example": must have the name in lower case: x`, with("X=https://x.example")},
		{`ipv4.sources[0]: "x=http://x.example": must be https`, with("x=http://x.example")},
		{`ipv4.mode: must be static, because ipv4.address is set`, v4(detect.FamilyConfig{Address: siteIPv4})},
		{`ipv4.mode: must be service, because ipv4.service is set`, v4(detect.FamilyConfig{Service: "ingress/gateway"})},
		{`ipv6.mode: must be echo, because ipv6.sources is set`, detect.Config{IPv6: detect.FamilyConfig{Sources: five}}},
		{`ipv6.mode: must be static, because ipv6.address is set`, detect.Config{IPv6: detect.FamilyConfig{Address: siteIPv6}}},
		{`ipv4.address: "8.8.8.8/24": must be the address alone, without /24`, v4(detect.FamilyConfig{Mode: "static", Address: "8.8.8.8/24"})},
		{`router: "stun://stun.example": must be a router; a STUN server is a source`, detect.Config{Router: "stun://stun.example"}},
		{`ipv4.sources[0]: "x=x.example": must have a URL`, with("x=x.example")},
		{`ipv4.sources[0]: "x=json+https://x.example": must be json+https`, with("x=json+https://x.example")},
		{`ipv4.sources[0]: "x=trace+http://x.example": must be https`, with("x=trace+http://x.example")},
		{`ipv4.sources[0]: "x=dns+udp://x.example": must have the question`, with("x=dns+udp://x.example")},
		{`ipv4.sources[0]: "x=dns+udp://x.example#y/A": must have the question`, with("x=dns+udp://x.example#y/A")},
		{`ipv4.sources[0]: "x=dns+tcp://x.example#y": must be dns+https`, with("x=dns+tcp://x.example#y")},
		{`ipv4.sources[0]: "x=dns+https://x.example#a..b": must have the question`, with("x=dns+https://x.example#a..b")},
		{`ipv4.sources[0]: "x=stun://x.example/y": must be a URL of`, with("x=stun://x.example/y")},
		{`ipv4.sources[0]: "x=https://(redacted)@x.example": must have a URL`, with("x=https://user:pw@x.example")},
		{`ipv4.sources[0]: "x=https://ipv4.icanhazip.com": must have cloudflare`, with("x=https://ipv4.icanhazip.com")},
		{`ipv4.sources[1]: "a=https://a.example/": must have another name, because an earlier source has this one:`,
			with("a=https://x.example/")},
		{`ipv4.sources: "a=https://a.example/ b=https://b.example/": must be sources of at least 3`, v4(detect.FamilyConfig{Sources: five[:2]})},
		{`need: "2": must be from`, detect.Config{Need: 2}},
		{`need: "6": must be from`, detect.Config{Need: 6}},
		{"", detect.Config{Need: 2, IPv4: detect.FamilyConfig{Sources: five[:3]}}},
		{`need: "1": must be from`, detect.Config{Need: 1, IPv4: detect.FamilyConfig{Sources: five[:3]}}},
		{`rounds: "-1": must`, detect.Config{Rounds: -1}},
		{`canary: "-1s": must`, detect.Config{Canary: -time.Second}},
		{`audit: "1ms": must`, detect.Config{Audit: time.Millisecond}},
		{`perOperator: "28": must be at least 66`, detect.Config{Audit: time.Minute}},
		{`router: "192.168.1.1": must be natpmp`, detect.Config{Router: "192.168.1.1"}},
		{`router: "upnp+https://192.168.1.1/x": must be natpmp`, detect.Config{Router: "upnp+https://192.168.1.1/x"}},
		{`router: "natpmp://192.168.1.1/x": must be natpmp`, detect.Config{Router: "natpmp://192.168.1.1/x"}},
		{"", detect.Config{Router: "natpmp://192.168.1.1"}},
		{"", detect.Config{Router: "ssdp://239.255.255.250"}},
		{"", detect.Config{Router: "upnp+http://192.168.1.1:5000/rootDesc.xml"}},
	} {
		err := tt.c.Validate()
		if tt.want == "" {
			if err != nil {
				t.Errorf("%+v: %v", tt.c, err)
			}
			continue
		}
		if err == nil || !strings.HasPrefix(err.Error(), tt.want) {
			t.Errorf("got %v, want %s…", err, tt.want)
		}
		if _, err := tt.c.Plans(cluster{}); err == nil {
			t.Errorf("%s: Plans accepts the invalid configuration", tt.want)
		}
	}
}

// An invalid source is one mistake, even if too few providers remain without it.
func TestAnInvalidSourceIsOneError(t *testing.T) {
	sources := []string{"x=http://x.example/", "a=https://a.example/", "b=https://b.example/", "c=https://c.example/"}
	for _, n := range []int{3, 4} {
		err := detect.Config{Need: n, IPv4: detect.FamilyConfig{Sources: sources[:n]}}.Validate()
		if err == nil || !strings.HasPrefix(err.Error(), "ipv4.sources[0]: ") || strings.Contains(err.Error(), "\n") {
			t.Errorf("%d sources: got %v, want only the error of the first", n, err)
		}
	}
}

func TestEveryMistakeIsReported(t *testing.T) {
	c := detect.Config{Rounds: 11, Router: "x", IPv4: detect.FamilyConfig{Mode: "x"}, IPv6: detect.FamilyConfig{Mode: "y"}}
	err := c.Validate()
	for _, field := range []string{"rounds: ", "router: ", "ipv4.mode: ", "ipv6.mode: "} {
		if err == nil || !strings.Contains(err.Error(), field) {
			t.Errorf("%s is missing in %v", field, err)
		}
	}
}

func TestInvalidCAFileIsAnError(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ca.pem")
	c := detect.Config{CAFile: path}
	if _, err := c.Plans(nil); err == nil || !strings.HasPrefix(err.Error(), "caFile: ") {
		t.Errorf("no file: %v", err)
	}
	if err := os.WriteFile(path, []byte("no PEM"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Plans(nil); err == nil || !strings.HasPrefix(err.Error(), "caFile: ") {
		t.Errorf("nonsense: %v", err)
	}
}

// Detection with real servers: a router and five providers of different kinds, of which any number report the same wrong address.
func TestQuorumOfRealServersWithWrongAnswers(t *testing.T) {
	ca, err := detecttest.NewCA()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(path, ca.PEM, 0o600); err != nil {
		t.Fatal(err)
	}
	r := router(t, siteIPv4)
	var fakes []*detecttest.Operator
	for range 5 {
		o, err := detecttest.Start(ca, "127.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(o.Close)
		fakes = append(fakes, o)
	}

	c := detect.Config{CAFile: path, Confirm: 100 * time.Millisecond, Router: "natpmp://" + r.PortMap()}
	c.IPv4.Sources = []string{
		"a=" + strings.Replace(fakes[0].URL(), "https", "trace+https", 1) + "/cdn-cgi/trace",
		"b=" + fakes[1].URL(),
		"c=stun://" + fakes[2].STUN(),
		"d=dns+tls://" + fakes[3].DoT() + "#myip.opendns.com",
		"e=json+" + fakes[4].URL() + "/json#client.address",
	}
	plans, err := c.Plans(nil)
	if err != nil {
		t.Fatal(err)
	}

	// A single provider is outvoted, even if it is right. So four or five wrong providers verify their wrong address.
	statusByWrongProviders := []detect.Status{
		0: detect.Verified, 1: detect.Verified, 2: detect.Ambiguous, 3: detect.Ambiguous, 4: detect.Verified, 5: detect.Verified,
	}
	for wrongProviders, want := range statusByWrongProviders {
		for shift := range 5 { // rotates which providers are wrong
			for i, o := range fakes {
				o.Say(addr(siteIPv4))
				if (i+shift)%5 < wrongProviders {
					o.Say(addr(otherIPv4))
				}
			}
			got := detect.New(plans[0], nil).Settle(t.Context())
			if got.Status != want {
				t.Errorf("%d wrong providers: %+v", wrongProviders, got)
			}
			if wrongProviders <= 3 && got.Addr.IsValid() && got.Addr != addr(siteIPv4) {
				t.Errorf("the address of %d wrong providers was accepted: %v", wrongProviders, got.Addr)
			}
		}
	}
}

// A source that is only reachable over the other family is valid, but reported by Doubts.
func TestDoubts(t *testing.T) {
	ipv4 := detect.FamilyConfig{Sources: []string{
		"a=https://a.example/", "f=stun://[2606:4700::1]:3478", "g=dns+udp://192.0.2.1#myaddr.example",
	}}
	ipv6 := detect.FamilyConfig{Mode: "echo", Sources: []string{"x=https://192.0.2.1/", "y=https://[2606:4700::1]/"}}
	got := fmt.Sprint(detect.Config{IPv4: ipv4}.Doubts(), detect.Config{IPv6: ipv6}.Doubts())
	want := `[ipv4.sources[1]: "f=stun://[2606:4700::1]:3478": never answers, because 2606:4700::1 is no address of ipv4; ` +
		`must be a host name, or such an address] ` +
		`[ipv6.sources[0]: "x=https://192.0.2.1/": never answers, because 192.0.2.1 is no address of ipv6; ` +
		`must be a host name, or such an address]`
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
