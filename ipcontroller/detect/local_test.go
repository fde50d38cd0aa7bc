package detect_test

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

func TestStatic(t *testing.T) {
	for _, tt := range []struct {
		addr   string
		family detect.Family
		want   detect.Kind
	}{
		{siteIPv4, detect.IPv4, ""}, {siteIPv6, detect.IPv6, ""},
		{siteIPv4, detect.IPv6, detect.WrongFamily}, {"10.0.0.1", detect.IPv4, detect.NotPublic},
	} {
		got := detect.Ask(t.Context(), &detect.Static{Addr: addr(tt.addr)}, tt.family)
		wrongAddress := got.Err == nil && got.Addr != addr(tt.addr)
		if detect.KindOf(got.Err) != tt.want || wrongAddress {
			t.Errorf("%s as %s: %v %v", tt.addr, tt.family, got.Addr, got.Err)
		}
	}
}

func TestAddressesOfTheCluster(t *testing.T) {
	unavailable := errors.New("the API server is unavailable")
	for _, tt := range []struct {
		name   string
		list   []string
		err    error
		family detect.Family
		want   string
		kind   detect.Kind
	}{
		{name: "one address", list: []string{siteIPv4}, family: detect.IPv4, want: siteIPv4},
		{name: "of both families", list: []string{siteIPv6, siteIPv4}, family: detect.IPv6, want: siteIPv6},
		{name: "a private and a public address", list: []string{"10.0.0.7", siteIPv4}, family: detect.IPv4, want: siteIPv4},
		{name: "the same from several nodes", list: []string{siteIPv4, siteIPv4}, family: detect.IPv4, want: siteIPv4},
		{name: "mapped", list: []string{"::ffff:" + siteIPv4}, family: detect.IPv4, want: siteIPv4},
		{name: "two addresses", list: []string{siteIPv4, otherIPv4}, family: detect.IPv4, kind: detect.NotAddress},
		{name: "private only", list: []string{"10.0.0.7"}, family: detect.IPv4, kind: detect.NotPublic},
		{name: "of the other family only", list: []string{siteIPv6}, family: detect.IPv4, kind: detect.NoAnswer},
		{name: "no address", family: detect.IPv4, kind: detect.NoAnswer},
		{name: "unknown", err: unavailable, family: detect.IPv4, kind: detect.NoAnswer},
	} {
		s := &detect.Addresses{List: func(context.Context) ([]netip.Addr, error) {
			var all []netip.Addr
			for _, a := range tt.list {
				all = append(all, addr(a))
			}
			return all, tt.err
		}}

		got := detect.Ask(t.Context(), s, tt.family)
		wrongAddress := tt.want != "" && got.Addr != addr(tt.want)
		if detect.KindOf(got.Err) != tt.kind || wrongAddress {
			t.Errorf("%s: %v %v", tt.name, got.Addr, got.Err)
		}
		if tt.err != nil && !errors.Is(got.Err, unavailable) {
			t.Errorf("%s: the cause got lost: %v", tt.name, got.Err)
		}
	}
}

func TestTheStableAddressOfAnInterface(t *testing.T) {
	// Address, index, prefix length, scope, flags, interface: flags 01 temporary, 04 optimistic, 08 duplicate,
	// 20 deprecated, 40 tentative, 80 permanent.
	const (
		loopback   = "00000000000000000000000000000001 01 80 10 80       lo\n"
		linkLocal  = "fe80000000000000021122fffe334455 02 40 20 80     eth0\n"
		unique     = "fd000000000000000000000000000002 02 40 00 80     eth0\n"
		temporary  = "2606280002200001aaaaaaaaaaaaaaaa 02 40 00 01     eth0\n"
		deprecated = "2606280002200001bbbbbbbbbbbbbbbb 02 40 00 20     eth0\n"
		tentative  = "2606280002200001cccccccccccccccc 02 40 00 40     eth0\n"
		optimistic = "26062800022000010000000000000001 02 40 00 04     eth0\n"
		duplicate  = "26062800022000010000000000000002 02 40 00 c8     eth0\n"
		learnt     = "2606280002200001021122fffe334455 02 40 00 00     eth0\n"
		configured = "26062800022000010000000000000053 02 40 00 80     eth0\n"
		elsewhere  = "26062800022000010000000000000054 03 40 00 80     eth1\n"
		cut        = "260628 02 40 00 80     eth0\n"
	)
	all := loopback + linkLocal + unique + temporary + deprecated + tentative + optimistic + duplicate + elsewhere + cut
	for _, tt := range []struct {
		name, lines, within, want string
	}{
		{name: "learnt from the router", lines: all + learnt, want: "2606:2800:220:1:211:22ff:fe33:4455"},
		{name: "a configured address is preferred", lines: all + learnt + configured, want: "2606:2800:220:1::53"},
		{name: "in any order", lines: configured + learnt + all, want: "2606:2800:220:1::53"},
		{
			name: "within a prefix", lines: all + learnt + configured, within: "2606:2800:220:1:200::/72",
			want: "2606:2800:220:1:211:22ff:fe33:4455",
		},
		{name: "outside the prefix", lines: all + learnt, within: "2606:2800:220:2::/64", want: ""},
		{name: "no stable address", lines: all, want: ""},
		{name: "no address", lines: "", want: ""},
	} {
		path := filepath.Join(t.TempDir(), "if_inet6")
		if err := os.WriteFile(path, []byte(tt.lines), 0o600); err != nil {
			t.Fatal(err)
		}
		s := &detect.Interface{Name: "eth0", InetSix: path}
		if tt.within != "" {
			s.Within = netip.MustParsePrefix(tt.within)
		}

		got := detect.Ask(t.Context(), s, detect.IPv6)
		if tt.want == "" {
			if detect.KindOf(got.Err) != detect.NoAnswer {
				t.Errorf("%s: %v %v", tt.name, got.Addr, got.Err)
			}
			continue
		}
		if got.Err != nil || got.Addr != addr(tt.want) {
			t.Errorf("%s: %v %v, want %s", tt.name, got.Addr, got.Err, tt.want)
		}
	}
}

