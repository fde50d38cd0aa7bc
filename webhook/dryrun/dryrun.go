// Package dryrun runs this webhook and external-dns with copies of the zones, to show what they would change.
package dryrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/watch"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/dryrun/placeholder"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/dryrun/release"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/server/commandline"
	"github.com/spokedns/spokedns/webhook/stored"
	"github.com/spokedns/spokedns/webhook/view"
)

// Settings are what dry runs of several configurations have in common.
type Settings struct {
	Invocation *commandline.Invocation
	Cluster    *rest.Config     // the API server with the objects; UseCluster sets it
	EmptyZones bool             // assume empty zones instead of reading them
	Delays     bool             // keep names as long as the configuration says; otherwise the final result is reached at once
	Earlier    *Session         // continue with the zones of this dry run, which has the same configuration; nil: read them
	Flags      []string         // flags of external-dns
	Release    *release.Release // the rendered chart; ReadRelease sets it
	Log        *slog.Logger

	// Manifests returns the objects that the cluster has; nil for a real cluster. Kinds that the webhook does not watch are found there.
	Manifests func() *manifest.Objects

	Address      netip.Addr       // what is assumed for addresses that the manifests lack
	Placeholders *placeholder.Set // distinguishes these addresses; AssumeAddresses sets it

	Notes []string // what users must know about the flags of external-dns; UseFlagsOf adds them
	// OtherProvider is true if UseFlagsOf has found an external-dns that does not use this webhook yet.
	OtherProvider bool
	// IsFormerRelease is true if Release is what ran before the planned change.
	IsFormerRelease bool

	like      Like   // --like and its related flags
	version   string // the release of external-dns; "": the latest
	namespace string // where ConfigMaps of sites are, unless the configuration names a namespace; "": the namespace of this process

	// sources has external-dns's --source for each kind that has ever had host names. A source stays after its last object was deleted, so
	// that external-dns deletes the names of that object.
	sources map[string]bool
	// base is the dry run of the state before the planned change, which has filled the zones of Earlier. It can be nil.
	base *Session
}

const (
	pollInterval = 5 * time.Millisecond
	// readTimeout is how long an API server can be unreachable before the dry run fails.
	readTimeout = 5 * time.Second
	// After settledSynchronizations without changes, external-dns has nothing left to do.
	settledSynchronizations = 2
	maxSynchronizations     = 6
	// reopenBackends is false, so that a new configuration reuses the open backends.
	reopenBackends = false
)

// Session is a running webhook and external-dns. They change copies of the zones.
type Session struct {
	*server.Server
	ExternalDNS *externaldns.ExternalDNS

	settings        *Settings
	given           *config.File    // the configuration without the effects of flags and assumptions
	rules           *policy.Policy  // the rules of the configuration
	ctx             context.Context //nolint:containedctx // external-dns is replaced when its flags change, and ends with the dry run
	cancel          context.CancelFunc
	flags           []string // the flags with which ExternalDNS was started
	unplanned       []string // warnings about the sources that cannot be read from manifests
	stopExternalDNS context.CancelFunc
	ownerKnown      bool   // the owner ID comes from the user, a chart or an earlier dry run, and is not just the default
	note            string // why external-dns did not settle
}

// UseCluster reads the objects from the cluster of the configuration.
func (s *Settings) UseCluster(f *config.File) (err error) {
	s.Cluster, err = s.Invocation.APIServerOfKubectl(f.Kubernetes)
	if err == nil && s.Cluster == nil {
		err = errors.New("no objects can be seen with --no-kubernetes")
	}
	return err
}

// UseManifests reads the objects from manifests.
func (s *Settings) UseManifests(objects *manifest.Objects) {
	s.Cluster = objects.Config()
	s.Manifests = func() *manifest.Objects { return objects }
}

