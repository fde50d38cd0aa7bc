package rollout

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/internal/sleep"
)

// gate is one way to run the load test, which shows whether CoreDNS loads a changed configuration, the candidate. The test has two
// trials, each in a separate CoreDNS: one with the current configuration, and one with the candidate.
type gate struct {
	name        string
	parallel    int  // how many trials can run at the same time
	sameProgram bool // the trial runs the program that the cluster runs, with the same files
	// run tests one configuration. An error means that the test cannot run here.
	run func(context.Context, trial) (trialResult, error)
}

func (g gate) try(ctx context.Context, current, candidate trial) (before, after trialResult, err error) {
	var both errgroup.Group
	both.SetLimit(g.parallel)
	both.Go(func() (err error) {
		before, err = g.run(ctx, current)
		return err
	})
	both.Go(func() (err error) {
		after, err = g.run(ctx, candidate)
		return err
	})
	err = both.Wait()
	return before, after, err
}

// trial is a configuration to test, with the queries for it.
type trial struct {
	dialect.Candidate
	Edits     []dialect.Edit // how the configuration differs from the cluster's
	Domain    string         // of the cluster's own names
	Forwarded []question
}

type trialResult struct {
	Loaded bool
	Output string // the log of a CoreDNS that did not load it
	// Results of the queries for a cluster name, a missing name, and the forwarded zones.
	Cluster, Negative, Forwarded probe
	Answers                      answers // for the forwarded zones
}

type verdict string

const (
	passed       verdict = "Passed"
	failed       verdict = "Failed"
	inconclusive verdict = "Inconclusive" // it could not be tested, or the current configuration has the same problem
)

// hasLineNumber reports whether CoreDNS's log contains the line of an error in the configuration.
func hasLineNumber(output string) bool { return regexp.MustCompile(`:[0-9]+ - `).MatchString(output) }

// compareTrials compares the results of the current configuration (before) and of the candidate (after), so that existing problems do not
// lead to a rejection. If the rules have worked in this cluster, unresponsive upstreams are an outage and not a mistake.
// sameProgram means that the trials have run the cluster's own CoreDNS.
func compareTrials(before, after trialResult, rulesHaveWorked, sameProgram bool) (verdict, string) {
	neitherLoads := !after.Loaded && !before.Loaded
	// Only the cluster's own CoreDNS can show that its configuration is invalid: another build might only lack a plugin.
	currentIsInvalid := neitherLoads && sameProgram && hasLineNumber(before.Output)
	switch {
	case currentIsInvalid:
		return failed, "CoreDNS does not load the cluster's current configuration, and would load no change to it: " + before.Output
	case neitherLoads:
		return inconclusive, "neither the new nor the current configuration loads in the trial CoreDNS: " + cmp.Or(before.Output, after.Output)
	case !after.Loaded:
		return failed, "CoreDNS does not load it: " + after.Output
	case !after.Cluster.OK && !before.Cluster.OK:
		return inconclusive, "the cluster's own names resolve neither with the new nor with the current configuration: " + after.Cluster.Why
	case !after.Cluster.OK:
		return failed, "CoreDNS loads it and no longer answers the cluster's own names: " + after.Cluster.Why
	case !after.Negative.OK && before.Negative.OK:
		return failed, "a name that does not exist is no longer reported as missing: " + after.Negative.Why
	case !after.Forwarded.OK && !rulesHaveWorked:
		return failed, "the upstreams do not answer the forwarded zones: " + after.Forwarded.Why
	case !after.Forwarded.OK:
		return passed, "CoreDNS loads it; the upstreams do not answer at the moment: " + after.Forwarded.Why
	}
	return passed, "CoreDNS loads it, and answers the cluster's own names and the forwarded zones"
}

// runLoadTest tries the change in a separate CoreDNS. tested reports whether a CoreDNS has loaded the change.
func (r *rollout) runLoadTest(ctx context.Context) (tested bool, err error) {
	if r.wish.Gate == GateOff {
		return false, nil
	}
	why := "there is nothing to test, because another program creates this configuration"
	hasCandidate := r.change.Cluster != nil
	if hasCandidate && r.dns.Cluster.Corefile != nil {
		tested, why, err = r.tryGates(ctx)
		if tested || err != nil {
			return tested, err
		}
	}

	needsRestart := hasCandidate && !r.dns.Cluster.Reload.Watched
	if r.wish.Gate == GateRequire || needsRestart {
		// Pods that do not load changes automatically would read an untested configuration at their next restart.
		r.report.setFalse(Validated, "Untested", "%s", why)
		r.report.setFalse(Applied, "Refused", "it could not be tested before the change")
		r.notify(EventRefused, "it could not be tested before the change: %s", why)
		return false, errReported
	}
	warnings := r.change.Doubts
	r.report.setValidated(warnings, "; it was not tested: "+why)
	return false, nil
}

