package azuredns_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns"
)

const zoneID = "/subscriptions/s/resourceGroups/g/providers/Microsoft.Network/dnsZones/example.org"

func TestErrorsAboutSettings(t *testing.T) {
	t.Parallel()
	const mustBeZoneID = "must be the resource ID of a zone: " +
		"/subscriptions/…/resourceGroups/…/providers/Microsoft.Network/dnsZones/example.org, or privateDnsZones"
	for _, c := range []struct {
		change func(*azuredns.Config)
		want   []string
	}{
		{change: func(*azuredns.Config) {}, want: nil},
		{
			change: func(c *azuredns.Config) { c.Subscriptions = nil },
			want:   []string{"subscriptions: must contain the ID of a subscription, unless zones has the IDs of zones"},
		},
		{change: func(c *azuredns.Config) { c.Subscriptions, c.Zones = nil, []string{zoneID} }, want: nil},
		{
			change: func(c *azuredns.Config) { c.Subscriptions = []string{"s", "/subscriptions/x"} },
			want: []string{
				`subscriptions[1]: "/subscriptions/x": must be the ID of a subscription, for example 00000000-0000-0000-0000-000000000000`,
			},
		},
		{
			change: func(c *azuredns.Config) { c.ResourceGroups = []string{"a/b"} },
			want:   []string{`resourceGroups[0]: "a/b": must be the name of a resource group`},
		},
		{change: func(c *azuredns.Config) { c.Type = "internal" }, want: []string{`type: "internal": must be public or private`}},
		{change: func(c *azuredns.Config) { c.Zones = []string{"example.org"} }, want: []string{`zones[0]: "example.org": ` + mustBeZoneID}},
		{
			change: func(c *azuredns.Config) {
				c.Zones = []string{strings.Replace(zoneID, "dnsZones", "virtualNetworks", 1)}
			},
			want: []string{`zones[0]: "/subscriptions/s/resourceGroups/g/providers/Microsoft.Network/virtualNetworks/example.org": ` + mustBeZoneID},
		},
		{
			change: func(c *azuredns.Config) { c.Type, c.Zones = "private", []string{zoneID} },
			want:   []string{`zones[0]: "` + zoneID + `": is a public zone, but type says private`},
		},
		{
			change: func(c *azuredns.Config) { c.Zones = []string{zoneID, strings.ToUpper(zoneID)} },
			want: []string{`zones[1]: "` + strings.ToUpper(zoneID) +
				`": must be the only zone with its name; an earlier zone is also named example.org`},
		},
		{
			change: func(c *azuredns.Config) { c.Cloud = "AzureGermany" },
			want:   []string{`cloud: "AzureGermany": must be AzurePublic, AzureChina, AzureUSGovernment or Custom`},
		},
		{
			change: func(c *azuredns.Config) { c.Cloud = "Custom" },
			want: []string{
				"authority: is missing; a custom cloud has none of its own",
				"endpoint: is missing; a custom cloud has none of its own",
			},
		},
		{
			change: func(c *azuredns.Config) { c.Endpoint = "http://arm.example" },
			want:   []string{`endpoint: "http://arm.example": must be an https:// URL: tokens are only sent over HTTPS`},
		},
		{
			change: func(c *azuredns.Config) { c.Authority = "login.example" },
			want:   []string{`authority: "login.example": must be an https:// URL: tokens are only sent over HTTPS`},
		},
		{
			change: func(c *azuredns.Config) { c.Auth.Method = "cli" },
			want:   []string{`auth.method: "cli": must be workloadIdentity, managedIdentity, clientSecret or clientCertificate`},
		},
		{
			change: func(c *azuredns.Config) { c.Auth.ClientSecret, c.Auth.ClientSecretFile = "s", "/f" },
			want:   []string{`auth.clientSecretFile: "/f": set either clientSecret or clientSecretFile, not both`},
		},
		{
			change: func(c *azuredns.Config) { c.Auth.ClientCertificatePassword = "p" },
			want:   []string{"auth.clientCertificateFile: must be set, because clientCertificatePassword is set"},
		},
		{
			change: func(c *azuredns.Config) { c.Timeout, c.Cache, c.ZoneCache = -1, -1, -1 },
			want: []string{`cache: "-1ns": must be a duration that is not negative, for example 10s`,
				`timeout: "-1ns": must be a duration that is not negative, for example 10s`,
				`zoneCache: "-1ns": must be a duration that is not negative, for example 10s`},
		},
		{
			change: func(c *azuredns.Config) { c.DefaultTTL = time.Millisecond },
			want:   []string{`defaultTTL: "1ms": must be from 1s to 2147483647s, for example 5m`},
		},
		{
			change: func(c *azuredns.Config) { c.Concurrency, c.Burst, c.MaxRecords = 1000, -1, -1 },
			want: []string{
				`burst: "-1": must be a number of requests, for example 190`,
				`concurrency: "1000": must be from 1 to 256, for example 16`,
				`maxRecords: "-1": must be a number of values, for example 20`,
			},
		},
		{
			change: func(c *azuredns.Config) { c.ReadsPerSecond, c.WritesPerSecond = -2, -3 },
			want: []string{`readsPerSecond: "-2": must be a number of requests, or -1 for no limit`,
				`writesPerSecond: "-3": must be a number of requests, or -1 for no limit`},
		},
	} {
		config := azuredns.Config{Subscriptions: []string{"00000000-0000-0000-0000-000000000000"}}
		c.change(&config)
		var got []string
		for _, e := range settingErrors(config.Validate()) {
			got = append(got, e.Error())
		}
		slices.Sort(got)
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		_, err := azuredns.New(config, nil, nil)
		wantError := c.want != nil
		if gotError := err != nil; gotError != wantError {
			t.Errorf("New of %+v: %v", config, err)
		}
	}
}

