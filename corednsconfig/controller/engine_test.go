package controller_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/sleep"
)

// callTime is chosen so that calls never end at the same instant as a reconciliation, which would see only some of their results.
const callTime = 1100 * time.Millisecond

// beginCall records a call to a cluster, and simulates its duration and failures. The returned function ends the call.
func (w *fixture) beginCall(ctx context.Context, operation string, c rollout.Cluster) (*spoke, func(), error) {
	w.mu.Lock()
	s := w.clusters[c.Name]
	if s == nil {
		w.mu.Unlock()
		return nil, nil, errors.New("no such host")
	}
	if s.busy {
		w.t.Errorf("concurrent calls for %s", c.Name)
	}
	if c.Config == nil || c.Config.Host != "https://"+c.Name {
		w.t.Errorf("%s is reached by %v", c.Name, c.Config)
	}
	s.busy = true
	s.calls = append(s.calls, call{operation, time.Now()})
	if operation == "apply" || operation == "remove" {
		w.log = append(w.log, operation+" "+c.Name)
	}
	behavior := s.behavior
	duration := s.durationOf(operation)
	w.mu.Unlock()
	endCall := func() {
		w.mu.Lock()
		s.busy = false
		w.mu.Unlock()
	}

	if slices.Contains([]string{"hang", "error", "forbidden", "panic"}, behavior) {
		defer endCall()
		return nil, nil, simulateFailure(ctx, behavior)
	}
	_ = sleep.For(ctx, duration)
	if err := ctx.Err(); err != nil {
		endCall()
		return nil, nil, err
	}
	return s, endCall, nil
}

func (s *spoke) durationOf(operation string) time.Duration {
	switch operation {
	case "apply":
		return s.applyTime
	case "plan":
		return s.planTime
	}
	return callTime
}

func simulateFailure(ctx context.Context, behavior string) error {
	switch behavior {
	case "hang":
		_ = sleep.For(ctx, 10*time.Second)
		return context.DeadlineExceeded
	case "error":
		return errors.New("connection refused")
	case "forbidden":
		return apierrors.NewForbidden(schema.GroupResource{Resource: "configmaps"}, "coredns", errors.New("no Role allows it"))
	default:
		panic("a fault of ours")
	}
}

// rulesOf returns "zone>upstream" for each zone.
func rulesOf(w rollout.Wish) []string {
	var out []string
	for _, f := range w.Forwards {
		for _, zone := range f.Zones {
			out = append(out, zone+">"+f.Upstreams[0].Addr().String())
		}
	}
	return out
}

func zoneOfRule(rule string) string {
	name, _, _ := strings.Cut(rule, ">")
	return name
}

// merged returns the rules that a cluster has after Apply.
func merged(existing []string, wish rollout.Wish) []string {
	rules := rulesOf(wish)
	keepsOtherZones := wish.Beside
	for _, old := range existing {
		hasSameZone := func(rule string) bool { return zoneOfRule(rule) == zoneOfRule(old) }
		if keepsOtherZones && !slices.ContainsFunc(rules, hasSameZone) {
			rules = append(rules, old)
		}
	}
	return rules
}

func (w *fixture) resolves(wish rollout.Wish) bool {
	isUnserved := func(rule string) bool { return !slices.Contains(w.served, rule) }
	return w.served == nil || !slices.ContainsFunc(rulesOf(wish), isUnserved)
}

// unserved returns the zones that make a report unresolved.
func (w *fixture) unserved(r rollout.Report, wish rollout.Wish) (zones []string) {
	for _, rule := range rulesOf(wish) {
		if w.served != nil && !slices.Contains(w.served, rule) && r.Condition(rollout.Resolving).Status == metav1.ConditionFalse {
			zones = append(zones, zoneOfRule(rule)+".")
		}
	}
	return zones
}

