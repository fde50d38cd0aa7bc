package controller

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

// CanaryLabel with the value "true" marks clusters that are changed before others.
const CanaryLabel = v1alpha1.Group + "/canary"

// forwarding is a DNSForwarding and its state in each cluster. The state is read from the object's status once. From then
// on, the status is written from it.
type forwarding struct {
	object          *v1alpha1.DNSForwarding
	newest          v1alpha1.Revision            // the rules in the current spec
	revisions       map[string]v1alpha1.Revision // versions of the rules, by name
	clusters        map[string]*v1alpha1.ClusterStatus
	selector        labels.Selector
	specError       string          // why the spec is invalid; then nothing is changed
	failedSource    v1alpha1.Source // a source of selected clusters that could not be listed, or empty
	stage           v1alpha1.Stage
	desiredInstalls map[string]desiredInstall    // for external-dns, by cluster
	evaluated       map[string]evaluatedInstall  // the same before releases are kept, for the current spec
	written         v1alpha1.DNSForwardingStatus // the last written status

	retryAt map[string]time.Time // by cluster: when a refused revision may be attempted again

	previousSpec                *v1alpha1.DNSForwardingSpec // the last spec whose selectors were no mistake; nil if it is unknown
	doubtfulUntil               time.Time                   // until then, further steps can show that the current selectors are a mistake
	unmatched                   []unmatched                 // the parts of spec.clusterSelector that match no cluster
	newestSeen                  time.Time                   // when this process first read the newest rules
	deletionSeen                time.Time                   // when this process noticed that the object is being deleted
	ruleRemoval, installRemoval removal
}

// clusterState is a cluster and what this process has done in it.
type clusterState struct {
	fleet.Cluster
	present        bool              // in the last listing
	listedAt       time.Time         // when this process last found it in a listing
	returnedAt     time.Time         // when it was last found again after it was gone or replaced
	sourceFailed   bool              // its source could not be listed
	checked        bool              // a job has ended, with or without an error
	rulesDigest    string            // of the rules in the last successful job
	planDigests    map[string]string // digest of the last planned rules, by DNSForwarding
	triedRevisions map[string]string // last revision that was planned or failed, by DNSForwarding
	nextCheck      time.Time         // time of the next full check

	ruleFacts, installFacts *quickcheck.Facts // of the last jobs, for quick checks
	nextInstallStep         time.Time         // even if installFacts hold
}

func newClusterState(c fleet.Cluster) *clusterState {
	return &clusterState{Cluster: c, planDigests: map[string]string{}, triedRevisions: map[string]string{}}
}

func newForwarding(f *v1alpha1.DNSForwarding) *forwarding {
	fwd := &forwarding{
		revisions: map[string]v1alpha1.Revision{}, clusters: map[string]*v1alpha1.ClusterStatus{}, stage: f.Status.Stage,
		written: f.Status, retryAt: map[string]time.Time{},
	}
	if former := f.Status.FormerSelectors; former != nil {
		fwd.previousSpec = specWith(former)
	} else if f.Status.ObservedGeneration == f.Generation { // an earlier release has written the status
		fwd.previousSpec = &f.Spec
	}
	for _, r := range f.Status.Revisions {
		fwd.revisions[r.Name] = r
	}
	for i := range f.Status.Clusters {
		c := fromStored(&f.Status.Clusters[i])
		if _, known := fwd.revisions[c.Revision]; !known {
			c.Revision = "" // its rules are unknown, so the cluster is handled like a new one
		}
		fwd.clusters[c.Name] = c
	}
	return fwd
}

// read updates the forwarding after a change of the object.
func (fwd *forwarding) read(f *v1alpha1.DNSForwarding) {
	if fwd.object == nil || !equality.Semantic.DeepEqual(fwd.object.Spec.ExternalDNS, f.Spec.ExternalDNS) {
		fwd.evaluated = map[string]evaluatedInstall{}
	}
	if fwd.object == nil || !sameSelectors(&fwd.object.Spec, &f.Spec) {
		fwd.doubtfulUntil = time.Now().Add(sameMistake)
	}
	fwd.object = f
	fwd.specError = ""
	fwd.selector = labels.Everything()
	if s := f.Spec.ClusterSelector; s != nil {
		selector, err := metav1.LabelSelectorAsSelector(&s.LabelSelector)
		if err != nil {
			fwd.specError = "spec.clusterSelector: " + err.Error()
		} else {
			fwd.selector = selector
		}
	}

	if newest := revisionOf(f); newest.Name != fwd.newest.Name {
		fwd.setNewest(newest)
	}
}

