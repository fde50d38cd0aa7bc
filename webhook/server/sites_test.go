package server

import (
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/apiservertest"
	"github.com/spokedns/spokedns/webhook/policy"
)

// configurationWith returns a configuration with the targets site and hub.
func configurationWith(site policy.WANIP) *config.File {
	return &config.File{Targets: map[string]policy.Target{"site": {WANIP: &site}, "hub": {Static: []string{"203.0.113.10"}}}}
}

func TestConfigMapOfSite(t *testing.T) {
	tooFewSources := policy.WANIP{Detect: &policy.Detect{Sources: []string{"one=https://a.example/"}}}
	for _, c := range []struct {
		name         string
		cluster      *rest.Config
		podNamespace string
		site         policy.WANIP
		want         configMap
		wantErr      string
	}{
		{
			name:         "namespace and name",
			cluster:      &rest.Config{},
			podNamespace: "own",
			site:         policy.WANIP{Namespace: "dns", Name: "wan"},
			want:         configMap{"dns", "wan"},
		},
		{name: "defaults", cluster: &rest.Config{}, podNamespace: "own", site: policy.WANIP{}, want: configMap{"own", "spokedns-wan-ip"}},
		{
			name:         "no namespace",
			cluster:      &rest.Config{},
			podNamespace: "",
			site:         policy.WANIP{},
			want:         configMap{},
			wantErr:      "targets.site.wanIP.namespace: must be the namespace",
		},
		{
			name:         "too few sources",
			cluster:      &rest.Config{},
			podNamespace: "own",
			site:         tooFewSources,
			want:         configMap{},
			wantErr:      "targets.site.wanIP.detect: ipv4.sources",
		},
		{
			name:         "no cluster",
			cluster:      nil,
			podNamespace: "own",
			site:         policy.WANIP{},
			want:         configMap{},
			wantErr:      "targets.site.wanIP: requires kubernetes.enabled",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv("POD_NAMESPACE", c.podNamespace)
			got, err := newSites(c.cluster, slog.New(slog.DiscardHandler)).targetsOf(configurationWith(c.site))
			if c.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), c.wantErr) {
					t.Errorf("got %v, %v; want the error %q", got, err, c.wantErr)
				}
				return
			}
			if err != nil || got["site"].configMap != c.want || len(got) != 1 {
				t.Errorf("got %v, %v; want %v", got, err, c.want)
			}
		})
	}
}

// Targets with the same ConfigMap share a reader, which runs until no target needs it.
func TestTargetsShareTheReaderOfAConfigMap(t *testing.T) {
	registry := prometheus.NewRegistry()
	s := newSites(apiservertest.New(t).Config(), slog.New(slog.DiscardHandler))
	registry.MustRegister(s)
	one := source{configMap: configMap{"dns", "one"}}
	other := source{configMap: configMap{"dns", "other"}}
	targetWith := func(from source) siteTarget { return siteTarget{source: from, v4: true} }
	err := s.update(t.Context(), map[string]siteTarget{"a": targetWith(one), "b": targetWith(one), "c": targetWith(other)})
	if err != nil {
		t.Fatal(err)
	}
	if len(s.readers) != 2 {
		t.Errorf("%d readers, want one for each ConfigMap", len(s.readers))
	}

	reader := s.readers[one]
	deadline := time.Now().Add(time.Minute)
	for !strings.Contains(s.site("a").V4.Why, "no ConfigMap dns/one") {
		if time.Now().After(deadline) {
			t.Fatalf("the missing ConfigMap is not reported: %+v", s.site("a").V4)
		}
		time.Sleep(time.Millisecond)
	}

	if err := s.update(t.Context(), map[string]siteTarget{"a": targetWith(one)}); err != nil {
		t.Fatal(err)
	}
	if s.readers[one] != reader || s.readers[other] != nil {
		t.Error("the reader in use was replaced, or the unused one was kept")
	}
	if site := s.site("c"); site != (policy.Site{}) {
		t.Errorf("a removed target has the addresses %v", site)
	}

	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	if len(families) != 3 {
		t.Fatalf("got the metrics %v, want three", families)
	}
	known := families[1] // sorted after spokedns_wan_ip_clock_wrong
	if known.GetName() != "spokedns_wan_ip_known" || known.GetMetric()[0].GetGauge().GetValue() != 0 {
		t.Errorf("got the metrics %v, want that the address is unknown", families)
	}
	if len(known.GetMetric()) != 1 {
		t.Errorf("got %v, want only the family that the target uses", known)
	}
}

// Former addresses are those in the ConfigMap and those that the webhook has seen itself.
func TestFormerAddresses(t *testing.T) {
	addr := netip.MustParseAddr
	r := &siteReader{seen: []netip.Addr{addr("5.5.5.5"), addr("2620:fe::5")}}
	s := wanip.Snapshot{State: wanip.State{
		IPv4: wanip.Finding{Status: wanip.Holding, Addr: addr("8.8.8.8")},
		History: []wanip.Change{
			{Sequence: 1, Family: wanip.IPv4, Addr: addr("9.9.9.9")},
			{Sequence: 2, Family: wanip.IPv6, Addr: addr("2620:fe::1")},
			{Sequence: 3, Family: wanip.IPv4, Addr: addr("8.8.8.8")},
		},
	}}
	got := r.former(s, wanip.IPv4)
	for _, want := range []string{"9.9.9.9", "8.8.8.8", "5.5.5.5"} {
		if !slices.Contains(got, addr(want)) {
			t.Errorf("%s is missing in the former addresses %v", want, got)
		}
	}
	if slices.ContainsFunc(got, netip.Addr.Is6) {
		t.Errorf("the former IPv4 addresses %v include an IPv6 address", got)
	}
}

