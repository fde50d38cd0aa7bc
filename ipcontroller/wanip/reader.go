package wanip

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	checkInterval    = 5 * time.Second  // time between checks whether an address has become stale
	fallbackInterval = 5 * time.Minute  // time between the Reader's own detections
	fallbackTimeout  = time.Minute      // timeout of one such detection
	fallbackGrace    = 30 * time.Second // how long the Reader waits for the API server's first response before it detects addresses itself
)

// Detect detects an address of the site with the same quorum as the ipcontroller.
type Detect func(ctx context.Context, f Family) (netip.Addr, error)

// ReaderConfig configures a Reader. Client, Namespace and Logger are required.
type ReaderConfig struct {
	Client    *rest.Config
	Namespace string
	Name      string // name of the ConfigMap; the default is DefaultName
	Plain     bool   // also accept a ConfigMap of another program, see DecodePlain
	Logger    *slog.Logger
	// Changed, if set, is called after the valid address of a family has changed, or has become stale, and after a change of
	// Finding.Down, Finding.Prefix or State.BehindCGNAT. Calls never overlap. It must not block.
	Changed func()
	// Fallback, if set, is called while an address is stale or missing: one call at a time, and at most one for each family in five
	// minutes. Its result is valid for StaleAfter, like an address in the ConfigMap.
	Fallback Detect
	// FallbackFamilies are the families for which Fallback is called. The default is only IPv4, because an address of a family that the
	// ipcontroller does not manage must not be published.
	FallbackFamilies []Family
}

// Reader watches the ConfigMap and returns the valid addresses. It needs permission to get, list and watch this ConfigMap, which can be
// restricted by resourceNames, and never writes. It is safe for concurrent use.
type Reader struct {
	config       ReaderConfig
	api          *listwatch.Client
	path         string     // URL path of the ConfigMaps in the namespace
	nameSelector url.Values // selects the ConfigMap by its name, as a Role restricted by resourceNames requires
	fullName     string     // namespace and name of the ConfigMap: "dns/spokedns-wan-ip"

	mu      sync.Mutex
	memory  memory
	wasRead chan struct{} // closed when memory.read becomes true

	notifyMu sync.Mutex
	notified essentials // at the last call of ReaderConfig.Changed
}

// essentials are the parts of a Snapshot that can affect records. The arrays have one element for each address family.
type essentials struct {
	kind   [2]Kind
	addr   [2]netip.Addr
	down   [2]string
	prefix netip.Prefix
	cgnat  bool
}

// Snapshot is what a Reader knows at a given time.
type Snapshot struct {
	IPv4, IPv6 Reading
	// State is the ConfigMap as last read, for display and for State.Former. Use the Readings for valid addresses.
	State State
	// Problem describes why the ConfigMap is missing or invalid, or why its changes cannot be read. It is empty if there is no problem.
	Problem string
	// Clocks describes a time in the ConfigMap that shows that a clock is wrong. It is empty if all times are plausible.
	Clocks string
	// IsStarting is true until the first attempt to read the ConfigMap has ended, and the first call of Fallback, if that is needed.
	IsStarting bool
}

// Of returns the reading of a family.
func (s Snapshot) Of(f Family) Reading {
	if f == IPv4 {
		return s.IPv4
	}
	return s.IPv6
}

// NewReader returns a Reader, which reads nothing until Run is called.
func NewReader(c ReaderConfig) (*Reader, error) {
	c.Name = cmp.Or(c.Name, DefaultName)
	if len(c.FallbackFamilies) == 0 {
		c.FallbackFamilies = []Family{IPv4}
	}
	fullName := c.Namespace + "/" + c.Name
	api, err := listwatch.New(c.Client)
	if err != nil {
		return nil, fmt.Errorf("wanip: read %s: %w", fullName, err)
	}
	return &Reader{
		config: c, api: api, path: "/api/v1/namespaces/" + url.PathEscape(c.Namespace) + "/configmaps",
		nameSelector: url.Values{"fieldSelector": {"metadata.name=" + c.Name}}, fullName: fullName,
		memory: memory{problem: "ConfigMap " + fullName + " has not been read yet"}, wasRead: make(chan struct{}),
	}, nil
}

