package zonefile_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/zonefile"
)

func TestFitTimes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		given, want [3]int64 // refresh, retry and expire
		warnings    []string
	}{
		{[3]int64{3600, 180, 3601}, [3]int64{3600, 180, 3601}, nil},
		{[3]int64{3600, 180, 3600}, [3]int64{3600, 180, 3780}, []string{"spec.soa.expire: 3600: must be more than refresh, so 3780 is used"}},
		{[3]int64{0, 0, 0}, [3]int64{3600, 600, 4200}, []string{
			"spec.soa.refresh: 0: must be more than 0, so 3600 is used", "spec.soa.retry: 0: must be more than 0, so 600 is used",
			"spec.soa.expire: 0: must be more than refresh, so 4200 is used",
		}},
	} {
		soa := v1alpha1.SOA{Refresh: c.given[0], Retry: c.given[1], Expire: c.given[2]}
		warnings := zonefile.FitTimes(&soa)
		if got := [3]int64{soa.Refresh, soa.Retry, soa.Expire}; got != c.want || !slices.Equal(warnings, c.warnings) {
			t.Errorf("%v: got %v and %q, want %v and %q", c.given, got, warnings, c.want, c.warnings)
		}
	}
}

func TestAListThatIsTooLongForADNSZoneIsNamed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, typ, format, field string
		limit                    int
	}{
		{"example.org", "NS", "ns%d.example.net", "spec.nameServers:", 16},
		{"ns1.example.org", "A", "192.0.2.%d", "spec.nameServers[0].ipv4Addresses:", 8},
	} {
		var values []string
		for len(values) <= c.limit {
			values = append(values, fmt.Sprintf(c.format, len(values)+1))
			sets := slices.Concat(ownRecords(), []backend.RRset{set(c.name, c.typ, 60, values...)})
			_, _, _, err := zonefile.Objects("example.org", sets, zonefile.Options{})
			if isTooLong := len(values) > c.limit; (err != nil) != isTooLong || isTooLong && !strings.Contains(err.Error(), c.field) {
				t.Errorf("%d values of %s: got %v", len(values), c.field, err)
			}
		}
	}
}

func TestAValueThatKubernetesWouldRefuseIsLeftOut(t *testing.T) {
	t.Parallel()
	for _, record := range []string{
		`CAA 0 issue "a\"b"`, `CAA 0 aTagOfSixteenBytes "a"`, "NS ns.example.net.\n DS 1 13 7 abcdef", "HTTPS 1 a+b.example.org. alpn=h2",
		`NAPTR 100 10 "s" "a\"b" "" .`,
	} {
		text := "$TTL 1h\n@ SOA ns.example.net. root 1 2h 15m 2w 5m\n NS ns.example.net.\na " + record + "\n"
		zone, err := zonefile.Read(zonefile.Source{Name: "db", Text: text, Zone: "example.org"})
		if err != nil {
			t.Fatal(err)
		}
		_, _, left, err := zonefile.Objects(zone.Zone, zone.Sets, zonefile.Options{Namespace: "dns"})
		if err != nil || len(left) != 1 || !strings.HasPrefix(left[0].Why, "spec.values[0]: ") {
			t.Errorf("%s: got %v and %v, want it to be left out", record, left, err)
		}
	}
}