// setNewest makes a revision the target of the rollout. Clusters that do not have it become pending.
func (fwd *forwarding) setNewest(newest v1alpha1.Revision) {
	isFirstRead := fwd.newest.Name == ""
	isNew := !isFirstRead || newest.Name != fwd.written.Revision
	fwd.newest, fwd.newestSeen = newest, time.Now()
	fwd.revisions[newest.Name] = newest
	for _, clusterStatus := range fwd.clusters {
		// After a restart, a cluster without rules keeps the state from the status, such as Refused or Planned.
		keepsStoredState := isFirstRead && !hasRevision(clusterStatus)
		isOutdated := clusterStatus.Revision != newest.Name && !keepsStoredState
		if u := clusterStatus.Unwritten; u != nil && !isAttempted(clusterStatus) { // a revision was taken back
			if isOutdated = u.Revision != newest.Name; isOutdated {
				clusterStatus.Unwritten = nil
			}
		}
		if clusterStatus.LeavingSince == nil && isOutdated {
			if isNew {
				clusterStatus.Baseline = baselineBefore(clusterStatus)
			}
			clusterStatus.State = v1alpha1.StatePending
			clusterStatus.RolledBack = ""
		}
	}
}

func (fwd *forwarding) name() string   { return fwd.object.Name }
func (fwd *forwarding) uid() types.UID { return fwd.object.UID }
func (fwd *forwarding) deleting() bool { return fwd.object.DeletionTimestamp != nil }
func (fwd *forwarding) planning() bool { return fwd.object.Spec.Mode != v1alpha1.Apply }

// contribution returns what this DNSForwarding adds to the DNS of a cluster: the rules of a revision, and how they are verified.
func (fwd *forwarding) contribution(r v1alpha1.Revision) contribution {
	return contribution{revision: r, probes: fwd.object.Spec.Probes, gate: fwd.object.Spec.Rollout.LoadGate}
}

// assigned returns the contribution with the revision of a cluster.
func (fwd *forwarding) assigned(clusterStatus *v1alpha1.ClusterStatus) contribution {
	c := fwd.contribution(fwd.revisions[clusterStatus.Revision])
	c.isLeaving = clusterStatus.LeavingSince != nil
	c.moving = clusterStatus.MovingRules
	return c
}

// clusterStatuses returns the statuses of all clusters, sorted by name.
func (fwd *forwarding) clusterStatuses() []*v1alpha1.ClusterStatus {
	return slices.SortedFunc(maps.Values(fwd.clusters), func(x, y *v1alpha1.ClusterStatus) int { return strings.Compare(x.Name, y.Name) })
}

// selects reports whether the DNSForwarding selects a cluster.
func (fwd *forwarding) selects(c fleet.Cluster) bool {
	if fwd.deleting() || fwd.specError != "" {
		return false
	}
	return fwd.selectsFrom(c.Source) && fwd.selector.Matches(labels.Set(c.Labels))
}

func (fwd *forwarding) selectsFrom(source v1alpha1.Source) bool {
	s := fwd.object.Spec.ClusterSelector
	return s == nil || len(s.Sources) == 0 || slices.Contains(s.Sources, source)
}

// updateMembers adds statuses for newly selected clusters, and marks those that are no longer selected as leaving.
func (fwd *forwarding) updateMembers(clusters map[string]*clusterState, now time.Time) {
	if fwd.deleting() && fwd.deletionSeen.IsZero() {
		fwd.deletionSeen = now
	}
	fwd.noteAbsences(clusters)
	fwd.keepDeselected(clusters) // clusters that a mistake in the selector has deselected do not leave
	fwd.addSelected(clusters)
	fwd.markDeselected(clusters, now)
}

