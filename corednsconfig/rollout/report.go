package rollout

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/internal/secret"
)

// notReached is the reason of a condition that has not been checked yet.
const notReached = "NotReached"

// doubtful is the reason of Validated while content beside our forwarding rules may prevent CoreDNS from starting.
const doubtful = "Doubtful"

func newReport() Report {
	var r Report
	for _, t := range []string{Detected, Supported, Validated, Applied, Loaded, Resolving, Conflict, Degraded} {
		r.Conditions = append(r.Conditions, metav1.Condition{
			Type: t, Status: metav1.ConditionUnknown, Reason: notReached, Message: "not checked yet",
		})
	}
	return r
}

// Condition returns the condition of a type, or an empty one for unknown types.
func (r Report) Condition(conditionType string) metav1.Condition {
	if c := meta.FindStatusCondition(r.Conditions, conditionType); c != nil {
		return *c
	}
	return metav1.Condition{}
}

// Is reports whether a condition is True.
func (r Report) Is(conditionType string) bool {
	return r.Condition(conditionType).Status == metav1.ConditionTrue
}

// About returns the report for somebody who only needs some of the zones. The upstreams of other zones do not concern them.
func (r Report) About(zones []string) Report {
	isFailing := func(zone string) bool { return slices.Contains(r.FailingZones, canonicalZone(zone)) }
	if len(r.FailingZones) > 0 && !slices.ContainsFunc(zones, isFailing) {
		r.Conditions = slices.Clone(r.Conditions)
		r.setTrue(Resolving, "Resolving", "the replicas answer the zones")
	}
	return r
}

func (r *Report) set(conditionType string, status metav1.ConditionStatus, reason, format string, args ...any) {
	if c := meta.FindStatusCondition(r.Conditions, conditionType); c != nil {
		c.Status = status
		c.Reason = reason
		c.Message = clip(fmt.Sprintf(format, args...))
	}
}

func (r *Report) setTrue(conditionType, reason, format string, args ...any) {
	r.set(conditionType, metav1.ConditionTrue, reason, format, args...)
}

// setLoadedTrue sets Loaded to True. That also ends any doubt whether CoreDNS accepts the content beside our forwarding rules.
func (r *Report) setLoadedTrue(reason, format string, args ...any) {
	r.setTrue(Loaded, reason, format, args...)
	if r.Condition(Validated).Reason == doubtful {
		r.setTrue(Validated, "Loaded", "the replicas have loaded it")
	}
}

func (r *Report) setFalse(conditionType, reason, format string, args ...any) {
	r.set(conditionType, metav1.ConditionFalse, reason, format, args...)
}

func (r *Report) setUnknown(conditionType, reason, format string, args ...any) {
	r.set(conditionType, metav1.ConditionUnknown, reason, format, args...)
}

// maxMessage is far below the API server's limit for conditions.
const maxMessage = 2000

func clip(s string) string {
	return secret.Clipped(strings.TrimSpace(s), maxMessage)
}

// setApplied sets Applied, Conflict and Validated according to the plan and the stored state.
func (r *Report) setApplied(change dialect.Change, s *state, w Wish) {
	r.Drifted = len(change.Edits) > 0
	r.Warnings = change.Warnings
	if s.Rejected.appliesTo(w) {
		r.RolledBack = s.Rejected.Why
	}
	if wasRevertedTooOften := s.GivenWay.appliesTo(w); wasRevertedTooOften {
		r.setTrue(Conflict, "GivenWay", "%s", s.GivenWay.Why)
	} else {
		r.setFalse(Conflict, "None", "no other program reverts the configuration")
	}

	switch {
	case !r.Drifted:
		r.setTrue(Applied, "Written", "the configuration is written")
	case !change.Writable():
		r.setFalse(Applied, "OwnerOnly", "only the owner can change it: %s", ownersOf(change))
	case r.RolledBack != "":
		r.setFalse(Applied, "RolledBack",
			"rolled back at %s: %s; corednsconfig tries again when the specification or the retry annotation changes",
			s.Rejected.At.UTC().Format(time.RFC3339), r.RolledBack)
	case r.Is(Conflict):
		r.setFalse(Applied, "GivenWay", "%s", s.GivenWay.Why)
	default:
		r.setFalse(Applied, "Differs", "%d changes are pending", len(change.Edits))
	}
	r.setValidatedFromPlan(change.Doubts, s, w.Gate)
}

// setValidatedFromPlan sets Validated after the static check, which may have doubts about other content of the configuration.
func (r *Report) setValidatedFromPlan(doubts []string, s *state, gate GateMode) {
	wasWrittenUntested := s.Phase != idle && !s.Tested
	switch {
	case gate == GateOff:
		r.setValidated(doubts,
			"; the load gate is off: it is not tested before the change, and the addresses that clients use are not checked afterwards")
	case r.Drifted && len(doubts) == 0:
		r.setUnknown(Validated, "Untried", "not tested yet: only the cluster's CoreDNS can show whether it loads this")
	case !r.Drifted && wasWrittenUntested:
		r.setValidated(doubts, "; it was not tested before the change")
	default:
		r.setValidated(doubts, "")
	}
}