// Start starts a dry run of a configuration, and waits until it has read all objects.
func (s *Settings) Start(ctx context.Context, f *config.File) (*Session, error) {
	started, err := s.open(ctx, f)
	if err != nil {
		return nil, err
	}
	if err := started.start(); err != nil {
		started.Stop()
		return nil, err
	}
	return started, nil
}

// open returns a dry run whose webhook has begun to read the objects. It has no external-dns yet.
func (s *Settings) open(ctx context.Context, f *config.File) (*Session, error) {
	given := f
	f = s.Effective(f)
	ctx, cancel := context.WithCancel(ctx)
	zones := server.Originals{Empty: s.EmptyZones, Delays: s.Delays, OfCluster: s.Manifests == nil}
	if s.Manifests != nil {
		zones.Lookup = s.assumeLookup
	}
	if s.Earlier != nil {
		zones.Earlier = s.Earlier.Server
	}
	webhook, err := server.NewOnCopies(ctx, s.Invocation, f, s.Cluster, s.Log, zones)
	if err != nil {
		cancel()
		return nil, err
	}

	ownerKnown := s.Earlier != nil || s.Release != nil || f.ExternalDNS.TXTOwnerID != config.Defaults().ExternalDNS.TXTOwnerID
	started := &Session{Server: webhook, settings: s, given: given, ctx: ctx, cancel: cancel, ownerKnown: ownerKnown}
	if err := started.Use(ctx, f, reopenBackends); err != nil {
		started.Stop()
		return nil, err
	}
	if zones.OfCluster {
		started.ReadStoredState(ctx, stored.Plan)
	}
	go func() { _ = started.Watcher().Run(ctx) }() // it returns no error when ctx ends
	return started, nil
}

func (s *Session) start() error {
	// Usually external-dns starts after the webhook has read all objects, because their kinds determine its sources. If the sources are
	// configured, both can read a real cluster at the same time.
	canStartEarly := s.settings.Manifests == nil && len(s.Configuration().Filters.Sources) > 0
	earlyStart := make(chan error, 1)
	if canStartEarly {
		go func() { earlyStart <- s.UpdateExternalDNS() }()
	} else {
		earlyStart <- nil
	}
	if err := s.waitForObjects(); err != nil {
		s.cancel()
		<-earlyStart //nolint:errcheck // external-dns was canceled, so its error adds nothing
		return err
	}
	var giveUp <-chan time.Time // external-dns would wait for a minute
	absent := s.absentSources()
	if absent != nil {
		giveUp = time.After(readTimeout)
	}
	select {
	case err := <-earlyStart:
		if err != nil {
			return err
		}
	case <-giveUp:
		s.cancel()
		<-earlyStart //nolint:errcheck // as above
		return fmt.Errorf("the cluster lacks the CRDs for these sources of external-dns: %s. Install them, or remove the sources",
			strings.Join(absent, ", "))
	}
	s.AwaitSites(s.ctx)
	return s.UpdateExternalDNS() // it keeps an external-dns that already runs with the right flags
}

// absentSources returns the configured sources whose objects the API server does not serve.
func (s *Session) absentSources() (sources []string) {
	for _, kind := range s.Watcher().Status() {
		if source := claim.Source(kind.Kind); kind.State == watch.Absent && slices.Contains(s.Configuration().Filters.Sources, source) {
			sources = append(sources, source)
		}
	}
	return slices.Compact(sources)
}

// Stop ends the dry run.
func (s *Session) Stop() {
	s.cancel()
	s.Close()
}

// Effective returns the configuration with the flags of external-dns. Outside the webhook's pod, a dry run may run at another
// site, so it detects no address there: it only reads the ConfigMap in the namespace of external-dns.
func (s *Settings) Effective(f *config.File) *config.File {
	f = s.withFlags(f)
	f.Targets = maps.Clone(f.Targets)
	for name, target := range f.Targets {
		if target.WANIP != nil {
			site := *target.WANIP
			if !s.runsInPod() {
				site.Detect = nil
			}
			site.Namespace = cmp.Or(site.Namespace, s.namespace)
			target.WANIP = &site
			f.Targets[name] = target
		}
	}
	for name, unknown := range s.unknownTargets(f) {
		assumed := []string{s.Placeholders.For(unknown).String()}
		if needsAssumedPrefix(f, name, unknown) {
			assumed = append(assumed, assumedIPv6)
		}
		f.Targets[name] = tree.Target{Static: assumed}
	}
	return f
}