// Snapshot returns the valid addresses. now must be time.Now(), because its monotonic clock is used, too.
func (r *Reader) Snapshot(now time.Time) Snapshot {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := &r.memory
	return Snapshot{
		IPv4: m.reading(IPv4, now), IPv6: m.reading(IPv6, now),
		State: m.state, Problem: joinReasons(m.problem, m.watchProblem), Clocks: m.clockProblem(now),
		IsStarting: r.isStarting(now),
	}
}

// isStarting returns Snapshot.IsStarting. The caller must hold mu.
func (r *Reader) isStarting(now time.Time) bool {
	m := &r.memory
	if !m.read {
		return m.watchProblem == ""
	}
	return r.config.Fallback != nil && slices.ContainsFunc(r.config.FallbackFamilies, func(f Family) bool {
		wasTried := m.fallback[index(f)].observed || m.fallbackErrors[index(f)] != ""
		return !wasTried && m.reading(f, now).Kind == Unknown
	})
}

// Run watches the ConfigMap until the context ends, then returns nil.
func (r *Reader) Run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()
	all.Go(func() {
		listwatch.Follow(ctx, listwatch.Following{
			List: r.list, Watch: r.watch,
			Failed: func(err error, _ bool) { r.watchFailed(err) }, // addresses have their own time limit, StaleAfter
		})
	})
	if r.config.Fallback != nil {
		all.Go(func() { r.fallBack(ctx) })
	}

	check := time.NewTicker(checkInterval)
	defer check.Stop()
	for {
		select {
		case <-check.C:
			r.notify()
		case <-ctx.Done():
			return nil
		}
	}
}

func (r *Reader) list(ctx context.Context) (string, error) {
	var found *corev1.ConfigMap
	version, err := r.api.List(ctx, r.path, r.nameSelector, func(read listwatch.Decode) error {
		cm := &corev1.ConfigMap{}
		err := read(cm)
		if err == nil && cm.Name == r.config.Name {
			found = cm
		}
		return err
	})
	if err != nil {
		return "", err
	}
	r.configMapRead(found)
	return version, nil
}

func (r *Reader) watch(ctx context.Context, version string, opened func()) (string, error) {
	connected := func() {
		opened()
		r.updateMemory(func(m *memory, _ time.Time) { m.watchProblem = "" })
	}
	return r.api.Watch(ctx, r.path, r.nameSelector, version, connected, func(kind string, read listwatch.Decode) {
		cm := &corev1.ConfigMap{}
		switch err := read(cm); {
		case err != nil:
			r.watchFailed(fmt.Errorf("read a change: %w", err))
		case cm.Name != r.config.Name:
			return
		case kind == "DELETED":
			r.configMapRead(nil)
		default:
			r.configMapRead(cm)
		}
	})
}

// configMapRead stores the current ConfigMap, which is nil if it does not exist.
func (r *Reader) configMapRead(cm *corev1.ConfigMap) {
	r.updateMemory(func(m *memory, now time.Time) {
		m.watchProblem = ""
		if !m.read {
			close(r.wasRead)
		}
		if cm == nil {
			m.configMapMissing("there is no ConfigMap "+r.fullName, now)
			return
		}
		decode := Decode
		if r.config.Plain {
			decode = DecodePlain
		}
		s, err := decode(cm)
		if err != nil {
			err = fmt.Errorf("ConfigMap %s: %w", r.fullName, err)
		}
		m.configMapRead(s, err, now)
	})
}

// watchFailed stores why the ConfigMap cannot be read. The last addresses stay valid until they are stale.
func (r *Reader) watchFailed(err error) {
	r.updateMemory(func(m *memory, _ time.Time) {
		m.watchProblem = fmt.Sprintf("ConfigMap %s cannot be followed: %v", r.fullName, err)
		if listwatch.Refused(err, http.StatusForbidden) {
			m.watchProblem += " (needed: get, list and watch of it by its name)"
		}
	})
}

