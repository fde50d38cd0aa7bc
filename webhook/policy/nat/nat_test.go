package nat_test

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/policy/nat"
)

// tableOf returns the table of mappings that are written as "SOURCE DESTINATION".
func tableOf(t rapid.TB, mappings ...string) *nat.Table {
	t.Helper()
	table := &nat.Table{}
	for _, m := range mappings {
		source, destination, _ := strings.Cut(m, " ")
		if err := table.Add(netip.MustParsePrefix(source), netip.MustParsePrefix(destination)); err != nil {
			t.Fatal(m, err)
		}
	}
	return table
}

func TestMap(t *testing.T) {
	table := tableOf(t,
		"10.20.0.0/29 203.0.113.8/29", "10.20.0.5/32 203.0.113.40/32", "10.20.0.0/23 198.18.2.0/23", "fd00:20::/64 2001:db8:20::/64")
	const unmapped = ""
	for value, want := range map[string]string{
		"10.20.0.0": "203.0.113.8", "10.20.0.7": "203.0.113.15", "10.20.0.5": "203.0.113.40", "10.20.0.8": "198.18.2.8",
		"10.20.1.255": "198.18.3.255", "fd00:20::a:1": "2001:db8:20::a:1",
		"10.20.2.0": unmapped, "203.0.113.8": unmapped, "fd00:20:0:1::1": unmapped, "fd00:20::1%eth0": unmapped, "lb.example.net": unmapped,
	} {
		if got, ok := table.Map(value); got != want || ok != (want != unmapped) {
			t.Errorf("%s is mapped to %q, %t; want %q", value, got, ok, want)
		}
	}
	for value, want := range map[string]bool{"203.0.113.15": true, "203.0.113.16": false, "10.20.0.1": false, "lb.example.net": false} {
		if table.HasDestination(value) != want {
			t.Errorf("HasDestination(%s) is not %t", value, want)
		}
	}
}

func TestADestinationMustBeLikeItsSource(t *testing.T) {
	for _, c := range []struct{ source, destination, want string }{
		{"10.0.0.0/29", "203.0.113.0/28", "length /29"},
		{"10.0.0.0/29", "203.0.113.1/32", "length /29"},
		{"10.0.0.1/32", "203.0.113.0/29", "one address"},
		{"10.0.0.1/32", "2001:db8::/32", "IPv4"},
		{"fd00::/24", "203.0.113.0/24", "IPv6"},
	} {
		var table nat.Table
		source := netip.MustParsePrefix(c.source)
		if err := table.Add(source, netip.MustParsePrefix(c.destination)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: %v", c, err)
		}
		if got, ok := table.Map(source.Addr().String()); ok {
			t.Errorf("%v: the rejected mapping gives %s", c, got)
		}
	}
}

// Of nested sources, the longest applies, in whichever order they were added. The reverse mapping restores the address.
func TestTheMostSpecificMappingIsOneToOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int{4, 16}).Draw(t, "size")
		draw := func(label string) netip.Addr {
			addr, _ := netip.AddrFromSlice(rapid.SliceOfN(rapid.Byte(), size, size).Draw(t, label))
			return addr
		}
		addr := draw("address")
		lengths := rapid.SliceOfNDistinct(rapid.IntRange(0, 8*size), 1, 5, rapid.ID).Draw(t, "lengths")
		var mappings []string
		var reverse string
		for _, bits := range lengths {
			source, destination := netip.PrefixFrom(addr, bits).Masked(), netip.PrefixFrom(draw("destination"), bits).Masked()
			mappings = append(mappings, source.String()+" "+destination.String())
			if bits == slices.Max(lengths) {
				reverse = destination.String() + " " + source.String()
			}
		}
		mapped, _ := tableOf(t, mappings...).Map(addr.String())
		if back, _ := tableOf(t, reverse).Map(mapped); back != addr.String() {
			t.Fatalf("%v maps %s to %q, and back to %q", mappings, addr, mapped, back)
		}
	})
}

func FuzzMap(f *testing.F) {
	f.Add("10.20.0.0/29", "203.0.113.0/29", "10.20.0.3")
	f.Add("fd00::/61", "2001:db8::/61", "fd00:0:0:7::1")
	f.Add("0.0.0.0/0", "::/0", "::ffff:10.0.0.1")
	f.Fuzz(func(t *testing.T, from, to, value string) {
		source, _ := netip.ParsePrefix(from)
		destination, _ := netip.ParsePrefix(to)
		var table, reverse nat.Table
		source, destination = source.Masked(), destination.Masked()
		if !source.IsValid() || !destination.IsValid() || table.Add(source, destination) != nil {
			return
		}
		mapped, ok := table.Map(value)
		if !ok {
			return
		}
		err := reverse.Add(destination, source)
		back, _ := reverse.Map(mapped)
		if err != nil || !table.HasDestination(mapped) || back != netip.MustParseAddr(value).String() {
			t.Errorf("%s is mapped to %s, and back to %q: %v", value, mapped, back, err)
		}
	})
}
