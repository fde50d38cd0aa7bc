package controller

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/install"
	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

// Engine configures the DNS of one cluster. It is implemented by rollout.Engine.
type Engine interface {
	Plan(ctx context.Context, c rollout.Cluster, w rollout.Wish) (rollout.Plan, error)
	Apply(ctx context.Context, c rollout.Cluster, w rollout.Wish) (rollout.Report, error)
	Check(ctx context.Context, c rollout.Cluster, w rollout.Wish) (rollout.Report, error)
	Remove(ctx context.Context, c rollout.Cluster) (rollout.Report, error)
}

// Fleet lists the clusters. It is implemented by fleet.Fleet.
type Fleet interface {
	List(ctx context.Context, wanted func(fleet.Cluster) bool) fleet.Listing
	Annotate(ctx context.Context, c fleet.Cluster, domain string) error
}

// request identifies a job: the forwarding rules of a cluster, or external-dns in it. The two are independent.
type request struct {
	cluster     string
	externalDNS bool
}

type kind int

const (
	noChange    kind = iota // leave the rules alone, and only make the plans in toPlan
	apply                   // write the rules
	quickCheck              // compare the objects with the rules, and write only after a change by others
	fullCheck               // also check the replicas, and write only after a change by others
	remove                  // remove all rules
	installStep             // take the next step for external-dns
	installPlan             // plan the next step for external-dns
)

// job is the work in one cluster, and its result. Several DNSForwardings can contribute forwarding rules to a cluster. "Name" in
// the comments below means the name of a DNSForwarding.
type job struct {
	cluster fleet.Cluster
	digest  string // of the whole job
	changed bool   // the job differs from the last one that was started
	kind    kind
	// facts make the job unnecessary until fullCheckAt, as long as they hold.
	facts       *quickcheck.Facts
	fullCheckAt time.Time

	// A job for forwarding rules has these fields.
	wish        rollout.Wish           // the desired rules of all contributors together
	wishDigest  string                 // of wish
	revisions   map[string]string      // the revision of each DNSForwarding that contributes to wish
	attempted   string                 // the name whose revision has not been written here yet, if any
	justStarted bool                   // the rollout of a contributor has just started here
	stable      bool                   // the rules of all contributors are configured
	withdrawn   []string               // names whose rules are to be removed
	domain      string                 // annotation of the cluster when the zones resolve
	toPlan      map[string]plannedWish // by name: rules whose changes are only shown, not made

	// A job for external-dns has these fields.
	installFor    string // the DNSForwarding that specifies install
	install       install.Wish
	installDigest string

	// The result, which do sets.
	err           error
	report        *rollout.Report   // nil after an error, or if nothing has changed
	newRuleFacts  *quickcheck.Facts // of a check that has written nothing
	plans         map[string]rollout.Plan
	installReport install.Report
	installPlan   string
}

// plannedWish contains rules that are only planned, with their digest and revision.
type plannedWish struct {
	wish             rollout.Wish
	digest, revision string
}

func (j *job) concerns(name string) bool {
	_, isPlanned := j.toPlan[name]
	return isPlanned || j.revisions[name] != "" || slices.Contains(j.withdrawn, name)
}

// jobTimeout is the upper limit for one job. The engine's own timeouts are much shorter.
const jobTimeout = 15 * time.Minute

// Work runs the jobs until ctx ends, and waits for the last ones. The manager calls it.
func (c *Controller) Work(ctx context.Context) error {
	clusters, err := controller.NewTypedUnmanaged("cluster", controller.TypedOptions[request]{
		Reconciler: reconcile.TypedFunc[request](c.work), MaxConcurrentReconciles: c.opts.Parallel, ReconciliationTimeout: jobTimeout,
		NewQueue: func(string, workqueue.TypedRateLimiter[request]) workqueue.TypedRateLimitingInterface[request] {
			return c.queue
		},
		Logger: logr.FromSlogHandler(c.opts.Log.Handler()), SkipNameValidation: new(true), // tests have several in one process
	})
	if err != nil {
		return err
	}
	c.triggerReconcile()
	return clusters.Start(ctx)
}