// updateMemory calls change, logs if the Reader's problem has changed, and calls notify.
func (r *Reader) updateMemory(change func(*memory, time.Time)) {
	r.mu.Lock()
	m := &r.memory
	now := time.Now()
	problem := func() string { return joinReasons(joinReasons(m.problem, m.watchProblem), m.clockProblem(now)) }
	before := problem()
	change(m, now)
	after := problem()
	hasNoWriter := r.config.Fallback != nil && m.readAt.IsZero() && m.watchProblem == ""
	r.mu.Unlock()

	switch {
	case before == after: // already logged
	case after == "":
		r.config.Logger.Info("reading the WAN address", "configmap", r.fullName)
	case hasNoWriter: // a site can do without ipcontroller
		r.config.Logger.Info("detecting the WAN address here", "reason", after)
	default:
		r.config.Logger.Warn("reading the WAN address", "configmap", r.fullName, "problem", after)
	}
	r.notify()
}

// notify logs the addresses and calls ReaderConfig.Changed, if the essentials have changed since the last time.
func (r *Reader) notify() {
	r.notifyMu.Lock()
	defer r.notifyMu.Unlock()
	s := r.Snapshot(time.Now())
	latest := essentials{
		kind: [2]Kind{s.IPv4.Kind, s.IPv6.Kind}, addr: [2]netip.Addr{s.IPv4.Addr, s.IPv6.Addr},
		down: [2]string{s.State.IPv4.Down, s.State.IPv6.Down}, prefix: s.State.IPv6.Prefix, cgnat: s.State.BehindCGNAT,
	}
	if latest == r.notified {
		return
	}
	r.notified = latest
	attributes := []any{"ipv4", s.IPv4.String(), "ipv6", s.IPv6.String(), "configmap", r.fullName}
	for _, f := range Families() {
		if why := s.State.Of(f).Down; why != "" {
			attributes = append(attributes, f.String()+"_down", why)
		}
	}
	r.config.Logger.Info("the WAN address", attributes...)
	if r.config.Changed != nil {
		r.config.Changed()
	}
}

// fallBack detects addresses, one family after the other, while the ConfigMap has no valid ones.
func (r *Reader) fallBack(ctx context.Context) {
	started := time.Now()
	select {
	case <-r.wasRead:
	case <-time.After(checkInterval):
	case <-ctx.Done():
	}
	for ctx.Err() == nil {
		wait := checkInterval
		for _, f := range r.config.FallbackFamilies {
			if r.needsFallback(f, started) {
				wait = fallbackInterval
				r.detect(ctx, f)
			}
		}
		_ = sleep.For(ctx, wait)
	}
}

// needsFallback reports whether the ConfigMap has provided no valid address of a family.
func (r *Reader) needsFallback(f Family, started time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if !r.memory.read && now.Sub(started) < fallbackGrace {
		return false
	}
	reading := r.memory.reading(f, now)
	return reading.Kind == Unknown || reading.Origin == FromFallback
}

// detect calls ReaderConfig.Fallback, and stores its result.
func (r *Reader) detect(ctx context.Context, f Family) {
	limited, cancel := context.WithTimeout(ctx, fallbackTimeout)
	defer cancel()
	a, err := r.config.Fallback(limited, f)
	if ctx.Err() != nil {
		return
	}
	if err == nil {
		err = Public(a)
	}
	if err == nil && FamilyOf(a) != f {
		err = fmt.Errorf("%s is no %s address", a, f.displayName())
	}
	if err != nil {
		r.config.Logger.Warn("detecting the WAN address here, because the ConfigMap has no valid one", "family", f, "error", err)
	}
	r.updateMemory(func(m *memory, now time.Time) { m.fallbackResult(f, a, err, now) })
}