func settingErrors(err error) []*setting.Error {
	var out []*setting.Error
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			out = append(out, settingErrors(e)...)
		}
		return out
	}
	if e, ok := errors.AsType[*setting.Error](err); ok {
		out = append(out, e)
	}
	return out
}

func TestLimitsFollowTheConfiguration(t *testing.T) {
	t.Parallel()
	limits := func(c azuredns.Config) backend.Limits {
		c.Subscriptions = []string{"s"}
		b, err := azuredns.New(c, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Close() })
		return b.Limits()
	}
	public := limits(azuredns.Config{})
	if !slices.Contains(public.Types, "NS") || public.MaxText != 4096 {
		t.Errorf("public: %+v, want NS records and texts of 4096 bytes", public)
	}
	if public.MaxValues != 20 || public.DefaultTTL != 5*time.Minute {
		t.Errorf("public: %+v, want the defaults of the settings", public)
	}

	private := limits(azuredns.Config{Type: "private", MaxRecords: 100, DefaultTTL: time.Minute})
	if slices.Contains(private.Types, "NS") || private.Missing["NS"] == "" {
		t.Errorf("private: %+v, want no NS records, and a reason for that", private)
	}
	if private.MaxValues != 100 || private.DefaultTTL != time.Minute {
		t.Errorf("private: %+v, want the configured values", private)
	}

	if national := limits(azuredns.Config{Cloud: "AzureUSGovernment"}); national.MaxText != 1024 {
		t.Errorf("a national cloud: %+v", national)
	}

	requireRestrictions(t, public)
}

// requireRestrictions checks which names and texts the default limits reject.
func requireRestrictions(t *testing.T, defaults backend.Limits) {
	t.Helper()
	check := func(r backend.RRset) error { return defaults.Check("zone.example", r) }
	for name, message := range map[string]string{
		"a-*.apps.zone.example": "start external-dns with --txt-wildcard-replacement",
		"apps.*.zone.example":   "only letters, digits, hyphens and underscores",
		"0/25.zone.example":     "only letters",
	} {
		if err := check(rrset(name, "TXT", "x")); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s: %v, want %q", name, err, message)
		}
	}
	for _, name := range []string{"*.apps.zone.example", "_a-b.3com.zone.example", "zone.example"} {
		if err := check(rrset(name, "TXT", "x")); err != nil {
			t.Errorf("%s: %v, want no error", name, err)
		}
	}

	for text, message := range map[string]string{"": "empty", "\xff": "UTF-8", strings.Repeat("x", 4097): "4097 bytes"} {
		if err := check(rrset("www.zone.example", "TXT", text)); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("text %.10q: %v", text, err)
		}
	}

	longTexts := rrset("www.zone.example", "TXT", strings.Repeat("x", 3000), strings.Repeat("y", 2000))
	if err := check(longTexts); err == nil || !strings.Contains(err.Error(), "5000 bytes together, at most 4096") {
		t.Errorf("two long texts: %v", err)
	}
	if err := check(rrset("*.sub.zone.example", "NS", "ns.example.net")); err == nil {
		t.Error("a wildcard NS record is accepted")
	}
}

func TestNSInAZoneThatTurnsOutToBePrivate(t *testing.T) {
	t.Parallel()
	a, b, id := startWithZone(t, "private")
	ns := rrset("sub.zone.example", "NS", "ns.example.net")
	err := b.Apply(t.Context(), "zone.example", []backend.Change{{New: &ns}})
	requireErrors(t, err, backend.Rejected, ns.Key)
	if !strings.Contains(err.Error(), "a private zone has no NS records") {
		t.Errorf("got %v", err)
	}
	a.requireRecords(t, id) // none
}