// work runs the job of one cluster, records the result, and returns the time until the next one.
func (c *Controller) work(ctx context.Context, r request) (reconcile.Result, error) {
	start := time.Now()
	j, again := c.takeDueJob(r, start)
	if j == nil {
		return reconcile.Result{RequeueAfter: again}, nil
	}
	if j.facts.Hold(ctx, j.cluster.Config) {
		c.opts.Metrics.countJob(&job{kind: quickCheck}, time.Since(start), time.Now())
		return reconcile.Result{RequeueAfter: c.untilNextCheck(j.fullCheckAt, time.Now()), Priority: new(followUpPriority)}, nil
	}
	j.do(ctx, c.opts.Engine, c.opts.Fleet, c.opts.Installer)
	if j.err == nil {
		j.err = j.leaveAfterStep(ctx, c.opts.Central)
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return reconcile.Result{}, nil // this process is stopping, so the result is meaningless
	}

	c.opts.Metrics.countJob(j, time.Since(start), time.Now())
	c.log(j, time.Since(start))
	again = c.recordResult(r, j, time.Now())
	return reconcile.Result{RequeueAfter: max(c.opts.Settle, again), Priority: new(j.nextPriority())}, nil
}

// Priorities in the queue, which matter when all workers are busy.
const (
	repeatPriority = iota - 1 // attempts after a failure, and the first checks of working clusters after a restart
	changePriority
	// followUpPriority lets a started installation finish before the next one starts, and a repair overtake a long rollout.
	followUpPriority
)

// nextPriority returns the priority of the job that follows from this one's result.
func (j *job) nextPriority() int {
	if j.err != nil || j.installReport.State == install.Failed {
		return repeatPriority
	}
	return followUpPriority
}

// takeDueJob returns the part of a cluster's job that is due now. If there is none, it returns the time until the next check,
// or 0 to wait for another job. The stored job no longer counts as changed afterwards.
func (c *Controller) takeDueJob(r request, now time.Time) (*job, time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.clusters[r.cluster]
	if c.jobs[r] == nil || s == nil {
		return nil, 0
	}
	j := *c.jobs[r]
	c.jobs[r].changed = false
	if r.externalDNS {
		if !j.changed && now.Before(s.nextInstallStep) {
			j.facts, j.fullCheckAt = s.installFacts, s.nextInstallStep
		}
		return &j, 0
	}

	fullCheckIsDue := !now.Before(s.nextCheck)
	upToDate := len(j.revisions) > 0 && j.wishDigest == s.rulesDigest
	switch {
	case j.changed || fullCheckIsDue:
		j.kind = j.neededKind(fullCheckIsDue, upToDate)
	case j.stable && upToDate:
		j.kind, j.facts, j.fullCheckAt = quickCheck, s.ruleFacts, s.nextCheck
	}
	j.toPlan = j.neededPlans(s, fullCheckIsDue)
	if j.kind == noChange && len(j.toPlan) == 0 {
		return nil, c.untilNextCheck(s.nextCheck, now)
	}
	return &j, 0
}

// neededPlans returns the rules to plan now: all at a full check, and after a change of the job those that have no plan yet.
func (j *job) neededPlans(s *clusterState, fullCheckIsDue bool) map[string]plannedWish {
	switch {
	case fullCheckIsDue:
		return maps.Clone(j.toPlan)
	case j.changed:
		unplanned := maps.Clone(j.toPlan)
		maps.DeleteFunc(unplanned, func(name string, rules plannedWish) bool { return s.planDigests[name] == rules.digest })
		return unplanned
	}
	return nil
}

// neededKind returns the kind of a job for forwarding rules that has changed or is due. upToDate reports whether the last successful job
// had the same rules.
func (j *job) neededKind(fullCheckIsDue, upToDate bool) kind {
	hasRules := len(j.revisions) > 0
	withdraws := len(j.withdrawn) > 0
	startsNewRules := j.justStarted && !upToDate
	needsCheck := fullCheckIsDue || j.justStarted || !upToDate
	switch {
	case withdraws && !hasRules:
		return remove
	case withdraws || startsNewRules:
		return apply
	case hasRules && needsCheck:
		return fullCheck
	}
	return noChange
}

