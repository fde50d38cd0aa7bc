package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/secret"
)

// status returns the status of the object.
func (fwd *forwarding) status() v1alpha1.DNSForwardingStatus {
	out := v1alpha1.DNSForwardingStatus{
		ObservedGeneration: fwd.object.Generation,
		Conditions:         slices.Clone(fwd.written.Conditions),
		Zones:              strings.Join(zonesOf(fwd.newest), ", "),
		Stage:              fwd.stage,
		Revision:           fwd.newest.Name,
		FormerSelectors:    selectorsOf(fwd.previousSpec),
	}

	usedRevisions := map[string]bool{fwd.newest.Name: true}
	for _, cluster := range fwd.clusterStatuses() {
		cluster = toStored(cluster)
		slices.SortFunc(cluster.Conditions, func(a, b metav1.Condition) int {
			return cmp.Compare(conditionOrder(a.Type), conditionOrder(b.Type))
		})
		out.Clusters = append(out.Clusters, *cluster)
		usedRevisions[cluster.Revision] = true
		if cluster.Unwritten != nil {
			usedRevisions[cluster.Unwritten.Previous] = true
		}
		addToSummary(&out.Summary, cluster)
	}
	for _, name := range slices.Sorted(maps.Keys(fwd.revisions)) {
		if usedRevisions[name] {
			out.Revisions = append(out.Revisions, fwd.revisions[name])
		}
	}

	out.Ready = fmt.Sprintf("%d/%d", out.Summary.Ready, out.Summary.Selected)
	fwd.setConditions(&out)
	truncate(&out)
	return out
}

// conditionOrder returns the position of a condition in the list, which has the order of the steps.
func conditionOrder(condition string) int {
	order := []string{
		v1alpha1.Reachable, "Detected", "Supported", "Validated", "Applied", "Loaded", "Resolving", "Conflict", "Degraded",
		v1alpha1.ExternalDNSInstalled, v1alpha1.Orphaned, v1alpha1.Warning, v1alpha1.Kept, v1alpha1.UnknownZones,
	}
	return slices.Index(order, condition)
}

// addToSummary counts a cluster, unless it is leaving: its forwarding rules are to be removed.
func addToSummary(s *v1alpha1.Summary, cluster *v1alpha1.ClusterStatus) {
	if cluster.LeavingSince != nil {
		return
	}
	s.Selected++
	switch {
	case cluster.State == v1alpha1.StateReady:
		s.Ready++
	case isFailure(cluster.State):
		s.Failed++
	default:
		s.Progressing++
	}
}

func isFailure(state v1alpha1.State) bool {
	switch state {
	case v1alpha1.StateReady, v1alpha1.StatePending, v1alpha1.StateUnderWay, v1alpha1.StatePlanned:
		return false
	}
	return true
}

// setConditions sets the conditions of the DNSForwarding.
func (fwd *forwarding) setConditions(out *v1alpha1.DNSForwardingStatus) {
	fwd.setAccepted(out)
	fwd.setReady(out)
	fwd.setStalled(out)
	fwd.setInstalled(out)
	if fwd.stage == v1alpha1.StageHalted {
		fwd.setTrue(out, v1alpha1.Halted, "RolledBack", fwd.whyRolledBack())
	} else {
		fwd.setFalse(out, v1alpha1.Halted, "Running", fwd.whyRolledBack())
	}
}

func (fwd *forwarding) setTrue(out *v1alpha1.DNSForwardingStatus, condition, reason, message string) {
	meta.SetStatusCondition(&out.Conditions, fwd.newCondition(condition, metav1.ConditionTrue, reason, message))
}

func (fwd *forwarding) setFalse(out *v1alpha1.DNSForwardingStatus, condition, reason, message string) {
	meta.SetStatusCondition(&out.Conditions, fwd.newCondition(condition, metav1.ConditionFalse, reason, message))
}

func (fwd *forwarding) newCondition(condition string, status metav1.ConditionStatus, reason, message string) metav1.Condition {
	return metav1.Condition{
		Type: condition, Status: status, Reason: reason, Message: secret.Clipped(message, maxMessage), ObservedGeneration: fwd.object.Generation,
	}
}

