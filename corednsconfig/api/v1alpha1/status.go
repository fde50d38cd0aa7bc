package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// DNSForwardingStatus is the observed state.
type DNSForwardingStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Conditions are Accepted, Ready and Halted. ExternalDNS is added if spec.externalDNS is set, and Stalled if a user must
	// intervene.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// Zones lists the forwarded zones for display.
	// +optional
	Zones string `json:"zones,omitempty"`
	// Ready shows how many selected clusters are ready, such as "3/5".
	// +optional
	Ready string `json:"ready,omitempty"`
	// Stage is the rollout's current stage.
	// +optional
	Stage Stage `json:"stage,omitempty"`
	// Summary counts the clusters by their state.
	// +optional
	Summary Summary `json:"summary,omitempty"`

	// Revision identifies the newest rules. Each new revision starts a rollout.
	// +optional
	Revision string `json:"revision,omitempty"`
	// Revisions are the newest rules and earlier ones that clusters still use.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Revisions []Revision `json:"revisions,omitempty"`

	// FormerSelectors are the last selectors that were no mistake. An edit is compared with them, also after a restart.
	// +optional
	FormerSelectors *Selectors `json:"formerSelectors,omitempty"`

	// Clusters lists the selected clusters, and those that still need to be cleaned up.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Clusters []ClusterStatus `json:"clusters,omitempty"`
}

// Stage is a phase of a rollout.
type Stage string

// The stages.
const (
	StagePlan     Stage = "Plan"     // nothing is written
	StageCanary   Stage = "Canary"   // updating the canaries
	StagePart     Stage = "Part"     // updating rollout.percent of the clusters
	StageRest     Stage = "Rest"     // updating the remaining clusters
	StageDone     Stage = "Done"     // no more clusters can be updated
	StageHalted   Stage = "Halted"   // a cluster had to be rolled back
	StageRefused  Stage = "Refused"  // the DNSForwarding cannot be used
	StageRemoving Stage = "Removing" // the DNSForwarding is being deleted
)

// Summary counts clusters by state. The counts add up to Selected, except while clusters are being removed.
type Summary struct {
	// Selected is the number of selected clusters.
	Selected int32 `json:"selected"`
	// Ready counts the clusters that resolve the zones.
	Ready int32 `json:"ready"`
	// Progressing counts the clusters that are pending or being updated.
	Progressing int32 `json:"progressing"`
	// Failed counts the clusters that need attention: refused, unsupported, unreachable, not resolving or rolled back.
	Failed int32 `json:"failed"`
}

// Revision is a current or earlier version of the rules.
type Revision struct {
	// Name is a digest of the other fields.
	Name string `json:"name"`
	// Attempt is the value of the annotation dns.spokedns.io/retry.
	// +optional
	Attempt string `json:"attempt,omitempty"`
	// Rules are the forwarding rules of this revision.
	// +listType=atomic
	Rules []RevisionRule `json:"rules"`
}

// RevisionRule is a snapshot of a Rule.
type RevisionRule struct {
	// Zones, Upstreams and Log are copies of the fields of a rule in the spec.
	// +listType=atomic
	Zones []string `json:"zones"`
	// +listType=atomic
	Upstreams []string `json:"upstreams"`
	// +optional
	Log bool `json:"log,omitempty"`
}

// Selectors is a snapshot of the selectors in a spec.
type Selectors struct {
	// ClusterSelector is a copy of spec.clusterSelector.
	// +optional
	ClusterSelector *ClusterSelector `json:"clusterSelector,omitempty"`
	// Installs has an entry for each one of spec.externalDNS.installs.
	// +optional
	// +listType=atomic
	Installs []InstallSelector `json:"installs,omitempty"`
}

// InstallSelector is a snapshot of the selector in an Install.
type InstallSelector struct {
	// ClusterSelector is a copy of the field in the spec.
	// +optional
	ClusterSelector *ClusterSelector `json:"clusterSelector,omitempty"`
}