// addSelected adds statuses for newly selected clusters, and ends the removal from those that are selected again.
func (fwd *forwarding) addSelected(clusters map[string]*clusterState) {
	for id, s := range clusters {
		if !s.present || !fwd.selects(s.Cluster) {
			continue
		}
		clusterStatus := fwd.clusters[id]
		if clusterStatus == nil {
			fwd.clusters[id] = &v1alpha1.ClusterStatus{Name: id, State: v1alpha1.StatePending}
			delete(s.planDigests, fwd.name()) // the plan was part of the old status
		} else if clusterStatus.LeavingSince != nil {
			fwd.cancelRemoval(clusterStatus, s)
		}
	}
}

// cancelRemoval returns a leaving cluster to the rollout. Unless it has the newest revision, it is planned again and waits for its step.
func (fwd *forwarding) cancelRemoval(clusterStatus *v1alpha1.ClusterStatus, s *clusterState) {
	clusterStatus.LeavingSince = nil
	clusterStatus.State = v1alpha1.StateUnderWay
	if clusterStatus.Revision != fwd.newest.Name {
		clusterStatus.State = v1alpha1.StatePending
		delete(s.planDigests, fwd.name())
	}
	meta.RemoveStatusCondition(&clusterStatus.Conditions, v1alpha1.Orphaned)
	s.rulesDigest = "" // the removed rules must be written again
}

// markDeselected marks clusters that are no longer selected as leaving, or forgets them if nothing was assigned to them.
func (fwd *forwarding) markDeselected(clusters map[string]*clusterState, now time.Time) {
	for id, clusterStatus := range fwd.clusters {
		if !isMember(clusterStatus) || !fwd.isKnownToDeselect(clusters[id]) {
			continue
		}
		if !hasAssignment(clusterStatus) {
			delete(fwd.clusters, id)
			continue
		}
		clusterStatus.LeavingSince = &metav1.Time{Time: now}
		clusterStatus.State = v1alpha1.StatePending
		clusterStatus.Diff = ""
	}
}

// isKnownToDeselect reports whether a cluster is certainly not selected. An invalid spec or a failed listing deselects nothing.
func (fwd *forwarding) isKnownToDeselect(s *clusterState) bool {
	if fwd.deleting() {
		return true
	}
	sourceFailed := s != nil && s.sourceFailed
	if fwd.specError != "" || sourceFailed {
		return false
	}
	return !s.isListed() || !fwd.selects(s.Cluster)
}

// resolveConflicts stops the rollout in clusters in which an older DNSForwarding has one of our zones. They keep our earlier rules,
// except for the zones that the older one has written.
func (fwd *forwarding) resolveConflicts(olderOnes []*forwarding) {
	for id, clusterStatus := range fwd.clusters {
		if clusterStatus.LeavingSince != nil {
			continue
		}
		zone, olderName := conflictingZone(fwd.newest, stayingIn(id, olderOnes))
		switch {
		case zone != "":
			clusterStatus.State = v1alpha1.StateRefused
			clusterStatus.Diff = ""
			fwd.setCondition(clusterStatus, rollout.Conflict, metav1.ConditionTrue, zoneTaken,
				"zone "+zone+" is forwarded by DNSForwarding "+olderName+", which is older. Specify the zone in only one of the two")
		case fwd.hasZoneConflict(clusterStatus): // the status has a conflict that has ended
			fwd.forgetUnusedRevision(clusterStatus, olderOnes)
			meta.RemoveStatusCondition(&clusterStatus.Conditions, rollout.Conflict)
			clusterStatus.State = v1alpha1.StatePending
		}
	}
}

// stayingIn returns the DNSForwardings that have a cluster in their status, and are not leaving it.
func stayingIn(id string, forwardings []*forwarding) (staying []*forwarding) {
	for _, fwd := range forwardings {
		if clusterStatus := fwd.clusters[id]; clusterStatus != nil && clusterStatus.LeavingSince == nil && !fwd.deleting() {
			staying = append(staying, fwd)
		}
	}
	return staying
}