func (fwd *forwarding) setAccepted(out *v1alpha1.DNSForwardingStatus) {
	zoneConflict := fwd.firstConflict()
	switch {
	case fwd.specError != "":
		fwd.setFalse(out, v1alpha1.Accepted, "BadSpec", fwd.specError)
	case zoneConflict != "":
		fwd.setFalse(out, v1alpha1.Accepted, zoneTaken, zoneConflict)
	default:
		fwd.setTrue(out, v1alpha1.Accepted, "Accepted", "the spec can be used")
	}
}

// setReady sets the condition Ready. Removals, and problems of the spec or the selection, take precedence over the progress.
func (fwd *forwarding) setReady(out *v1alpha1.DNSForwardingStatus) {
	whyKept := fwd.whyKept()
	removing := fwd.countLeaving()
	switch {
	case fwd.deleting():
		fwd.setFalse(out, v1alpha1.Ready, "Removing", fwd.removalMessage(len(fwd.clusters)))
	case fwd.specError != "":
		fwd.setFalse(out, v1alpha1.Ready, "BadSpec", fwd.specError)
	case whyKept != "": // some clusters are kept unchanged, because a selector matches nothing
		fwd.setFalse(out, v1alpha1.Ready, noMatch, whyKept)
	case out.Summary.Selected > 0 || removing > 0 && !fwd.planning():
		fwd.setReadyByProgress(out, removing)
	case fwd.failedSource != "":
		fwd.setFalse(out, v1alpha1.Ready, "SourceFailed",
			"no cluster is known, and those of source "+string(fwd.failedSource)+" cannot be listed")
	case len(fwd.unmatched) > 0:
		fwd.setTrue(out, v1alpha1.Ready, "NoClusters", "no cluster is selected: "+fwd.unmatched[0].String())
	default:
		fwd.setTrue(out, v1alpha1.Ready, "NoClusters", "no cluster is selected: there is nothing to do until there is one")
	}
}

// setStalled sets the condition Stalled if the spec is invalid or refused, the rollout is halted, or clusters are kept unchanged.
// The condition Ready must be set before.
func (fwd *forwarding) setStalled(out *v1alpha1.DNSForwardingStatus) {
	whyKept := fwd.whyKept()
	ready := meta.FindStatusCondition(out.Conditions, v1alpha1.Ready)
	whyStalled := fwd.specError
	if fwd.stage == v1alpha1.StageHalted {
		whyStalled = fwd.whyRolledBack()
	}
	switch {
	case whyStalled != "" && !fwd.deleting():
		fwd.setTrue(out, v1alpha1.Stalled, string(fwd.stage), whyStalled)
	case whyKept != "" && !fwd.deleting():
		fwd.setTrue(out, v1alpha1.Stalled, noMatch, whyKept)
	case ready.Reason == string(failures) && slices.ContainsFunc(fwd.clusterStatuses(), fwd.isRefusalFinal):
		fwd.setTrue(out, v1alpha1.Stalled, string(v1alpha1.StateRefused), ready.Message)
	default:
		meta.RemoveStatusCondition(&out.Conditions, v1alpha1.Stalled)
	}
}

// setReadyByProgress sets the condition Ready according to the selected clusters, and to the number of reachable ones that are leaving.
func (fwd *forwarding) setReadyByProgress(out *v1alpha1.DNSForwardingStatus, leaving int) {
	selected := slices.DeleteFunc(fwd.clusterStatuses(), func(c *v1alpha1.ClusterStatus) bool { return c.LeavingSince != nil })
	verdict := readinessOf(selected)
	if fwd.firstConflict() != "" {
		verdict = failures
	}
	done := 0
	for _, cluster := range selected {
		if cluster.State == v1alpha1.StateReady || cluster.State == v1alpha1.StatePlanned {
			done++
		}
	}
	message := countOf(done, len(selected)) + " clusters resolve the zones"
	if fwd.planning() {
		message = countOf(done, len(selected)) + " clusters have a plan, see their diff; mode is Plan: nothing is written"
	}
	if text := cmp.Or(fwd.firstFailure(), fwd.firstWarning()); text != "" {
		message += "; " + text
	}

	switch {
	case fwd.stage == v1alpha1.StageHalted && verdict != allReady:
		fwd.setFalse(out, v1alpha1.Ready, "Halted", message)
	case leaving > 0 && verdict != failures && !fwd.planning():
		fwd.setFalse(out, v1alpha1.Ready, "Removing", fwd.removalMessage(leaving))
	case verdict == failures || verdict == progressing:
		fwd.setFalse(out, v1alpha1.Ready, string(verdict), message)
	case verdict == allReady && fwd.planning():
		fwd.setTrue(out, v1alpha1.Ready, planned, message)
	default:
		fwd.setTrue(out, v1alpha1.Ready, string(verdict), message)
	}
}