// gates returns the ways to run the load test, in the order in which they are tried.
func (r *rollout) gates() []gate {
	sameProgram := len(r.dns.Cluster.Template.InitContainers) == 0 // init containers could write files, and the trial pod has none
	gates := []gate{{name: "a pod in the cluster", parallel: 2, sameProgram: sameProgram, run: r.tryInPod}}
	if len(r.opts.Command) > 0 {
		gates = append(gates, gate{name: "a CoreDNS on this machine", parallel: 1, run: r.tryLocally})
	}
	return gates
}

// tryGates tests the candidate until a gate accepts or rejects it. A rejection is errReported.
func (r *rollout) tryGates(ctx context.Context) (tested bool, whyInconclusive string, err error) {
	clusterDNS := r.dns.Cluster
	current := trial{
		Domain:    domainOf(r.dns),
		Candidate: dialect.Candidate{Corefile: clusterDNS.Corefile, Process: clusterDNS.Process, Site: clusterDNS.Site},
	}
	queries, rulesHaveWorked := r.gateQuestions()
	candidate := trial{Domain: domainOf(r.dns), Candidate: *r.change.Cluster, Edits: r.change.Edits, Forwarded: queries}

	r.deleteLeftovers(ctx)
	var reasons []string
	for _, g := range r.gates() {
		verdict, text := r.runGate(ctx, g, current, candidate, rulesHaveWorked)
		if err := ctx.Err(); err != nil {
			return false, "", err
		}
		r.cluster.log.Info("load gate", "gate", g.name, "verdict", string(verdict), "because", text)

		switch verdict {
		case passed:
			r.report.setTrue(Validated, "LoadGate", "%s: %s", g.name, text)
			return true, "", nil
		case failed:
			r.report.setFalse(Validated, "LoadGate", "%s: %s", g.name, text)
			r.report.setFalse(Applied, "Refused", "the trial pod did not accept the configuration")
			r.notify(EventRefused, "%s: %s", g.name, text)
			return false, "", errReported
		case inconclusive:
			reasons = append(reasons, g.name+": "+text)
		}
	}
	return false, strings.Join(reasons, "; "), nil
}

// runGate runs both trials, and returns the verdict with its reason.
func (r *rollout) runGate(ctx context.Context, g gate, current, candidate trial, rulesHaveWorked bool) (verdict, string) {
	limited, cancel := context.WithTimeout(ctx, r.opts.Trial)
	before, after, cannotRun := g.try(limited, current, candidate)
	cancel()
	if cannotRun != nil {
		return inconclusive, cannotRun.Error()
	}

	// CoreDNS reports line numbers of the candidate, but users only have the current Corefile.
	after.Output = corefile.PlacesOf(current.Corefile, candidate.Corefile).Text(after.Output)
	return compareTrials(before, after, rulesHaveWorked, g.sameProgram)
}

// examineTrial queries a trial CoreDNS until it responds correctly, or a timeout ends. ended reports whether the process
// has ended, and its last output.
func examineTrial(ctx context.Context, t trial, dial dialer, ended func(context.Context) (string, bool)) trialResult {
	const queryInterval = 250 * time.Millisecond
	const startTimeout = 12 * time.Second // the kubernetes plugin waits up to 5 s for its first list
	result := trialResult{Loaded: true}
	hasResponded := false
	start := time.Now()
	for {
		var err error
		result.Cluster, err = query(ctx, dial, kubernetesService(t.Domain))
		hasResponded = hasResponded || err == nil
		if result.Cluster.OK {
			break
		}
		if output, hasEnded := ended(ctx); hasEnded {
			return trialResult{Output: output}
		}
		if time.Since(start) > startTimeout || sleep.For(ctx, queryInterval) != nil {
			break
		}
	}
	if !hasResponded {
		return result // it runs, but does not respond at the port of cluster DNS
	}

	result.Negative, _ = query(ctx, dial, noSuchService(t.Domain)) // the result includes the error
	result.Forwarded, result.Answers = queryAll(ctx, dial, t.Forwarded)
	return result
}

// queryAll returns the result of the first query that fails, and the answers of the others.
func queryAll(ctx context.Context, dial dialer, all []question) (probe, answers) {
	results := make([]probe, len(all))
	var queries errgroup.Group
	queries.SetLimit(maxParallelQuestions)
	for i, q := range all {
		queries.Go(func() error {
			results[i], _ = query(ctx, dial, q) // the result includes the error
			if !results[i].OK {
				return errors.New(results[i].Why)
			}
			return nil
		})
	}
	err := queries.Wait()

	byName := answers{}
	for i, q := range all {
		byName[q.Name] = results[i].Answer
	}
	if err != nil {
		return probe{Why: err.Error()}, byName
	}
	return probe{OK: true}, byName
}