// forgetUnusedRevision is called at the end of a conflict. If the cluster gets all our zones from older DNSForwardings that are
// leaving, our revision is unassigned. Our rules then return step by step in a rollout, and not in all clusters at once.
func (fwd *forwarding) forgetUnusedRevision(clusterStatus *v1alpha1.ClusterStatus, olderOnes []*forwarding) {
	used := zonesOf(fwd.revisions[clusterStatus.Revision])
	for _, older := range olderOnes {
		if theirs := older.clusters[clusterStatus.Name]; theirs != nil && awaitsRemoval(theirs) {
			replaced := zonesOf(older.revisions[theirs.Revision])
			used = slices.DeleteFunc(used, func(zone string) bool { return slices.Contains(replaced, zone) })
		}
	}
	if len(used) == 0 {
		clusterStatus.Revision, clusterStatus.Unwritten = "", nil
	}
}

const zoneTaken = "ZoneTaken"

// hasZoneConflict reports whether the cluster's status has a conflict with an older DNSForwarding, as last set by resolveConflicts.
func (fwd *forwarding) hasZoneConflict(clusterStatus *v1alpha1.ClusterStatus) bool {
	c := meta.FindStatusCondition(clusterStatus.Conditions, rollout.Conflict)
	return c != nil && c.Status == metav1.ConditionTrue && c.Reason == zoneTaken
}

// setCondition sets a condition in the status of a cluster.
func (fwd *forwarding) setCondition(
	clusterStatus *v1alpha1.ClusterStatus, condition string, status metav1.ConditionStatus, reason, message string,
) {
	meta.SetStatusCondition(&clusterStatus.Conditions, fwd.newCondition(condition, status, reason, message))
}

// startNext starts the rollout in the next clusters, unless they are busy. It returns those in which earlier rules are replaced.
func (fwd *forwarding) startNext(clusters map[string]*clusterState, isBusy func(id string) bool, now time.Time) (replaced []string) {
	switch {
	case fwd.deleting():
		fwd.stage = v1alpha1.StageRemoving
		return nil
	case fwd.specError != "":
		fwd.stage = v1alpha1.StageRefused
		return nil
	case fwd.planning():
		fwd.stage = v1alpha1.StagePlan
		return nil
	}

	for _, clusterStatus := range fwd.clusters {
		if clusterStatus.State == v1alpha1.StatePlanned { // from mode Plan
			clusterStatus.State = v1alpha1.StatePending
			clusterStatus.Diff = ""
		}
	}

	members := fwd.members(clusters)
	outcomes := make([]Outcome, len(members))
	for i, id := range members {
		outcomes[i] = fwd.outcomeOf(fwd.clusters[id], clusters[id], now)
	}
	wasFailing := func(i int) bool { return fwd.clusters[members[i]].Baseline == v1alpha1.BaselineFailing }
	stage, next := nextByBaseline(outcomes, wasFailing, fwd.steps(members, clusters))
	fwd.stage = stage
	if stage == v1alpha1.StageDone && fwd.whyKept() != "" {
		fwd.stage = v1alpha1.StageRefused // some clusters are kept unchanged, because a selector matches nothing
	}

	if fwd.awaitsHandover(now) {
		return nil
	}
	for _, i := range fwd.withoutOvertaking(next, members, clusters) {
		clusterStatus := fwd.clusters[members[i]]
		if isBusy(clusterStatus.Name) {
			continue
		}
		if hasRevision(clusterStatus) {
			replaced = append(replaced, clusterStatus.Name)
		}
		fwd.beginAttempt(clusterStatus)
	}
	return replaced
}

// withoutOvertaking removes the clusters from next that would overtake an unchecked one of a lower rank, for example a canary whose
// API server responds slowly. next has indexes of members.
func (fwd *forwarding) withoutOvertaking(next []int, members []string, clusters map[string]*clusterState) []int {
	unchecked := slices.IndexFunc(members, func(id string) bool { return fwd.awaitsCheck(fwd.clusters[id], clusters[id]) })
	if unchecked < 0 {
		return next
	}
	uncheckedRank := fwd.rank(members[unchecked], clusters)
	return slices.DeleteFunc(next, func(i int) bool { return fwd.rank(members[i], clusters) > uncheckedRank })
}

// steps returns the steps of a rollout to members. The management cluster is changed alone: corednsconfig needs its DNS to roll back
// the other clusters.
func (fwd *forwarding) steps(members []string, clusters map[string]*clusterState) Steps {
	r := fwd.object.Spec.Rollout
	lastAlone := len(members) > 0 && fwd.rank(members[len(members)-1], clusters) == managementRank
	return Steps{Canary: int(r.Canary), Percent: int(r.Percent), LastAlone: lastAlone}
}

