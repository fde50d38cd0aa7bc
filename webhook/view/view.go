// Package view publishes the endpoints of external-dns in the zones of each view. It applies the rules, converts endpoints to RRsets and
// back, and checks what a view can store. Package policy/retention decides whether a record stays, and package status describes names.
package view

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/health"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// View is an element of Config.Views.
type View = zones.View

// Claims is the index of the objects that request host names. claim/watch reads them from the API server.
type Claims interface {
	// Snapshot returns the current objects. It does not change afterwards.
	Snapshot() claim.Facts
	// Resolve fetches objects that external-dns has reported and that the index does not have yet.
	Resolve(ctx context.Context, refs []claim.Ref) error
	// Synced returns why the index is incomplete, or nil.
	Synced() error
}

// Config configures a Provider.
type Config struct {
	Views []View // at least one; names are unique
	// Places identify the DNS services of the views, by the views' names. If a view's service changes in a reload, what is known about the
	// records of that view is discarded.
	Places map[string]string
	// Found returns the zones of each view that are not in the configuration, or why they are unknown. It is nil if all zones are in the
	// configuration. All calls but Filter use it.
	Found func() (map[string][]zonesource.Zone, error)
	// RenewZones, if set, makes Found return the zones that the DNS services have now, unless ctx ends first.
	RenewZones func(ctx context.Context)
	Policy     *policy.Policy
	Claims     Claims // nil if no rule needs objects
	// IngressClasses returns the IngressClasses of the cluster. It is nil if they are unknown.
	IngressClasses func() []string
	// LastDefaultClass, if set, returns policy.Facts.LastDefaultClass.
	LastDefaultClass func() string
	// Changes returns the latest changes of the claims. It is nil if they are unknown.
	Changes func() claim.Changes
	// Interrupted returns policy.Facts.Interrupted. It is nil if the claims are always current.
	Interrupted func() string
	// OtherSources means that external-dns may read objects that Claims does not have, so that the Provider is never Settled.
	OtherSources bool
	// NamespaceLabels returns the labels of a namespace; see policy.Facts.
	NamespaceLabels func(namespace string) (labels map[string]string, known bool)
	// Targets returns policy.Facts.Targets. It is nil if only their settings are known.
	Targets func() *tree.Tree
	// Failover turns on FailOver and FollowObjects.
	Failover bool
	// Prediction is nil unless FollowObjects may create names. Then IsExternalDNSRunning and AreCurrent are needed, too; see
	// immediate.NewNames.
	Prediction           func() immediate.Prediction
	IsExternalDNSRunning func() bool
	AreCurrent           func(context.Context, []*claim.Claim) bool
	// Ready returns the health of an object's endpoints; see policy.Facts.
	Ready func(c *claim.Claim, host string, ttl time.Duration) health.State
	// ReadyUnknown returns why Ready has no information, and the consequences. It is nil if Ready always has information.
	ReadyUnknown func() string
	// Registry determines which records external-dns owns.
	Registry ownership.Registry
	// Pairing says which external-dns may not write.
	Pairing Pairing
	// DryRun makes Apply log the changes without making them. external-dns does not pass on its own --dry-run.
	DryRun bool
	// Thorough makes every Adjust search for outdated records that external-dns does not own, even if that takes long.
	Thorough bool
	// Manages reports whether the flags of external-dns select a record. It is nil unless these flags are known, and Registry repeats them.
	Manages func(host, recordType string) bool
	// SynchronizesOnce is for a command that writes to the zones. With many zones, it cannot leave any names to a later synchronization.
	SynchronizesOnce bool
	// MaxDeleteShare is the largest fraction of an owner's records in a zone that may be deleted at once. The default is 0.5. A value of 1 or
	// more disables the limit.
	MaxDeleteShare float64
	// MinDeletes is how many deletions are always allowed. The default is 20.
	MinDeletes int
	// DeleteAfter is how long a name is kept after the last object that requests it was deleted (rails.deleteAfter).
	DeleteAfter time.Duration
	// AssumesAges is policy.Facts.AssumesAges.
	AssumesAges bool
	// LeaseUID returns the UID of the Lease that has the StoredState. nil: this process stores nothing, as in a plan.
	LeaseUID func() string
	// AwaitsRestore keeps the names of absent objects for RestoreTime after the first synchronization, unless a restart continues it.
	AwaitsRestore bool
	// KeepAddresses is how long a name keeps the address of an object that has lost it (rails.keepAddresses). Names with the address of a
	// target are kept as long as the object exists.
	KeepAddresses time.Duration
	// LeaveOutAfter is the time without a heartbeat after which a cluster's addresses are removed from shared names. The default is 5 minutes.
	LeaveOutAfter time.Duration
	// SharingChanged, if set, is called when UpdateSharedNames should run at once. It must not block.
	SharingChanged func()
	// Heartbeat makes UpdateSharedNames write this installation's heartbeat to the zones in which it has names, with Version and the result
	// of Cluster.
	Heartbeat bool
	Version   string
	// Cluster returns an opaque identity of this cluster. If it is nil, the heartbeat of this owner ID is neither written nor checked.
	Cluster func(ctx context.Context) (string, error)

	// Save, if set, is called when the result of Edits must be stored at once.
	Save    func(ctx context.Context)
	Log     *slog.Logger
	Metrics *Metrics // see NewMetrics; a new Provider gets the metrics of its predecessor
}

