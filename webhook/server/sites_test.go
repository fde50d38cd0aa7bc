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
	"github.com/spokedns/spokedns/webhook/dryrun/apiservertest"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// targetsWith returns the targets site and hub.
func targetsWith(site tree.WANIP) tree.Targets {
	return tree.Targets{"site": {WANIP: &site}, "hub": {Static: []string{"203.0.113.10"}}}
}

func TestConfigMapOfSite(t *testing.T) {
	tooFewSources := tree.WANIP{Detect: &tree.Detect{Sources: []string{"one=https://a.example/"}}}
	for _, c := range []struct {
		name         string
		cluster      *rest.Config
		podNamespace string
		site         tree.WANIP
		want         configMap
		wantErr      string
	}{
		{
			name:         "namespace and name",
			cluster:      &rest.Config{},
			podNamespace: "own",
			site:         tree.WANIP{Namespace: "dns", Name: "wan"},
			want:         configMap{"dns", "wan"},
		},
		{name: "defaults", cluster: &rest.Config{}, podNamespace: "own", site: tree.WANIP{}, want: configMap{"own", "spokedns-wan-ip"}},
		{
			name:         "no namespace",
			cluster:      &rest.Config{},
			podNamespace: "",
			site:         tree.WANIP{},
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
			site:         tree.WANIP{},
			want:         configMap{},
			wantErr:      "targets.site.wanIP: requires kubernetes.enabled",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv("POD_NAMESPACE", c.podNamespace)
			s := newSites(c.cluster, slog.New(slog.DiscardHandler), func() {})
			got, err := s.targetsOf(targetsWith(c.site))
			if err == nil && c.wantErr != "" {
				err = s.Use(t.Context(), targetsWith(c.site))
			}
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
	s := newSites(apiservertest.New(t).Config(), slog.New(slog.DiscardHandler), func() {})
	registry.MustRegister(s)
	one := source{configMap: configMap{"dns", "one"}}
	other := source{configMap: configMap{"dns", "other"}}
	targetWith := func(from source) tree.Target {
		return tree.Target{WANIP: &tree.WANIP{Namespace: from.namespace, Name: from.name, Families: []string{"ipv4"}}}
	}
	err := s.Use(t.Context(), tree.Targets{"a": targetWith(one), "b": targetWith(one), "c": targetWith(other)})
	if err != nil {
		t.Fatal(err)
	}
	if r := s.readers.ByTarget(); r["a"] != r["b"] || r["a"] == r["c"] {
		t.Errorf("got the readers %v, want one for each ConfigMap", r)
	}

	reader := s.readers.ByTarget()["a"]
	deadline := time.Now().Add(time.Minute)
	for r, _ := s.Read("a"); !strings.Contains(r.Why, "no ConfigMap dns/one"); r, _ = s.Read("a") {
		if time.Now().After(deadline) {
			t.Fatalf("the missing ConfigMap is not reported: %+v", r)
		}
		time.Sleep(time.Millisecond)
	}

	if err := s.Use(t.Context(), tree.Targets{"a": targetWith(one)}); err != nil {
		t.Fatal(err)
	}
	if r := s.readers.ByTarget(); r["a"] != reader || len(r) != 1 {
		t.Error("the reader in use was replaced, or the unused one was kept")
	}
	if site, exists := s.Read("c"); exists {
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

func TestTheReadingOfASite(t *testing.T) {
	addr := netip.MustParseAddr
	v4, v6 := wanip.Reading{Kind: wanip.Known, Addr: addr("8.8.8.8")}, wanip.Reading{Kind: wanip.Known, Addr: addr("2620:fe::2")}
	only := func(family string) siteTarget { return siteTarget{families: []string{family}} }
	stale, absent := wanip.Reading{Why: "stale"}, wanip.Reading{Kind: wanip.Absent}
	state := wanip.State{
		IPv4: wanip.Finding{Status: wanip.Holding, Addr: addr("8.8.8.8")},
		History: []wanip.Change{
			{Sequence: 1, Family: wanip.IPv4, Addr: addr("9.9.9.9")},
			{Sequence: 2, Family: wanip.IPv6, Addr: addr("2620:fe::1")},
			{Sequence: 3, Family: wanip.IPv4, Addr: addr("8.8.8.8")},
		},
	}
	for name, c := range map[string]struct {
		target     siteTarget
		v4, v6     wanip.Reading
		want, why  string
		hadOldIPv4 bool
	}{
		"both":                          {siteTarget{}, v4, v6, "8.8.8.8, 2620:fe::2", "", true},
		"both are unknown":              {siteTarget{}, stale, stale, "", "stale", true},
		"only IPv4 is selected":         {only("ipv4"), v4, stale, "8.8.8.8", "", true},
		"only IPv6 is selected":         {only("ipv6"), stale, v6, "2620:fe::2", "", false},
		"the selected family is absent": {only("ipv6"), v4, absent, "", "", false},
	} {
		r := readingOf(wanip.Snapshot{IPv4: c.v4, IPv6: c.v6, State: state}, c.target.uses)
		if r.String() != c.want || r.Why != c.why || r.HasUnknown() != (c.why != "") || slices.Contains(r.Former, "9.9.9.9") != c.hadOldIPv4 {
			t.Errorf("%s: got %+v", name, r)
		}
	}
}

// Each target has its own settings for detection, and changes of these are applied. The API server does not respond, because detection
// would start if the ConfigMap were known to be missing.
func TestDetectionSettingsAreReloaded(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	api := apiservertest.New(t)
	api.Fail(apiservertest.Fault{Silent: true})
	s := newSites(api.Config(), slog.New(slog.DiscardHandler), func() {})
	// reload sets the detection of the target "site". The target "other" has the same ConfigMap, and never has detection.
	reload := func(site *tree.Detect) (otherReader, siteReader *siteReader) {
		t.Helper()
		f := targetsWith(tree.WANIP{Detect: site})
		f["other"] = tree.Target{WANIP: &tree.WANIP{}}
		if err := s.Use(t.Context(), f); err != nil {
			t.Fatal(err)
		}
		_, otherReader, _, _ = s.lookUp("other")
		_, siteReader, _, _ = s.lookUp("site")
		return otherReader, siteReader
	}
	detectWith := func(domain string) *tree.Detect {
		return &tree.Detect{Sources: []string{"a=https://a." + domain, "b=https://b." + domain, "c=https://c." + domain}, Need: 3}
	}

	other, first := reload(detectWith("one.example"))
	if other == first {
		t.Error("a target without detection shares the reader of one with detection")
	}

	if otherAgain, firstAgain := reload(detectWith("one.example")); otherAgain != other || firstAgain != first {
		t.Error("a reader was replaced although its settings are the same")
	}

	_, second := reload(detectWith("two.example"))
	if second == first {
		t.Error("the reader was not replaced after its settings have changed")
	}

	var noDetection *tree.Detect
	if _, last := reload(noDetection); last != other {
		t.Error("after detection was disabled, the target does not use the reader without it")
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
		registry.MustRegister(siteMetrics{newSites(nil, slog.New(slog.DiscardHandler), func() {}), c.reading})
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