// gateRefuses reports whether a trial pod finds a new rule whose upstream does not answer.
func (w *fixture) gateRefuses(existing []string, wish rollout.Wish) bool {
	isNewAndUnserved := func(rule string) bool { return !slices.Contains(existing, rule) && !slices.Contains(w.served, rule) }
	return w.hasGate && slices.ContainsFunc(rulesOf(wish), isNewAndUnserved)
}

func (w *fixture) forwarded(c rollout.Cluster) (names []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.clusters[c.Name]; s != nil {
		for _, rule := range s.rules {
			names = append(names, zoneOfRule(rule))
		}
	}
	return names
}

// conditionValues has the conditions that are True or False, separated by spaces. All others are Unknown.
type conditionValues struct{ isTrue, isFalse string }

func whenUnsupported() conditionValues {
	return conditionValues{isTrue: "Detected", isFalse: "Supported"}
}

func whenRefused() conditionValues {
	return conditionValues{isTrue: "Detected Supported", isFalse: "Validated"}
}

func whenNotWritten() conditionValues {
	return conditionValues{isTrue: "Detected Supported Validated", isFalse: "Applied Conflict Degraded"}
}

func whenInConflict() conditionValues {
	return conditionValues{isTrue: "Detected Supported Validated Conflict", isFalse: "Applied Degraded"}
}

func whenUnresolved() conditionValues {
	return conditionValues{isTrue: "Detected Supported Validated Applied Loaded", isFalse: "Resolving Conflict Degraded"}
}

func whenReady() conditionValues {
	return conditionValues{isTrue: "Detected Supported Validated Applied Loaded Resolving", isFalse: "Conflict Degraded"}
}

func whenRemoved() conditionValues {
	return conditionValues{isTrue: "Detected Supported Loaded", isFalse: "Applied Resolving Conflict Degraded"}
}

func (v conditionValues) statusOf(condition string) metav1.ConditionStatus {
	switch {
	case strings.Contains(v.isTrue, condition):
		return metav1.ConditionTrue
	case strings.Contains(v.isFalse, condition):
		return metav1.ConditionFalse
	}
	return metav1.ConditionUnknown
}

// report returns a Report in which all conditions have the same message.
func report(values conditionValues, message string) rollout.Report {
	r := rollout.Report{Dialect: "corefile", Replicas: 2, LoadedReplicas: 2, RTT: 1500 * time.Microsecond}
	for _, c := range []string{"Detected", "Supported", "Validated", "Applied", "Loaded", "Resolving", "Conflict", "Degraded"} {
		status := values.statusOf(c)
		r.Conditions = append(r.Conditions, metav1.Condition{Type: c, Status: status, Reason: "Test", Message: message})
	}
	return r
}

// snapshot returns the current behavior and rules of a cluster.
func (w *fixture) snapshot(s *spoke) (behavior string, existing []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return s.behavior, slices.Clone(s.rules)
}

// Plan implements controller.Engine.
func (w *fixture) Plan(ctx context.Context, c rollout.Cluster, wish rollout.Wish) (rollout.Plan, error) {
	s, endCall, err := w.beginCall(ctx, "plan", c)
	if err != nil {
		return rollout.Plan{}, err
	}
	defer endCall()
	behavior, existing := w.snapshot(s)
	switch behavior {
	case "unsupported":
		return rollout.Plan{Report: report(whenUnsupported(), "no cluster DNS")}, nil
	case "refuse":
		return rollout.Plan{Report: report(whenRefused(), "Corefile:3: syntax")}, nil
	}
	p := rollout.Plan{Report: report(whenNotWritten(), "")}
	p.Forwarded = w.forwarded(c)
	if !slices.Equal(existing, merged(existing, wish)) {
		p.Drifted = true
		p.Diff = "-" + strings.Join(existing, " ") + "\n+" + strings.Join(rulesOf(wish), " ") + "\n"
	}
	return p, nil
}

// Check implements controller.Engine.
func (w *fixture) Check(ctx context.Context, c rollout.Cluster, wish rollout.Wish) (rollout.Report, error) {
	r, err := w.checkRules(ctx, c, wish)
	r.FailingZones = w.unserved(r, wish)
	r.Forwarded = w.forwarded(c)
	return r, err
}