// countLeaving returns the number of reachable clusters that are leaving.
func (fwd *forwarding) countLeaving() (count int) {
	for _, cluster := range fwd.clusters {
		isLeaving := cluster.LeavingSince != nil && cluster.State != v1alpha1.StateOrphaned
		if isLeaving && meta.IsStatusConditionTrue(cluster.Conditions, v1alpha1.Reachable) {
			count++
		}
	}
	return count
}

func (fwd *forwarding) removalMessage(clusters int) string {
	message := fmt.Sprintf("forwarding rules are being removed from %d clusters", clusters)
	for _, cluster := range fwd.clusterStatuses() {
		if c := meta.FindStatusCondition(cluster.Conditions, v1alpha1.Warning); c != nil && c.Reason == awaitsSuccessor {
			return message + "; in " + cluster.Name + ", " + c.Message
		}
	}
	return message
}

func countOf(n, all int) string { return fmt.Sprintf("%d of %d", n, all) }

// firstConflict returns the first cluster in which an older DNSForwarding has one of our zones.
func (fwd *forwarding) firstConflict() string {
	for _, cluster := range fwd.clusterStatuses() {
		if fwd.hasZoneConflict(cluster) {
			return "cluster " + cluster.Name + ": " + meta.FindStatusCondition(cluster.Conditions, "Conflict").Message
		}
	}
	return ""
}

// firstFailure returns the first cluster with a problem. It prefers one whose problem the spec can have caused.
func (fwd *forwarding) firstFailure() string {
	var first *v1alpha1.ClusterStatus
	for _, cluster := range fwd.clusterStatuses() {
		if cluster.LeavingSince == nil && isFailure(cluster.State) && (first == nil || causeOf(cluster) > causeOf(first)) {
			first = cluster
		}
	}
	if first == nil {
		return ""
	}
	return fmt.Sprintf("%s is %s: %s", first.Name, first.State, failureMessage(first))
}

// firstWarning returns the first cluster with a warning.
func (fwd *forwarding) firstWarning() string {
	for _, cluster := range fwd.clusterStatuses() {
		c := meta.FindStatusCondition(cluster.Conditions, v1alpha1.UnknownZones)
		if c == nil {
			c = meta.FindStatusCondition(cluster.Conditions, v1alpha1.Warning)
		}
		if c != nil && cluster.LeavingSince == nil {
			return cluster.Name + " has a warning: " + c.Message
		}
	}
	return ""
}

// failureMessage returns the message of the condition that determines a cluster's state.
func failureMessage(cluster *v1alpha1.ClusterStatus) string {
	if cluster.RolledBack != "" {
		return cluster.RolledBack
	}
	if c := decisiveCondition(cluster); c != nil {
		return c.Message
	}
	return "see its conditions"
}

// decisiveCondition returns the condition that explains why a cluster does not resolve the zones, or nil.
func decisiveCondition(cluster *v1alpha1.ClusterStatus) *metav1.Condition {
	for _, condition := range []string{"Conflict", "Degraded"} {
		if c := meta.FindStatusCondition(cluster.Conditions, condition); c != nil && c.Status == metav1.ConditionTrue {
			return c
		}
	}
	for _, status := range []metav1.ConditionStatus{metav1.ConditionFalse, metav1.ConditionUnknown} {
		for _, condition := range []string{v1alpha1.Reachable, "Detected", "Supported", "Validated", "Applied", "Loaded", "Resolving"} {
			if c := meta.FindStatusCondition(cluster.Conditions, condition); c != nil && c.Status == status {
				return c
			}
		}
	}
	return nil
}