// Provider publishes what external-dns requests in the views. It only connects its parts, none of which knows it;
// docs/design/webhook.md shows them.
//
// Its state has three lifetimes: lasting survives a reload, a result is replaced by each synchronization, and the rest begins again with
// each configuration.
type Provider struct {
	config Config

	*lasting
	zones           *zones.Lister
	results         *results
	synchronization synchronization.State
	decisionLog     decisionLog
	mismatches      ownershipMismatches
	repeats         repeats

	parts
}

const (
	defaultMaxDeleteShare = 0.5
	defaultMinDeletes     = 20
)

// New returns a Provider. It does no network I/O.
func New(c Config) (*Provider, error) {
	if len(c.Views) == 0 {
		return nil, errors.New("view: at least one view is needed")
	}
	if c.Log == nil || c.Metrics == nil || c.Policy == nil {
		return nil, errors.New("view: Log, Metrics and Policy are needed")
	}

	views, err := viewsOf(&c)
	if err != nil {
		return nil, err
	}

	c.MaxDeleteShare = cmp.Or(c.MaxDeleteShare, defaultMaxDeleteShare)
	c.MinDeletes = cmp.Or(c.MinDeletes, defaultMinDeletes)
	p := &Provider{config: c}
	p.results = newResults(&p.config)
	p.zones = zones.New(zones.Config{
		Views: views, Found: c.Found, Registry: c.Registry, Log: c.Log, Metrics: c.Metrics.zones,
		Seen: func(s *zones.Snapshot) {
			if !p.results.haveSuccessor() { // in the next configuration, a view's name can stand for other zones
				p.deletions.NoteExisting(s)
			}
		},
		Requested:       func() iter.Seq[string] { return p.config.Policy.RequestedHosts(p.facts.objects()) },
		AwaitsRequested: c.SynchronizesOnce,
		Foreign:         func(v *zones.View, k backend.Key) bool { return p.deletions.IsForeign(deletion.KeyOf(v, k)) },
		Unrequested: func(v *zones.View, k backend.Key, since time.Time) bool {
			return p.deletions.IsUnrequested(deletion.KeyOf(v, k), since)
		},
	})
	p.connect(newLasting())
	return p, nil
}

// viewsOf checks and indexes the views of a configuration.
func viewsOf(c *Config) (zones.Views, error) {
	views := zones.Views{ByName: map[string]*zones.View{}}
	for i := range c.Views {
		v := &c.Views[i]
		lacksZones := len(v.Zones) == 0 && c.Found == nil
		if v.Backend == nil || lacksZones {
			return zones.Views{}, fmt.Errorf("view %q: a backend and at least one zone are needed", v.Name)
		}
		if views.ByName[v.Name] != nil {
			return zones.Views{}, fmt.Errorf("view %q exists twice", v.Name)
		}
		views.ByName[v.Name] = v
		views.Names = append(views.Names, v.Name)
		views.All = append(views.All, v)
	}
	return views, nil
}