// members returns the selected clusters in the order of the rollout.
func (fwd *forwarding) members(clusters map[string]*clusterState) []string {
	var ids []string
	for id, clusterStatus := range fwd.clusters {
		if isMember(clusterStatus) {
			ids = append(ids, id)
		}
	}
	return fwd.inRolloutOrder(ids, clusters)
}

// isMember reports whether a cluster takes part in rollouts: it is neither leaving, nor kept unchanged after a mistake in the selector.
func isMember(clusterStatus *v1alpha1.ClusterStatus) bool {
	return clusterStatus.LeavingSince == nil && !isKept(clusterStatus, byClusterSelector)
}

// hasRevision reports whether rules have been assigned to a cluster.
func hasRevision(clusterStatus *v1alpha1.ClusterStatus) bool { return clusterStatus.Revision != "" }

// needsRemoval reports whether a cluster may have rules, or what an attempt to write them has stored there.
func needsRemoval(clusterStatus *v1alpha1.ClusterStatus) bool {
	return hasRevision(clusterStatus) || clusterStatus.Unwritten != nil
}

// hasAssignment reports whether rules or external-dns have been assigned to a cluster.
func hasAssignment(clusterStatus *v1alpha1.ClusterStatus) bool {
	return needsRemoval(clusterStatus) || clusterStatus.ExternalDNS != nil
}

// inRolloutOrder sorts clusters: those with CanaryLabel first, the management cluster last.
func (fwd *forwarding) inRolloutOrder(ids []string, clusters map[string]*clusterState) []string {
	slices.SortFunc(ids, func(a, b string) int {
		byRank := cmp.Compare(fwd.rank(a, clusters), fwd.rank(b, clusters))
		return cmp.Or(byRank, strings.Compare(a, b))
	})
	return ids
}

const (
	canaryRank = iota
	usualRank
	managementRank
)

// rank is lower for clusters that are changed earlier.
func (fwd *forwarding) rank(id string, clusters map[string]*clusterState) int {
	switch {
	case clusters[id] != nil && clusters[id].Labels[CanaryLabel] == "true":
		return canaryRank
	case fleet.SourceOf(id) == v1alpha1.Local:
		return managementRank
	}
	return usualRank
}

// awaitsCheck reports whether a cluster has not been checked since the start of this process, or for the newest rules.
func (fwd *forwarding) awaitsCheck(clusterStatus *v1alpha1.ClusterStatus, s *clusterState) bool {
	if !s.isUsable() {
		return false
	}
	if !s.checked {
		return true
	}
	return clusterStatus.Revision != fwd.newest.Name && !fwd.hasZoneConflict(clusterStatus) && s.triedRevisions[fwd.name()] != fwd.newest.Name
}

// outcomeOf converts the status of a cluster for [Next]. After the rules were assigned, the cluster is under way until its
// job ends.
func (fwd *forwarding) outcomeOf(clusterStatus *v1alpha1.ClusterStatus, s *clusterState, now time.Time) Outcome {
	if fwd.hasFailed(clusterStatus) {
		return fwd.outcomeAfterFailure(clusterStatus, s, now)
	}
	if clusterStatus.Revision == fwd.newest.Name {
		switch clusterStatus.State {
		case v1alpha1.StateUnderWay, v1alpha1.StatePending:
			return UnderWay
		case v1alpha1.StateReady:
			return Good
		case v1alpha1.StateUnresolved:
			return Unproven
		case v1alpha1.StateRolledBack:
			return RolledBack
		}
		return Skipped
	}

	// The rollout has not reached the cluster. It can start there only after a plan has shown that the cluster is supported.
	hasPlan := s.isUsable() && s.planDigests[fwd.name()] != ""
	isSupported := meta.IsStatusConditionTrue(clusterStatus.Conditions, rollout.Supported)
	if hasPlan && clusterStatus.State == v1alpha1.StatePending && isSupported && !fwd.hasZoneConflict(clusterStatus) {
		return Waiting
	}
	return Blocked
}
