package server

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/workers"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// configMap is the name of the ConfigMap with a site's public addresses.
type configMap struct{ namespace, name string }

// source is where a target's addresses come from. Targets share a reader only if all fields are equal, because each target may have its own
// fallback.
type source struct {
	configMap
	plain    bool   // another program can have written the ConfigMap
	fallback string // identifies the settings for the webhook's own detection; "" without a fallback
}

// siteTarget is a target with the public addresses of a site.
type siteTarget struct {
	source
	families []string // empty: all
}

func (t siteTarget) uses(f wanip.Family) bool {
	return len(t.families) == 0 || slices.Contains(t.families, f.String())
}

// sites reads the public addresses of sites from ConfigMaps. The addresses are kept when the configuration changes.
type sites struct {
	cluster  *rest.Config
	log      *slog.Logger
	onChange func()

	readers workers.Pool[source, *siteReader]
	targets atomic.Pointer[map[string]siteTarget] // of the configuration in use

	known, confirmed, fallback, written, clocks *prometheus.Desc
}

// siteReader is a running wanip.Reader.
type siteReader struct {
	*wanip.Reader
	startedAt time.Time
}

// Work implements workers.Worker.
func (r *siteReader) Work(ctx context.Context) { _ = r.Run(ctx) } // it returns no error when its context ends

func newSites(cluster *rest.Config, log *slog.Logger, onChange func()) *sites {
	byFamily := []string{"target", "family"}
	return &sites{
		cluster:  cluster,
		log:      log,
		onChange: onChange,
		known: prometheus.NewDesc("spokedns_wan_ip_known",
			"1 while a site's address may be published, 0 while its names keep their records; a family with mode off is not included.",
			byFamily, nil),
		confirmed: prometheus.NewDesc("spokedns_wan_ip_confirmed_timestamp_seconds",
			"When a site's address was last confirmed, in Unix time.", byFamily, nil),
		fallback: prometheus.NewDesc("spokedns_wan_ip_fallback",
			"1 while a site's address is one that was found out here, because the ConfigMap's is stale or missing.", byFamily, nil),
		written: prometheus.NewDesc("spokedns_wan_ip_written",
			"1 if the ConfigMap of a site's address has had an IPv4 address since the webhook started.", []string{"target"}, nil),
		clocks: prometheus.NewDesc("spokedns_wan_ip_clock_wrong",
			"1 while a time in the ConfigMap of a site's address cannot be right, so that a clock is wrong.", []string{"target"}, nil),
	}
}

// targetsOf returns the targets of a configuration that have the addresses of a site. Errors are of type *setting.Error.
func (s *sites) targetsOf(all tree.Targets) (map[string]siteTarget, error) {
	out := map[string]siteTarget{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		settings := all[name].WANIP
		if settings == nil {
			continue
		}
		field := "targets." + name + ".wanIP"
		if s.cluster == nil {
			return nil, &setting.Error{Field: field, Want: "requires kubernetes.enabled, because the address is read from a ConfigMap"}
		}
		namespace, err := program.Namespace(cmp.Or(settings.Namespace, os.Getenv("POD_NAMESPACE")), "")
		if err != nil {
			return nil, &setting.Error{
				Field: field + ".namespace",
				Want:  "must be the namespace of the ConfigMap, because this process does not run in a pod with a namespace of its own",
			}
		}
		from := source{configMap: configMap{namespace, cmp.Or(settings.Name, wanip.DefaultName)}, plain: settings.Plain}
		if d := settings.Detect; d != nil {
			from.fallback = fmt.Sprintf("%d of %q", d.Need, d.Sources)
		}
		out[name] = siteTarget{from, settings.Families}
	}
	return out, nil
}

// Use implements targetwatch.Source.
func (s *sites) Use(ctx context.Context, all tree.Targets) error {
	targets, err := s.targetsOf(all)
	if err != nil {
		return err
	}
	sources := map[string]source{}
	for name, t := range targets {
		sources[name] = t.source
	}
	err = s.readers.Use(ctx, sources, func(name string) (*siteReader, error) {
		t := targets[name]
		c := wanip.ReaderConfig{Client: s.cluster, Namespace: t.namespace, Name: t.name, Plain: t.plain, Logger: s.log, Changed: s.onChange}
		if d := all[name].WANIP.Detect; d != nil {
			plans, err := detect.Config{IPv4: detect.FamilyConfig{Sources: d.Sources}, Need: d.Need}.Plans(nil)
			if err != nil {
				return nil, &setting.Error{Field: "targets." + name + ".wanIP.detect", Want: err.Error()}
			}
			c.Fallback = detect.Fallback(detect.New(plans[0], func(detect.Family, detect.Answer) {}))
		}
		r, err := wanip.NewReader(c)
		return &siteReader{r, time.Now()}, err
	})
	if err == nil {
		s.targets.Store(&targets)
	}
	return err
}

// lookUp returns a target with its reader and the current addresses. ok is false if the target does not have the addresses of a site.
func (s *sites) lookUp(target string) (t siteTarget, r *siteReader, snapshot wanip.Snapshot, ok bool) {
	t, r = (*cmp.Or(s.targets.Load(), new(map[string]siteTarget)))[target], s.readers.ByTarget()[target]
	if r == nil {
		return t, nil, wanip.Snapshot{}, false
	}
	return t, r, r.Snapshot(time.Now()), true
}