// With the real interface and the kernel's list, the loopback interface has no public address.
func TestLoopbackHasNoPublicAddress(t *testing.T) {
	for _, family := range []detect.Family{detect.IPv4, detect.IPv6} {
		if got := detect.Ask(t.Context(), &detect.Interface{Name: "lo"}, family); detect.KindOf(got.Err) != detect.NoAnswer {
			t.Errorf("%s: %v %v", family, got.Addr, got.Err)
		}
	}
	if got := detect.Ask(t.Context(), &detect.Interface{Name: "no-such"}, detect.IPv4); detect.KindOf(got.Err) != detect.NoAnswer {
		t.Errorf("got %v %v", got.Addr, got.Err)
	}
}

func TestPrefixAndHostID(t *testing.T) {
	for _, tt := range []struct {
		seen, host, want string
		bits             int
		kind             detect.Kind
	}{
		{seen: siteIPv6, host: "::53", want: "2606:2800:21f:cb07::53", bits: 64},
		{seen: siteIPv6, host: "::1:0:0:0:53", want: "2606:2800:21f:cb01::53", bits: 60},
		{seen: siteIPv6, host: "::8:0:0:0:1", want: "2606:2800:21f:cb08::1", bits: 56},
		{seen: siteIPv6, host: siteIPv6, want: siteIPv6, bits: 128},
		{seen: "fd00::1", host: "::53", bits: 64, kind: detect.NotPublic},
		{seen: siteIPv4, host: "::53", bits: 64, kind: detect.WrongFamily},
	} {
		s := &detect.HostID{Source: &detect.Static{Addr: addr(tt.seen)}, Bits: tt.bits, Host: addr(tt.host)}
		got := detect.Ask(t.Context(), s, detect.IPv6)
		wrongAddress := tt.want != "" && got.Addr != addr(tt.want)
		if detect.KindOf(got.Err) != tt.kind || wrongAddress {
			t.Errorf("%s/%d and %s: %v %v, want %s", tt.seen, tt.bits, tt.host, got.Addr, got.Err, tt.want)
		}
	}
}

// For every prefix length, the upper bits come from the prefix and the lower ones from the host.
func TestPrefixAndHostIDProperty(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		raw := rapid.SliceOfN(rapid.Byte(), 16, 16)
		prefixBytes := [16]byte(raw.Draw(t, "prefix"))
		hostBytes := [16]byte(raw.Draw(t, "host"))
		prefixBytes[0] = 0x26 // usually a public address
		bits := rapid.IntRange(0, 128).Draw(t, "bits")
		seen := netip.AddrFrom16(prefixBytes)
		source := &detect.HostID{Source: &detect.Static{Addr: seen}, Bits: bits, Host: netip.AddrFrom16(hostBytes)}
		got := detect.Ask(context.Background(), source, detect.IPv6)
		if got.Err != nil {
			return
		}

		if prefix := netip.PrefixFrom(seen, bits); !prefix.Contains(got.Addr) {
			t.Errorf("%v is not in %v", got.Addr, prefix)
		}
		out := got.Addr.As16()
		for i := bits; i < 128; i++ {
			index := i / 8
			mask := byte(0x80 >> (i % 8)) // selects bit i in its byte
			if out[index]&mask != hostBytes[index]&mask {
				t.Fatalf("bit %d of %v is not the host's", i, got.Addr)
			}
		}
	})
}