// untilNextCheck returns the time until the next quick or full check of a cluster.
func (c *Controller) untilNextCheck(fullCheckAt, now time.Time) time.Duration {
	quickCheckInterval, shortestWait := c.opts.Drift, c.opts.Settle
	untilFullCheck := fullCheckAt.Sub(now)
	untilAnyCheck := min(quickCheckInterval, untilFullCheck)
	return max(shortestWait, untilAnyCheck)
}

func (c *Controller) log(j *job, took time.Duration) {
	args := []any{"cluster", j.cluster.ID, "took", took.Round(time.Millisecond)}
	switch {
	case j.err != nil:
		c.opts.Log.Warn("cannot configure the cluster", append(args, "error", j.err)...)
	case j.kind == installStep:
		c.opts.Log.Info(
			"external-dns in cluster",
			append(args, "state", j.installReport.State, "did", j.installReport.Did, "message", j.installReport.Message)...,
		)
	case j.report != nil:
		c.opts.Log.Info("worked on cluster", append(args, "state", stateOf(*j.report), "changed", j.report.Changed)...)
	default:
		c.opts.Log.Debug("checked cluster", args...)
	}
}

// do runs a job.
func (j *job) do(ctx context.Context, e Engine, f Fleet, installer Installer) {
	defer func() {
		if p := recover(); p != nil {
			j.err = fmt.Errorf("panic: %v", p)
		}
	}()

	cluster := install.Cluster{Name: j.cluster.ID, Config: j.cluster.Config}
	switch j.kind {
	case installStep:
		j.installReport, j.err = installer.Step(ctx, cluster, j.install)
		return
	case installPlan:
		j.installPlan, j.err = installer.Plan(ctx, cluster, j.install)
		return
	}

	j.plans = map[string]rollout.Plan{}
	j.report, j.err = j.change(ctx, e, f)
	for name, rules := range j.toPlan {
		if j.err != nil {
			return
		}
		j.plans[name], j.err = e.Plan(ctx, j.target(), rules.wish)
	}
}

func (j *job) target() rollout.Cluster {
	return rollout.Cluster{Name: j.cluster.ID, Config: j.cluster.Config}
}

// change runs the job without its plans. The cluster's annotation with the base domain is added last and removed first, so that it is
// only present while the zones resolve.
func (j *job) change(ctx context.Context, e Engine, f Fleet) (*rollout.Report, error) {
	if j.kind == noChange {
		return nil, nil
	}
	domain := j.domain
	if j.kind == remove {
		domain = ""
	}
	cluster := j.cluster
	hasObsoleteAnnotation := cluster.BaseDomain != "" && cluster.BaseDomain != domain
	if hasObsoleteAnnotation {
		if err := f.Annotate(ctx, cluster, ""); err != nil {
			return nil, err
		}
		cluster.BaseDomain = ""
	}

	report, err := j.callEngine(ctx, e)
	if report == nil || err != nil {
		return nil, err
	}

	needsAnnotation := domain != "" && cluster.BaseDomain != domain
	if needsAnnotation && report.Is(rollout.Resolving) && !report.Is(rollout.Degraded) {
		err = f.Annotate(ctx, cluster, domain)
	}
	return report, err
}

// callEngine removes, checks or writes the rules. A check writes them if they need it, but never repeats a change that was rolled
// back. A quick check that writes nothing returns no report.
func (j *job) callEngine(ctx context.Context, e Engine) (*rollout.Report, error) {
	applyRules := func() (*rollout.Report, error) {
		report, err := e.Apply(ctx, j.target(), j.wish)
		return &report, err
	}
	switch j.kind {
	case remove:
		report, err := e.Remove(ctx, j.target())
		return &report, err
	case quickCheck:
		plan, err := e.Plan(ctx, j.target(), j.wish)
		if err == nil && plan.Drifted && plan.RolledBack == "" {
			return applyRules()
		}
		j.newRuleFacts = plan.Facts
		return nil, err
	case fullCheck:
		report, err := e.Check(ctx, j.target(), j.wish)
		needsApply := report.Drifted || report.NeedsTrialPods()
		if err == nil && needsApply && report.RolledBack == "" {
			return applyRules()
		}
		j.newRuleFacts = report.Facts
		return &report, err
	default:
		return applyRules()
	}
}