// setValidated sets Validated for a change that no CoreDNS has loaded. whyUntested is added to the message.
func (r *Report) setValidated(doubts []string, whyUntested string) {
	if len(doubts) > 0 {
		r.setUnknown(
			Validated, doubtful,
			"the cluster's DNS may not accept the configuration, because of other content beside the forwarding rules%s\n%s",
			whyUntested, strings.Join(doubts, "\n"),
		)
		return
	}
	r.setTrue(Validated, "StaticGate", "no problems were found%s", whyUntested)
}

// setDegraded sets Degraded after a single round, in which each replica was queried for the cluster's own names.
func (r *Report) setDegraded(seen round) {
	var problems []string
	for _, replica := range seen.Replicas {
		if replica.clusterNameProbe.hasFailed() {
			problems = append(problems, fmt.Sprintf("pod %s: %s", replica.pod.Name, replica.clusterNameProbe.Why))
		}
	}
	slices.Sort(problems)
	anyReplicaResolves := seen.answered()
	switch {
	case len(problems) > 0 && !anyReplicaResolves:
		r.setTrue(Degraded, "ClusterDNSBroken", "the cluster's own names do not resolve: %s", strings.Join(problems, "; "))
	case len(problems) > 0:
		r.setTrue(Degraded, "ReplicaBroken", "the cluster's own names do not resolve everywhere: %s", strings.Join(problems, "; "))
	case !anyReplicaResolves:
		r.setUnknown(Degraded, unobservable, "no replica could be queried for the cluster's own names")
	default:
		r.setFalse(Degraded, "None", "the cluster's own names resolve")
	}
}

// setLoaded sets Loaded after a single round.
func (r *Report) setLoaded(seen round) {
	counts := map[replicaState]int{}
	var notLoaded []string
	rejectingPod := ""
	for _, replica := range seen.Replicas {
		name := replica.pod.Name
		expect := replica.server.expect
		const hasRejectedReload = false // a single round cannot show that the count of rejected reloads has grown
		got := stateInSample(replica.sample, expect, hasRejectedReload)
		counts[got]++
		if got != loaded {
			notLoaded = append(notLoaded, name)
		}
		// CoreDNS reports the hash of the last file that it has read, even if it rejected the file.
		hasReadWithoutLoading := got == waiting && expect.Hash != "" && replica.Metrics.Hash == expect.Hash
		if hasReadWithoutLoading {
			rejectingPod = name
		}
	}
	slices.Sort(notLoaded)

	r.LoadedReplicas = counts[loaded]
	switch {
	case len(seen.Replicas) > 0 && len(notLoaded) == 0:
		r.setLoadedTrue("Loaded", "%d of %d replicas have loaded it", counts[loaded], len(seen.Replicas))
	case rejectingPod != "":
		r.setFalse(Loaded, "Rejected", "pod %s has read it, but not loaded it", rejectingPod)
	case counts[waiting] > 0:
		r.setFalse(
			Loaded, "Waiting", "%d of %d replicas have loaded it; not: %s", counts[loaded], len(seen.Replicas),
			strings.Join(notLoaded, ", "),
		)
	default:
		r.setUnknown(Loaded, unobservable, "%d of %d replicas are known to have loaded it", counts[loaded], len(seen.Replicas))
	}
}

// setProgress sets Loaded and Degraded according to all rounds of a verification. seen is the latest round, result is what
// follows from it, and why explains the result.
func (r *Report) setProgress(v verification, seen round, reloadsAutomatically bool, result outcome, why string) {
	counts := v.Counts
	r.Replicas = len(seen.Replicas)
	r.LoadedReplicas = counts[loaded]
	switch {
	case result == finished:
		r.setLoadedTrue("Loaded", "%d of %d replicas have loaded it", counts[loaded], len(seen.Replicas))
	case result == stopWaiting && !reloadsAutomatically:
		r.setFalse(Loaded, "RestartNeeded", "%s", why)
	case counts[waiting] == 0 && counts[unseen] > 0: // no replica is known to lag, but some do not show what they have loaded
		r.setUnknown(Loaded, unobservable, "%d of %d replicas are known to have loaded it", counts[loaded], len(seen.Replicas))
	case result == stopWaiting:
		r.setFalse(Loaded, "Timeout", "%s", why)
	case result == mustRollBack:
		r.setFalse(Loaded, "Rejected", "%s", why)
	}

	if name, reason, broken := v.Health.broken(); broken {
		r.setTrue(Degraded, "ClusterDNSBroken", "%s: %s", name, reason)
	} else {
		r.setFalse(Degraded, "None", "the cluster's own names resolve")
	}
}

// ownersOf names the program that manages the changed objects. It prefers one that is known to revert changes.
func ownersOf(c dialect.Change) string {
	for _, o := range c.Foreign {
		if o.Reverts {
			return fmt.Sprintf("%s, as %s says", o.Name, o.Evidence)
		}
	}
	if len(c.Foreign) > 0 {
		return c.Foreign[0].Name
	}
	return "unknown"
}