// Each target has its own settings for detection, and changes of these are applied. The API server does not respond, because detection
// would start if the ConfigMap were known to be missing.
func TestDetectionSettingsAreReloaded(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	api := apiservertest.New(t)
	api.Fail(apiservertest.Fault{Silent: true})
	s := newSites(api.Config(), slog.New(slog.DiscardHandler))
	// reload sets the detection of the target "site". The target "other" has the same ConfigMap, and never has detection.
	reload := func(site *policy.Detect) (otherReader, siteReader *siteReader) {
		t.Helper()
		f := configurationWith(policy.WANIP{Detect: site})
		f.Targets["other"] = policy.Target{WANIP: &policy.WANIP{}}
		targets, err := s.targetsOf(f)
		if err == nil {
			err = s.update(t.Context(), targets)
		}
		if err != nil {
			t.Fatal(err)
		}
		_, otherReader, _, _ = s.lookUp("other")
		_, siteReader, _, _ = s.lookUp("site")
		return otherReader, siteReader
	}
	detectWith := func(domain string) *policy.Detect {
		return &policy.Detect{Sources: []string{"a=https://a." + domain, "b=https://b." + domain, "c=https://c." + domain}, Need: 3}
	}

	other, first := reload(detectWith("one.example"))
	if other == first {
		t.Error("a target without detection shares the reader of one with detection")
	}

	first.seen = []netip.Addr{netip.MustParseAddr("5.5.5.5")}
	if otherAgain, firstAgain := reload(detectWith("one.example")); otherAgain != other || firstAgain != first {
		t.Error("a reader was replaced although its settings are the same")
	}

	_, second := reload(detectWith("two.example"))
	if second == first {
		t.Error("the reader was not replaced after its settings have changed")
	}
	if !slices.Equal(second.seen, first.seen) {
		t.Errorf("the new reader knows the addresses %v, want those of the previous one, %v", second.seen, first.seen)
	}
	second.seen[0] = netip.MustParseAddr("6.6.6.6")
	if first.seen[0] == second.seen[0] {
		t.Error("the addresses of two readers share their memory")
	}

	var noDetection *policy.Detect
	if _, last := reload(noDetection); last != other || len(s.readers) != 1 {
		t.Errorf("%d readers after detection was disabled, want only the one without", len(s.readers))
	}
}

// An address that becomes valid again is the latest one.
func TestReturningAddressIsRemembered(t *testing.T) {
	r := &siteReader{}
	returning := netip.MustParseAddr("9.9.9.9")
	r.remember(returning)
	for i := range byte(maxSeenAddresses - 1) {
		r.remember(netip.AddrFrom4([4]byte{8, 8, 8, i}), netip.Addr{})
	}
	r.remember(returning)
	r.remember(netip.MustParseAddr("1.1.1.1"))
	if len(r.seen) != maxSeenAddresses || !slices.Contains(r.seen, returning) {
		t.Errorf("remembered %v, want %d addresses with %s", r.seen, maxSeenAddresses, returning)
	}
}

// siteMetrics are the metrics of a site with a single reading.
type siteMetrics struct {
	*sites
	reading wanip.Reading
}

// Collect implements prometheus.Collector.
func (m siteMetrics) Collect(to chan<- prometheus.Metric) {
	m.collectFamily(to, "site", wanip.IPv4, m.reading)
}

func TestMetricsOfSites(t *testing.T) {
	known := wanip.Reading{Kind: wanip.Known, Addr: netip.MustParseAddr("9.9.9.9"), At: time.Unix(1000, 0)}
	detected := known
	detected.Origin, detected.Why = wanip.FromFallback, "stale"
	for name, c := range map[string]struct {
		reading wanip.Reading
		want    map[string]float64
	}{
		"from the ConfigMap": {known, map[string]float64{
			"spokedns_wan_ip_known": 1, "spokedns_wan_ip_confirmed_timestamp_seconds": 1000, "spokedns_wan_ip_fallback": 0,
		}},
		"detected by the webhook": {detected, map[string]float64{
			"spokedns_wan_ip_known": 1, "spokedns_wan_ip_confirmed_timestamp_seconds": 1000, "spokedns_wan_ip_fallback": 1,
		}},
		"unknown": {wanip.Reading{Why: "stale"}, map[string]float64{"spokedns_wan_ip_known": 0}},
		"absent":  {wanip.Reading{Kind: wanip.Absent}, map[string]float64{}},
	} {
		registry := prometheus.NewPedanticRegistry()
		registry.MustRegister(siteMetrics{newSites(nil, slog.New(slog.DiscardHandler)), c.reading})
		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]float64{}
		for _, f := range families {
			got[f.GetName()] = f.GetMetric()[0].GetGauge().GetValue()
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