func (w *fixture) checkRules(ctx context.Context, c rollout.Cluster, wish rollout.Wish) (rollout.Report, error) {
	s, endCall, err := w.beginCall(ctx, "check", c)
	if err != nil {
		return rollout.Report{}, err
	}
	defer endCall()
	behavior, existing := w.snapshot(s)
	if !slices.Equal(existing, merged(existing, wish)) {
		r := report(whenNotWritten(), "not written")
		r.Drifted = true
		if behavior == "rollback" {
			r.RolledBack = "names stopped resolving"
		}
		return r, nil
	}
	if behavior == "unresolved" || !w.resolves(wish) {
		return report(whenUnresolved(), "upstreams do not answer"), nil
	}
	if s.clientsFailed.Load() {
		return clientsFailing(), nil
	}
	return warned(report(whenReady(), ""), behavior), nil
}

func clientsFailing() rollout.Report {
	r := report(whenUnresolved(), "clients get no responses")
	meta.FindStatusCondition(r.Conditions, rollout.Resolving).Reason = rollout.ClientsFailing
	return r
}

func warned(r rollout.Report, behavior string) rollout.Report {
	if behavior == "warn" {
		r.Warnings = []string{"Corefile:9: autopath"}
	}
	return r
}

// Apply implements controller.Engine.
func (w *fixture) Apply(ctx context.Context, c rollout.Cluster, wish rollout.Wish) (rollout.Report, error) {
	r, err := w.applyRules(ctx, c, wish)
	r.FailingZones = w.unserved(r, wish)
	r.Forwarded = w.forwarded(c)
	return r, err
}

func (w *fixture) applyRules(ctx context.Context, c rollout.Cluster, wish rollout.Wish) (rollout.Report, error) {
	s, endCall, err := w.beginCall(ctx, "apply", c)
	if err != nil {
		return rollout.Report{}, err
	}
	defer endCall()
	behavior, existing := w.snapshot(s)
	if w.gateRefuses(existing, wish) {
		refusal := report(whenRefused(), "the upstreams do not answer the forwarded zones")
		meta.FindStatusCondition(refusal.Conditions, rollout.Validated).Reason = "LoadGate"
		return refusal, nil
	}
	switch behavior {
	case "unsupported":
		return report(whenUnsupported(), "no cluster DNS"), nil
	case "refuse":
		return report(whenRefused(), "Corefile:3: syntax"), nil
	case "late refuse":
		return report(whenRefused(), "the trial pod exits"), nil
	case "rollback":
		r := report(whenNotWritten(), "")
		r.RolledBack, r.Changed = "names stopped resolving", true
		return r, nil
	case "conflict":
		return report(whenInConflict(), "eks"), nil
	}
	w.mu.Lock()
	changed := !slices.Equal(s.rules, merged(s.rules, wish))
	s.rules = merged(s.rules, wish)
	w.mu.Unlock()
	if behavior == "unresolved" || !w.resolves(wish) {
		return report(whenUnresolved(), "upstreams do not answer"), nil
	}
	s.clientsFailed.Store(behavior == "clients fail")
	if s.clientsFailed.Load() {
		return clientsFailing(), nil
	}
	r := report(whenReady(), "")
	r.Changed = changed
	return warned(r, behavior), nil
}

// Remove implements controller.Engine.
func (w *fixture) Remove(ctx context.Context, c rollout.Cluster) (rollout.Report, error) {
	s, endCall, err := w.beginCall(ctx, "remove", c)
	if err != nil {
		return rollout.Report{}, err
	}
	defer endCall()
	w.mu.Lock()
	s.rules = nil
	w.mu.Unlock()
	gone := report(whenRemoved(), "")
	for i := range gone.Conditions {
		if gone.Conditions[i].Type == rollout.Applied {
			gone.Conditions[i].Reason = rollout.Removed
		}
	}
	return gone, nil
}
