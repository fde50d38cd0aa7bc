package rollout

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	// roundEvery is the interval between two rounds. It must be much shorter than the window in which failures are
	// counted.
	roundEvery = 2 * time.Second
	// healthyRounds is the number of rounds without failure that are required after all replicas have loaded the change.
	healthyRounds = 3
)

// verification tracks whether all DNS replicas load the candidate (the configuration that was just written) and stay healthy. A round
// polls each replica once. The type is pure: for each round, step returns the next state and the outcome.
type verification struct {
	Health        health
	Replicas      map[string]progress
	Counts        map[replicaState]int // of the replicas, by state
	HealthyRounds int
	// Rejections are the numbers of rejected reloads before the write, by process.
	Rejections map[string]float64
	Written    time.Time
	// LoadedAt is when all replicas had loaded the candidate for the first time; zero: not yet.
	LoadedAt time.Time
}

type outcome string

const (
	keepWaiting  outcome = "GoOn"
	finished     outcome = "Finished"
	mustRollBack outcome = "TakeBack"
	stopWaiting  outcome = "GiveUp" // stop the verification, but keep the change
)

// limits are the timeout of a verification, and facts about the candidate.
type limits struct {
	Converge time.Duration
	Tested   bool     // a CoreDNS loaded the candidate before it was written
	Watched  bool     // the replicas load changes automatically
	Pending  []string // zones that another program has not rendered yet
}

// step returns the state after a round, the outcome, and the reason if the verification ends without success.
func (v verification) step(seen round, l limits) (verification, outcome, string) {
	next, summary := v.withRound(seen)
	if name, why, broken := next.Health.broken(); broken {
		return next, mustRollBack, fmt.Sprintf("%s fails to answer the cluster's own names: %s", name, why)
	}
	if summary.rejectedBy != "" {
		return next, mustRollBack, fmt.Sprintf("pod %s does not load it", summary.rejectedBy)
	}

	allLoaded := len(seen.Replicas) > 0 && next.Counts[waiting] == 0 && next.Counts[unseen] == 0
	if !allLoaded || len(l.Pending) > 0 {
		result, why := next.outcomeWhileLoading(seen.At, summary, l)
		return next, result, why
	}

	if next.LoadedAt.IsZero() {
		next.LoadedAt = seen.At
	}
	if len(next.Health.failed) == 0 {
		next.HealthyRounds = v.HealthyRounds + 1 // after any other round, the count is zero again
	}
	if next.HealthyRounds >= healthyRounds {
		return next, finished, ""
	}
	return next, keepWaiting, ""
}

// outcomeWhileLoading decides whether to wait longer for a candidate that has not reached all replicas.
func (v verification) outcomeWhileLoading(now time.Time, summary roundSummary, l limits) (result outcome, why string) {
	elapsed := now.Sub(v.Written)
	noneLoaded := v.Counts[waiting] > 0 && v.Counts[loaded] == 0
	switch {
	case !l.Watched && elapsed >= failureWindow:
		return stopWaiting, "the pods do not load changes automatically: restart them to apply it"
	case elapsed < l.Converge:
		return keepWaiting, ""
	case summary.confirming:
		// An interrupted rollout may be continued after the timeout. Its replicas still need a second round to confirm the candidate.
		return keepWaiting, ""
	case len(l.Pending) > 0:
		return stopWaiting, "it is not rendered for the pods yet: " + strings.Join(l.Pending, ", ")
	case noneLoaded && !l.Tested:
		return mustRollBack, fmt.Sprintf("no replica loaded it within %s, and it was not tested before", l.Converge)
	}
	slices.Sort(summary.missing)
	return stopWaiting, fmt.Sprintf("not seen on %s within %s", strings.Join(summary.missing, ", "), l.Converge)
}

// roundSummary describes the replicas that have not loaded the candidate.
type roundSummary struct {
	missing    []string // the names of these replicas
	rejectedBy string   // a replica that has rejected the candidate, if any
	confirming bool     // a replica shows the candidate, but has to do so once more
}

// withRound returns the state with the health and the progress of the replicas after a round. Its HealthyRounds is zero.
func (v verification) withRound(seen round) (verification, roundSummary) {
	next := v
	next.Health = v.Health.add(seen)
	next.Replicas = map[string]progress{}
	next.Counts = map[replicaState]int{}
	next.HealthyRounds = 0

	var summary roundSummary
	for _, r := range seen.Replicas {
		current := v.progressOf(r).add(r.sample, r.server.expect)
		next.Replicas[r.pod.Name] = current
		next.Counts[current.State]++

		if current.State == rejected {
			summary.rejectedBy = r.pod.Name
		}
		if current.State != loaded {
			summary.missing = append(summary.missing, r.pod.Name)
		}
		if current.State == waiting && current.hits > 0 { // hits counts the samples in a row that show the candidate
			summary.confirming = true
		}
	}
	return next, summary
}

// progressOf returns a replica's progress so far. In its first round, that is only its number of rejected reloads before the write.
func (v verification) progressOf(r replica) progress {
	if p, ok := v.Replicas[r.pod.Name]; ok {
		return p
	}
	count, ok := v.Rejections[r.process()]
	return progress{earlierRejections: count, knowsEarlierRejections: ok}
}

// undecided reports whether there are no failures, but some replicas do not show what they have loaded.
func (v verification) undecided() bool {
	return v.Counts[unseen] > 0 && v.Counts[waiting] == 0 && len(v.Health.failed) == 0
}

// Cluster DNS is broken if a replica fails to resolve the cluster's own names failureLimit times within failureWindow.
const (
	failureLimit  = 3
	failureWindow = 15 * time.Second
)

// health is the history of queries for the cluster's own names, by replica.
type health struct {
	good   map[string]bool // successful at least once, so that later failures are relevant
	failed map[string][]failure
}

type failure struct {
	At  time.Time
	Why string
}

// wholeDNS is the name for all replicas together.
const wholeDNS = "cluster DNS"

// assumedHealthy replaces a baseline that this call has not measured. Apply only writes while the cluster's own names resolve.
func assumedHealthy() health { return health{good: map[string]bool{wholeDNS: true}} }

// add adds a round. A replica that has never responded is ignored, because it may be starting, or have failed before the
// change. If no replica responds, this is a failure of the whole cluster DNS.
func (h health) add(seen round) health {
	next := health{good: map[string]bool{}, failed: map[string][]failure{}}
	maps.Copy(next.good, h.good)
	for name, failures := range h.failed {
		for _, f := range failures {
			if seen.At.Sub(f.At) < failureWindow {
				next.failed[name] = append(next.failed[name], f)
			}
		}
	}

	record := func(name string, p probe) {
		if p.OK {
			next.good[name] = true
		} else if p.hasFailed() && h.good[name] {
			next.failed[name] = append(next.failed[name], failure{seen.At, p.Why})
		}
	}
	anyReplica := probe{OK: seen.answered()}
	for _, r := range seen.Replicas {
		record(r.pod.Name, r.clusterNameProbe)
		anyReplica.Why = cmp.Or(r.clusterNameProbe.Why, anyReplica.Why)
	}
	record(wholeDNS, anyReplica)
	return next
}

func (h health) broken() (name, why string, broken bool) {
	for _, name := range slices.Sorted(maps.Keys(h.failed)) {
		if f := h.failed[name]; len(f) >= failureLimit {
			return name, f[len(f)-1].Why, true
		}
	}
	return "", "", false
}