// Reconfigure applies another configuration. After an error, the previous one is still in use.
func (s *Session) Reconfigure(ctx context.Context, f *config.File) error {
	err := s.Use(ctx, s.settings.Effective(f), reopenBackends)
	if err == nil {
		s.given = f
	}
	return err
}

// UpdateExternalDNS restarts external-dns if the objects or the configuration require other flags. It also applies the targets whose
// objects were added to the manifests, or removed.
func (s *Session) UpdateExternalDNS() (err error) {
	if f := s.settings.Effective(s.given); !reflect.DeepEqual(f.Targets, s.Configuration().Targets) {
		if err := s.Use(s.ctx, f, reopenBackends); err != nil {
			return err
		}
	}
	if s.rules, err = policy.New(s.Configuration().Policy()); err != nil {
		return err
	}

	flags := s.settings.externalDNSFlags(s.Configuration(), s.Watcher().Snapshot())
	flags, s.unplanned = s.settings.withPlannableSources(flags)
	if slices.Equal(flags, s.flags) {
		return nil
	}

	ctx, stop := context.WithCancel(s.ctx)
	started, err := externaldns.New(ctx, flags, s.settings.version, s.settings.Cluster, view.Whole{InParts: s.Current()})
	if err != nil {
		stop()
		return err
	}
	if s.stopExternalDNS != nil {
		s.stopExternalDNS()
	}
	s.ExternalDNS = started
	s.flags = flags
	s.stopExternalDNS = stop
	return nil
}

// Synchronize lets external-dns synchronize until nothing changes any more.
func (s *Session) Synchronize(ctx context.Context) error {
	previousSucceeded := false
	unchanged := 0
	for count := 0; unchanged < settledSynchronizations; count++ {
		changes, err := s.ExternalDNS.Synchronize(ctx)
		switch {
		case changes == nil: // external-dns has failed before it had a plan
			return err
		case !changes.HasChanges() && previousSucceeded && s.Current().Provider().Settled():
			// The webhook knows that another synchronization would have the same result, so that one is skipped.
			s.Current().Provider().EndSynchronization()
			return nil
		case !changes.HasChanges():
			unchanged++
		case count == maxSynchronizations:
			s.note = "external-dns would change the same names in every synchronization: what it requests differs from what it reads afterwards"
			return nil
		default:
			unchanged = 0 // an error is ignored: the names that could not be changed have a reason of their own
		}
		previousSucceeded = err == nil
	}
	return nil
}

func (s *Session) waitForObjects() error {
	started := time.Now()
	for {
		_, err := s.Ready(s.ctx)
		if err == nil {
			return nil
		}
		for _, kind := range s.Watcher().Status() {
			if kind.State == watch.Unreachable && time.Since(started) > readTimeout {
				return fmt.Errorf("the cluster cannot be read: %s", kind.Reason)
			}
		}
		select {
		case <-s.ctx.Done():
			return fmt.Errorf("the cluster could not be read in time: %w", err)
		case <-time.After(pollInterval):
		}
	}
}

// ResultOf returns the zones and the plan that another configuration would lead to.
func (s *Settings) ResultOf(ctx context.Context, f *config.File) (map[string]Zones, *preview.Plan, error) {
	other, err := s.Start(ctx, f)
	if err != nil {
		return nil, nil, err
	}
	defer other.Stop()
	if err := other.Synchronize(ctx); err != nil {
		return nil, nil, err
	}
	zones, err := other.Zones(ctx)
	if err != nil {
		return nil, nil, err
	}
	p, err := other.Preview(ctx, nil)
	return zones, p, err
}
