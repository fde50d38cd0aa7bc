package view

import (
	"time"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/clusters"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// parts do the work of a Provider. The state that they share is in its other fields. They are built again when it takes over the lasting
// state of its predecessor, before its first call.
type parts struct {
	// These serve the requests of external-dns.
	filter   *domainFilter
	reader   *reader
	adjuster *adjuster
	applier  *applier

	// These change records between its requests.
	immediate   *immediate.Provider
	sharedNames *clusters.SharedNames
	heartbeats  *clusters.Heartbeats

	rereader *rereader

	// The parts above use these.
	edits    *editMonitor
	facts    *factSource
	retainer *retainer
	crd      *crdRegistry
	gate     *gate
	writer   *write.Writer
}

// connect builds the parts, each after those that it uses.
func (p *Provider) connect(l *lasting) {
	p.lasting = l
	p.decisionLog.Seed, p.repeats.seed, p.mismatches.seed = l.seed, l.seed, l.seed
	p.connectWriting()
	p.connectRequests()
	p.connectBackground()
	c := &p.config
	p.rereader = &rereader{
		zones: p.zones, obstacles: &p.obstacles, synchronization: &p.synchronization, renewZones: c.RenewZones,
		limit: rate.NewLimiter(questionsPerSecond, questionBurst), questions: map[string]*question{}, changedAt: map[string]time.Time{},
	}
}

// connectWriting builds the gate and the parts behind it.
func (p *Provider) connectWriting() {
	c, views := &p.config, &p.zones.Views
	p.writer = write.New(write.Config{
		Zones: p.zones, Policies: p.results, Monitors: p.monitors, History: p.history, Registry: c.Registry, DryRun: c.DryRun,
		Log: c.Log, Metrics: write.Metrics{Zones: c.Metrics.zones, Changes: c.Metrics.changes},
	})
	p.heartbeats = &clusters.Heartbeats{
		Zones: p.zones, Writer: p.writer, Memory: p.heartbeatMemory, Yields: &p.yields,
		Enabled: c.Heartbeat, Owner: c.Registry.Owner(), Version: c.Version, Cluster: c.Cluster, DryRun: c.DryRun, Log: c.Log,
		IsRemoved: func() bool {
			return c.rails().EmptiesZones() && recordsDrained(&p.synchronization, &p.writer.Failing, p.zones) == nil
		},
	}
	p.edits = &editMonitor{
		rules: c.Policy, views: views, limit: c.rails().Limit, earlier: &p.ruleEdits, deletions: p.deletions, log: c.Log, save: c.Save,
	}
	p.facts = &factSource{
		config: c, views: views, edits: p.edits, confirmed: &p.confirmed, tenures: &p.tenures, restore: &p.restore, deletions: p.deletions,
	}
	p.retainer = &retainer{
		rules: c.Policy, rails: c.rails(), zones: p.zones, facts: p.facts, confirmed: &p.confirmed, deletions: p.deletions,
		whyOwnerIDIsInUse: p.heartbeats.WhyOwnerIDIsInUse, whyCopyMayRun: p.heartbeats.WhyCopyMayRun,
		log: c.Log, metrics: c.Metrics,
	}
	p.crd = &crdRegistry{crdMemory: &p.crdMemory, views: views, registry: c.Registry}
	p.gate = &gate{
		rules: c.Policy, registry: c.Registry, retainer: p.retainer, edits: p.edits, writer: p.writer, synchronization: &p.synchronization,
		crd: p.crd, deletions: p.deletions, repeats: &p.repeats, decisionLog: &p.decisionLog, heartbeats: p.heartbeats,
		log: c.Log, metrics: c.Metrics,
	}
}

// connectRequests builds the parts that serve external-dns.
func (p *Provider) connectRequests() {
	c, views := &p.config, &p.zones.Views
	p.filter = newDomainFilter(p.zones, &p.externalDNS)
	p.reader = &reader{
		zones: p.zones, synchronization: &p.synchronization, decisionLog: &p.decisionLog, mismatches: &p.mismatches,
		failing: &p.writer.Failing, externalDNS: &p.externalDNS, deletions: p.deletions, metrics: c.Metrics,
	}
	guard := &nameGuard{
		views: views, zones: p.zones, results: p.results, rules: c.Policy, registry: c.Registry, facts: p.facts,
		dryRun: c.DryRun, isPreview: c.DryRun || c.Thorough, hasSeenOtherOwners: &p.hasSeenOtherOwners,
	}
	p.adjuster = &adjuster{
		adjustSettings: adjustSettings{
			views: views, rules: c.Policy, registry: c.Registry, rails: c.rails(), index: c.Claims, changes: c.Changes,
			partSize: partSizeFor(views), dryRun: c.DryRun, thorough: c.Thorough, otherSources: c.OtherSources, manages: c.manages(),
			failsOver: c.Failover, log: c.Log, metrics: c.Metrics,
		},
		reader: p.reader, zones: p.zones, facts: p.facts, edits: p.edits, guard: guard, crd: p.crd, retainer: p.retainer,
		synchronization: &p.synchronization, results: p.results, decisionLog: &p.decisionLog, mismatches: &p.mismatches,
		repeats: &p.repeats, externalDNS: &p.externalDNS, updater: &p.updater, deletions: p.deletions, obstacles: &p.obstacles,
		heartbeats: p.heartbeats, proxied: &p.proxied, takenOver: &p.takenOver,
		sharing: &sharePlanner{views: views, results: p.results, claims: c.Claims, ready: c.Ready, changed: c.SharingChanged},
	}
	p.applier = &applier{
		rules: c.Policy, registry: c.Registry, pairing: c.Pairing, failsOver: c.Failover, renewZones: c.RenewZones, updater: &p.updater,
		zones: p.zones, synchronization: &p.synchronization, results: p.results, mismatches: &p.mismatches,
		externalDNS: &p.externalDNS, decisionLog: &p.decisionLog, crd: p.crd, guard: guard, gate: p.gate, log: c.Log, metrics: c.Metrics,
	}
}

// connectBackground builds the parts that change records without external-dns.
func (p *Provider) connectBackground() {
	c := &p.config
	p.immediate = &immediate.Provider{
		Zones: p.zones, Rules: c.Policy, Gate: p.gate.carryOut, Facts: p.facts.withoutZones, AddZones: p.facts.addZones,
		Targets: p.facts.targets, Objects: p.facts.objects,
		Followers:      func() *immediate.Followers { return p.results.current().followers },
		SynchronizedAt: func() time.Time { return p.synchronization.CompleteListing(time.Now()) },
		IsRequested:    func(v *zones.View, k backend.Key) bool { return p.deletions.IsRequested(deletion.KeyOf(v, k)) },
		Manages: func(host, recordType string) bool {
			return c.Prediction == nil || c.Prediction().Manages == nil || c.Prediction().Manages(host, recordType)
		},
		NewNames: immediate.NewNames{
			WhyUnready: p.whyNoNewNames, AreCurrent: c.AreCurrent, Creations: p.applier.creationsOf, Create: p.applier.create,
			DeleteAfter: c.DeleteAfter,
		},
	}
	p.sharedNames = &clusters.SharedNames{
		Zones: p.zones, Writer: p.writer, Policies: p.results, Monitors: p.monitors, Objects: p.retainer, StandIn: p.standIn,
		Timeout: c.LeaveOutAfter, RulesShare: c.Policy.Shares(), DryRun: c.DryRun, Log: c.Log,
	}
}