// ClusterStatus describes one cluster.
type ClusterStatus struct {
	// Name identifies the cluster: "local", or its lower-case source, namespace and name, as in "kubeconfig/dns/spoke-1".
	Name string `json:"name"`
	// State summarizes the cluster's status.
	State State `json:"state"`
	// Revision is the revision last assigned to the cluster, if any.
	// +optional
	Revision string `json:"revision,omitempty"`
	// Unwritten describes a revision that the rollout has assigned to the cluster, until it is written.
	// +optional
	Unwritten *Unwritten `json:"unwritten,omitempty"`
	// MovingRules are earlier rules for zones that have moved to another DNSForwarding. They stay until that has written the zones.
	// +optional
	// +listType=atomic
	MovingRules []RevisionRule `json:"movingRules,omitempty"`
	// Baseline is how the cluster worked before the newest revision, until it resolves the zones with that revision. With Failing, the
	// cluster is no canary. With Ready, its failure makes the condition Ready false.
	// +optional
	Baseline Baseline `json:"baseline,omitempty"`
	// KeptFor are the parts of a selector that match no cluster, and have caused the condition Kept.
	// +optional
	// +listType=atomic
	KeptFor []string `json:"keptFor,omitempty"`
	// Absence is set while the cluster is no longer listed: Unconfirmed, or Confirmed once it is known to be gone.
	// +optional
	Absence Absence `json:"absence,omitempty"`
	// Dialect is how the cluster's DNS is configured: corefile, custom-configmap, openshift, …
	// +optional
	Dialect string `json:"dialect,omitempty"`
	// Hash is the configuration hash that CoreDNS reports.
	// +optional
	Hash string `json:"hash,omitempty"`
	// Replicas counts the DNS pods. LoadedReplicas counts those running the desired configuration.
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
	// +optional
	LoadedReplicas int32 `json:"loadedReplicas,omitempty"`
	// ProbeMilliseconds is the latency of the last answered probe query, rounded up.
	// +optional
	ProbeMilliseconds int32 `json:"probeMilliseconds,omitempty"`
	// RolledBack explains why Revision was rolled back.
	// +optional
	RolledBack string `json:"rolledBack,omitempty"`
	// Conditions are Reachable, Detected, Supported, Validated, Applied, Loaded, Resolving, Conflict and Degraded. Orphaned is
	// added if cleanup failed, Warning if there are warnings, and Kept or UnknownZones if a removal is withheld.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// Diff shows the planned changes in mode Plan. Long diffs are truncated; "corednsconfig plan" prints them in full.
	// +optional
	Diff string `json:"diff,omitempty"`
	// ExternalDNS describes the cluster's existing or pending external-dns release.
	// +optional
	ExternalDNS *InstallStatus `json:"externalDNS,omitempty"`
	// InstallDiff shows the planned changes to external-dns in mode Plan.
	// +optional
	InstallDiff string `json:"installDiff,omitempty"`
	// LeavingSince is when the cluster was deselected or the DNSForwarding was deleted, and later when the removal reached it.
	// +optional
	LeavingSince *metav1.Time `json:"leavingSince,omitempty"`
}

// Absence is what is known about a cluster that is no longer listed.
type Absence string

// The absences.
const (
	AbsenceUnconfirmed Absence = "Unconfirmed" // it may be a mistake
	AbsenceConfirmed   Absence = "Confirmed"   // a user has confirmed it, or the cluster is listed under another name
)

// Baseline is how a cluster worked before a change.
type Baseline string

// The baselines.
const (
	BaselineWorking Baseline = ""        // no failure is known, so a new one is probably due to the change
	BaselineReady   Baseline = "Ready"   // it resolved the zones before the change
	BaselineFailing Baseline = "Failing" // it failed before the change
	BaselineNew     Baseline = "New"     // external-dns has never run in it
)

// Unwritten is a revision that a cluster has not accepted yet.
type Unwritten struct {
	// Revision is its name.
	Revision string `json:"revision"`
	// Previous is the revision to which the cluster returns if it refuses this one, or is rolled back. It is empty if there is none.
	// +optional
	Previous string `json:"previous,omitempty"`
	// Failures counts how often that has happened.
	// +optional
	Failures int32 `json:"failures,omitempty"`
}

// State summarizes a cluster's status.
type State string

// The states.
const (
	StatePending     State = "Pending"     // waits for its rollout stage
	StateUnderWay    State = "UnderWay"    // the rules are being written or loaded
	StateReady       State = "Ready"       // resolves the zones
	StatePlanned     State = "Planned"     // mode Plan: see diff
	StateRefused     State = "Refused"     // the configuration was rejected, or the zone is in use; nothing was written
	StateUnsupported State = "Unsupported" // its DNS does not support additional zones; nothing was written
	StateUnreachable State = "Unreachable" // its API server cannot be reached, or returns errors
	StateUnresolved  State = "Unresolved"  // written, but not loaded by every replica or not answered
	StateConflict    State = "Conflict"    // another program keeps reverting the change
	StateRolledBack  State = "RolledBack"  // cluster names stopped resolving; the last good configuration was restored
	StateLeaving     State = "Leaving"     // the changes are being removed
	StateOrphaned    State = "Orphaned"    // could not be reached to remove the changes
)

// Conditions of the DNSForwarding.
const (
	// Accepted is True when the spec can be used.
	Accepted = "Accepted"
	// Ready is True when every usable cluster resolves the zones (mode Apply), or has its planned changes in the status (mode Plan).
	// A cluster whose failure the spec has not caused is only reported in the message.
	Ready = "Ready"
	// Halted is True when a rollback has stopped the rollout.
	Halted = "Halted"
	// Stalled is True if the rollout cannot continue until a user acts, and absent otherwise. Tools that
	// wait for Ready with kstatus, such as Helm, then stop waiting.
	Stalled = "Stalled"
)

// Conditions of a cluster besides those of package rollout.
const (
	// Reachable is True when the cluster's credentials are valid and its API server responds.
	Reachable = "Reachable"
	// Orphaned is True when our changes remain in a cluster that could not be reached in time.
	Orphaned = "Orphaned"
	// Warning is True when the rules have a side effect, or do not apply to all queries. It is absent otherwise.
	Warning = "Warning"
	// Kept is True while the cluster is left unchanged, because an edited selector refers to no existing cluster. It is absent otherwise.
	Kept = "Kept"
	// UnknownZones is True while the cluster keeps zones whose DNSForwarding may not be restored yet. It is absent otherwise.
	UnknownZones = "UnknownZones"
)