// Read implements targetwatch.Source. A line behind carrier-grade NAT counts as down.
func (s *sites) Read(target string) (r tree.Reading, ok bool) {
	t, reader, snapshot, ok := s.lookUp(target)
	if !ok {
		return r, false
	}
	r = readingOf(snapshot, t.uses)
	if t.fallback != "" && snapshot.IPv4.Kind == wanip.Unknown && time.Since(reader.startedAt) < firstDetection {
		if r.IsPending = true; snapshot.IsStarting {
			r.Why = "the webhook is still detecting it"
		}
	}
	return r, true
}

func readingOf(snapshot wanip.Snapshot, uses func(wanip.Family) bool) (r tree.Reading) {
	var reasons []string
	for i, family := range wanip.Families() {
		current, state := snapshot.Of(family), snapshot.State.Of(family)
		if !uses(family) || current.Kind == wanip.Absent {
			continue
		}
		for _, addr := range append(snapshot.State.Former(family), state.Addr) {
			r.Former = append(r.Former, addr.String())
		}
		if r.Down[i] = state.Down; family == wanip.IPv4 && snapshot.State.BehindCGNAT {
			r.Down[i] = "it is behind carrier-grade NAT, where no client can reach it"
		}
		if r.Families[i].IsUnknown = current.Kind != wanip.Known; r.Families[i].IsUnknown {
			reasons = append(reasons, current.Why)
		} else {
			r.Families[i].Addresses = []string{current.Addr.String()}
		}
	}
	r.Why, r.IsPending = strings.Join(slices.Compact(reasons), "; "), snapshot.IsStarting
	r.PrefixLength = max(0, snapshot.State.IPv6.Prefix.Bits())
	return r
}

// firstDetection is how long the webhook's own detection of an address can usually take.
const firstDetection = 30 * time.Second

// anyNew reports whether a reader that has started less than firstDetection ago has a snapshot that matches.
func (s *sites) anyNew(matches func(wanip.Snapshot) bool) bool {
	for _, r := range s.readers.ByTarget() {
		if time.Since(r.startedAt) < firstDetection && matches(r.Snapshot(time.Now())) {
			return true
		}
	}
	return false
}

// Problems returns the sites whose addresses are unknown, or no longer come from their ipcontroller.
func (s *sites) Problems() (all []problem.Problem) {
	for _, target := range s.targetNames() {
		t, _, snapshot, ok := s.lookUp(target)
		for _, family := range wanip.Families() {
			if ok && t.uses(family) && !snapshot.IsStarting {
				all = append(all, siteProblems(target, family, snapshot)...)
			}
		}
		for warning := range strings.Lines(snapshot.State.Warnings) {
			all = append(all, problemsOf(problem.SiteWarning, "ipcontroller reports: "+strings.TrimSpace(warning))...)
		}
	}
	return slices.Compact(all)
}

func siteProblems(target string, family wanip.Family, snapshot wanip.Snapshot) []problem.Problem {
	address := fmt.Sprintf("the address of site %s (%s)", target, family)
	if snapshot.IPv4.Why != "" && snapshot.IPv4.Why == snapshot.IPv6.Why { // one cause
		address = "the address of site " + target
	}
	hasIPController := snapshot.State.Of(wanip.IPv4).Addr.IsValid()
	switch r := snapshot.Of(family); {
	case r.Kind != wanip.Known && r.Kind != wanip.Absent:
		return []problem.Problem{{Kind: problem.SiteAddressUnknown, Message: address + " is unknown: " + r.Why, Cause: r.Why}}
	case r.Kind == wanip.Known && r.Origin == wanip.FromFallback && hasIPController:
		return problemsOf(problem.SiteAddressFallback, "the webhook detects "+address+" itself. Check whether its ipcontroller runs")
	}
	return nil
}

func (s *sites) targetNames() []string { return slices.Sorted(maps.Keys(s.readers.ByTarget())) }

// Describe implements prometheus.Collector.
func (s *sites) Describe(to chan<- *prometheus.Desc) {
	to <- s.known
	to <- s.confirmed
	to <- s.fallback
	to <- s.written
	to <- s.clocks
}

// Collect implements prometheus.Collector.
func (s *sites) Collect(to chan<- prometheus.Metric) {
	for _, target := range s.targetNames() {
		t, _, snapshot, ok := s.lookUp(target)
		if !ok {
			continue
		}
		for _, family := range wanip.Families() {
			if t.uses(family) {
				s.collectFamily(to, target, family, snapshot.Of(family))
			}
		}
		to <- prometheus.MustNewConstMetric(s.written, prometheus.GaugeValue, gauge.OneIf(snapshot.State.Of(wanip.IPv4).Addr.IsValid()), target)
		to <- prometheus.MustNewConstMetric(s.clocks, prometheus.GaugeValue, gauge.OneIf(snapshot.Clocks != ""), target)
	}
}

// collectFamily sends the metrics of one family. It sends nothing if the site has no address of that family.
func (s *sites) collectFamily(to chan<- prometheus.Metric, target string, family wanip.Family, r wanip.Reading) {
	if r.Kind == wanip.Absent {
		return
	}
	send := func(d *prometheus.Desc, value float64) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, target, family.String())
	}
	send(s.known, gauge.OneIf(r.Kind == wanip.Known))
	if r.Kind == wanip.Known {
		send(s.confirmed, float64(r.At.Unix()))
		send(s.fallback, gauge.OneIf(r.Origin == wanip.FromFallback))
	}
}
