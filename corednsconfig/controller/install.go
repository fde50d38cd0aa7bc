package controller

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/install"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/secret"
)

// Installer installs and removes external-dns in one cluster. It is implemented by install.Engine.
type Installer interface {
	Step(ctx context.Context, c install.Cluster, w install.Wish) (install.Report, error)
	Plan(ctx context.Context, c install.Cluster, w install.Wish) (string, error)
	Digest(w install.Wish) string
	Rights(ctx context.Context, w install.Wish) ([]install.Right, error)
}

// defaultDrainTimeout is the default in the CRD of DNSForwarding.
const defaultDrainTimeout = 10 * time.Minute

// Reasons of the condition ExternalDNS, besides those of package install and of errors.
const (
	installConflict = "Conflict" // an older DNSForwarding installs it
	installPending  = "Pending"
	planned         = "Planned"
)

// Reasons of Events about external-dns: installEvent with the action as suffix, and two warnings.
const (
	installEvent  rollout.EventReason = "ExternalDNS"
	installFailed                     = installEvent + "Failed"
	recordsLeft                       = installEvent + "RecordsLeft"
)

// desiredInstall is the external-dns that a DNSForwarding specifies for a cluster.
type desiredInstall struct {
	wish      install.Wish
	digest    string
	specified bool  // false: the cluster should have no external-dns from this DNSForwarding
	err       error // an error in its values or selectors; then the release is kept unchanged
}

// evaluatedInstall is the desired external-dns of a cluster with these labels.
type evaluatedInstall struct {
	desiredInstall
	labels map[string]string
}

// desiredInstallOf returns what a DNSForwarding specifies for a cluster.
func (c *Controller) desiredInstallOf(fwd *forwarding, cluster fleet.Cluster) desiredInstall {
	if !fwd.selects(cluster) {
		return desiredInstall{}
	}
	known, isKnown := fwd.evaluated[cluster.ID]
	if !isKnown || !maps.Equal(known.labels, cluster.Labels) {
		known = evaluatedInstall{c.specifiedInstall(fwd, cluster), maps.Clone(cluster.Labels)}
		fwd.evaluated[cluster.ID] = known
	}
	return known.withoutMove(fwd.clusters[cluster.ID], fwd.object)
}

// withoutMove refuses another namespace for a cluster that has joined. The move would delete its names first, and corednsconfig usually
// has no permissions in the other namespace.
func (d desiredInstall) withoutMove(status *v1alpha1.ClusterStatus, of *v1alpha1.DNSForwarding) desiredInstall {
	if d.err != nil || d.wish.Subdomain == "" || status == nil || status.ExternalDNS == nil {
		return d
	}
	installed := status.ExternalDNS
	if installed.Namespace == d.wish.Namespace || installed.Baseline == v1alpha1.BaselineNew || isUninstalling(installed) {
		return d
	}
	hasNotJoined := func(i v1alpha1.Install) bool {
		return !i.Join && cmp.Or(i.Namespace, v1alpha1.InstallName) == installed.Namespace
	}
	if slices.ContainsFunc(of.Spec.ExternalDNS.Installs, hasNotJoined) { // it comes from another install
		return d
	}
	d.err = fmt.Errorf("namespace (joinNamespace in the chart): %q: must be %s, in which the cluster has its external-dns. "+
		"To move it, deselect the cluster until it has left", d.wish.Namespace, installed.Namespace)
	d.wish.Namespace, d.digest = installed.Namespace, ""
	return d
}

// specifiedInstall returns what spec.externalDNS has for a cluster, even if the cluster is not selected.
func (c *Controller) specifiedInstall(fwd *forwarding, cluster fleet.Cluster) desiredInstall {
	spec := fwd.object.Spec.ExternalDNS
	if spec == nil {
		return desiredInstall{}
	}
	i, err := install.Choose(spec.Installs, cluster.Source, cluster.Labels)
	if err != nil {
		return desiredInstall{specified: true, err: err}
	}
	if i < 0 { // no entry of installs selects the cluster
		return desiredInstall{}
	}
	name := cluster.Name
	if spec.Installs[i].Join {
		name = cmp.Or(cluster.Labels[v1alpha1.SubdomainLabel], name)
	}
	w, err := install.WishOf(spec.Installs[i], install.Place{
		ClusterName: name, ClusterNamespace: cluster.Namespace, Environment: spec.Environment,
		ProviderName: fwd.name(), ProviderNamespace: c.opts.Namespace,
	}, drainTimeoutOf(fwd))
	if err != nil {
		return desiredInstall{wish: w, specified: true, err: err}
	}
	return desiredInstall{wish: w, digest: c.opts.Installer.Digest(w), specified: true}
}

func drainTimeoutOf(fwd *forwarding) time.Duration {
	if spec := fwd.object.Spec.ExternalDNS; spec != nil && spec.DrainTimeout != nil {
		return spec.DrainTimeout.Duration
	}
	return defaultDrainTimeout
}

// addInstallJobs adds the jobs for external-dns. Their rollout has the same steps as that of the forwarding rules, and is
// independent of it.
func (c *Controller) addInstallJobs(oldestFirst []*forwarding, jobs map[request]*job, now time.Time) {
	if c.opts.Installer == nil {
		return
	}
	for _, fwd := range oldestFirst {
		c.updateDesiredInstalls(fwd)
		fwd.keepInstalls(c.clusters) // protects the releases that a mistake in a selector would change
	}
	for _, fwd := range oldestFirst {
		c.handOverInstalls(fwd, oldestFirst)
	}

	holders := c.holders(oldestFirst)
	for _, fwd := range oldestFirst {
		c.startNextInstalls(fwd, holders)
		c.startNextUninstalls(fwd, now)
	}
	for id, fwd := range holders {
		if j := fwd.installJob(c.clusters[id], c.credentialChanges); j != nil {
			jobs[request{cluster: id, externalDNS: true}] = j
		}
	}
}

// updateDesiredInstalls evaluates spec.externalDNS for each cluster that is not leaving.
func (c *Controller) updateDesiredInstalls(fwd *forwarding) {
	fwd.desiredInstalls = map[string]desiredInstall{}
	maps.DeleteFunc(fwd.evaluated, func(id string, _ evaluatedInstall) bool { return fwd.clusters[id] == nil })
	for id, clusterStatus := range fwd.clusters {
		if s := c.clusters[id]; s != nil && clusterStatus.LeavingSince == nil {
			fwd.desiredInstalls[id] = c.desiredInstallOf(fwd, s.Cluster)
		}
	}
}

// holders returns the DNSForwarding that may install external-dns in each cluster: the one that has already done so,
// otherwise the oldest that specifies it.
func (c *Controller) holders(oldestFirst []*forwarding) map[string]*forwarding {
	out := map[string]*forwarding{}
	for _, fwd := range oldestFirst {
		for id, clusterStatus := range fwd.clusters {
			if clusterStatus.ExternalDNS != nil && out[id] == nil && c.clusters[id] != nil {
				out[id] = fwd
			}
		}
	}
	for _, fwd := range oldestFirst {
		for id, desired := range fwd.desiredInstalls {
			if desired.specified && out[id] == nil {
				out[id] = fwd
			}
		}
	}
	return out
}

// startNextInstalls starts the installation in the next clusters.
func (c *Controller) startNextInstalls(fwd *forwarding, holders map[string]*forwarding) {
	members := slices.DeleteFunc(fwd.members(c.clusters), func(id string) bool { return !fwd.desiredInstalls[id].specified })
	var outcomes []Outcome
	for _, id := range members {
		outcomes = append(outcomes, c.updateInstallCondition(fwd, id, holders[id]))
	}
	fwd.forgetCanceledInstalls()
	if !fwd.applies() {
		return
	}

	fwd.skipUnaffected(members, outcomes) // clusters that the change does not affect must not count as its canaries
	wasFailing := func(i int) bool { return wasInstallFailing(fwd.clusters[members[i]]) }
	stage, next := nextByBaseline(outcomes, wasFailing, fwd.steps(members, c.clusters))
	if fwd.stage == v1alpha1.StageDone && slices.Contains(outcomes, Waiting) {
		fwd.stage = stage
	}
	for _, i := range next {
		fwd.startInstall(members[i])
	}
}

// forgetCanceledInstalls cleans up the statuses of clusters in which external-dns is neither installed nor specified.
func (fwd *forwarding) forgetCanceledInstalls() {
	for id, clusterStatus := range fwd.clusters {
		if clusterStatus.ExternalDNS == nil && clusterStatus.LeavingSince == nil && !fwd.desiredInstalls[id].specified {
			fwd.forgetInstall(clusterStatus)
		}
	}
}

// startInstall assigns the desired release to a cluster. If the cluster has one with another name or namespace, that one is
// uninstalled first, and a later call assigns the new one.
func (fwd *forwarding) startInstall(id string) {
	desired := fwd.desiredInstalls[id]
	clusterStatus := fwd.clusters[id]
	if clusterStatus.ExternalDNS != nil && !samePlace(clusterStatus.ExternalDNS, desired.wish) {
		startUninstall(clusterStatus.ExternalDNS)
		return
	}
	if clusterStatus.ExternalDNS == nil {
		clusterStatus.ExternalDNS = &v1alpha1.InstallStatus{Namespace: desired.wish.Namespace, Release: desired.wish.Release}
		clusterStatus.ExternalDNS.Baseline = v1alpha1.BaselineNew
	}
	clusterStatus.ExternalDNS.Digest = desired.digest
	clusterStatus.InstallDiff = ""
	fwd.setCondition(clusterStatus, v1alpha1.ExternalDNSInstalled, metav1.ConditionFalse, string(install.Installing),
		"it is the next in the rollout")
}

// startUninstall marks a release for removal. The status stores this as an empty digest.
func startUninstall(release *v1alpha1.InstallStatus) { release.Digest = "" }

func isUninstalling(release *v1alpha1.InstallStatus) bool { return release.Digest == "" }

// forgetInstall removes external-dns from the status of a cluster. A leaving cluster without forwarding rules is forgotten entirely.
func (fwd *forwarding) forgetInstall(clusterStatus *v1alpha1.ClusterStatus) {
	clusterStatus.ExternalDNS, clusterStatus.InstallDiff = nil, ""
	meta.RemoveStatusCondition(&clusterStatus.Conditions, v1alpha1.ExternalDNSInstalled)
	if clusterStatus.LeavingSince != nil && !needsRemoval(clusterStatus) {
		delete(fwd.clusters, clusterStatus.Name)
	}
}

// samePlace reports whether an installed release has the specified name and namespace.
func samePlace(installed *v1alpha1.InstallStatus, w install.Wish) bool {
	return installed.Namespace == w.Namespace && installed.Release == w.Release
}

// updateInstallCondition returns the progress of external-dns in a cluster, for [Next]. If the installation is refused or has to
// wait, the reason is stored in the condition ExternalDNS.
func (c *Controller) updateInstallCondition(fwd *forwarding, id string, holder *forwarding) Outcome {
	clusterStatus := fwd.clusters[id]
	s := c.clusters[id]
	desired := fwd.desiredInstalls[id]
	switch {
	case holder != fwd:
		fwd.setCondition(clusterStatus, v1alpha1.ExternalDNSInstalled, metav1.ConditionFalse, installConflict,
			"DNSForwarding "+holder.name()+" installs external-dns in this cluster. Specify spec.externalDNS in only one of the two")
		return Blocked
	case isKept(clusterStatus, byInstallSelector): // a mistake in a selector would change the release
		whyKept := meta.FindStatusCondition(clusterStatus.Conditions, v1alpha1.Kept).Message
		fwd.setCondition(clusterStatus, v1alpha1.ExternalDNSInstalled, metav1.ConditionFalse, noMatch, whyKept)
		return Blocked
	case desired.err != nil:
		fwd.setCondition(clusterStatus, v1alpha1.ExternalDNSInstalled, metav1.ConditionFalse, string(install.BadValues), desired.err.Error())
		return Blocked
	case clusterStatus.ExternalDNS != nil && clusterStatus.ExternalDNS.Digest == desired.digest:
		return c.assignedInstallOutcome(clusterStatus)
	case !s.isUsable():
		return Blocked
	case clusterStatus.ExternalDNS != nil && isUninstalling(clusterStatus.ExternalDNS) && !samePlace(clusterStatus.ExternalDNS, desired.wish):
		// The release with the former name or namespace is being removed.
		return c.startedOutcome(request{cluster: id, externalDNS: true})
	}
	outcome, awaited := Waiting, "earlier clusters in the rollout"
	if isOffline(clusterStatus) {
		outcome, awaited = Blocked, "the cluster's API server"
	}
	if !fwd.planning() {
		noteInstallBaseline(clusterStatus)
		fwd.setCondition(clusterStatus, v1alpha1.ExternalDNSInstalled, metav1.ConditionFalse, installPending,
			"waiting for "+awaited+"; an installed release is kept unchanged")
	}
	return outcome
}

// installJob returns the job for external-dns in a cluster, or nil.
func (fwd *forwarding) installJob(s *clusterState, credentialChanges int) *job {
	desired := fwd.desiredInstalls[s.ID]
	isRefused := fwd.specError != "" && !fwd.deleting()
	if !s.isUsable() || desired.err != nil || isRefused {
		return nil
	}

	j := &job{cluster: s.Cluster, kind: installStep, installFor: fwd.name(), install: desired.wish, installDigest: desired.digest}
	installed := fwd.clusters[s.ID].ExternalDNS
	switch {
	case fwd.planning() && !fwd.deleting():
		if !desired.specified {
			return nil
		}
		j.kind = installPlan
	case installed == nil:
		return nil // earlier clusters in the rollout come first
	case isUninstalling(installed):
		// A Wish without values removes the release.
		j.install = install.Wish{Namespace: installed.Namespace, Release: installed.Release, DrainTimeout: drainTimeoutOf(fwd)}
		j.installDigest = ""
	case installed.Digest != desired.digest:
		return nil // the installed release is kept until the rollout reaches this cluster
	}
	j.digest = digest([]any{j.kind, j.installFor, j.install.Namespace, j.install.Release, j.installDigest, s.Config.Host, credentialChanges})
	return j
}

// recordInstall adds the result of a job for external-dns to the status, and returns the time until the next one.
func (c *Controller) recordInstall(r request, j *job, s *clusterState, now time.Time) time.Duration {
	fwd, clusterStatus := c.statusOf(j.installFor, r.cluster)
	if clusterStatus == nil {
		return c.opts.Resync
	}
	set := func(status metav1.ConditionStatus, reason, message string) {
		fwd.setCondition(clusterStatus, v1alpha1.ExternalDNSInstalled, status, reason, message)
	}

	report := j.installReport
	switch {
	case j.err != nil:
		set(metav1.ConditionFalse, reasonOf(j.err), j.err.Error())
		return c.retries.When(r)
	case j.kind == installPlan:
		c.retries.Forget(r)
		clusterStatus.InstallDiff = secret.Clipped(j.installPlan, maxDiff)
		set(metav1.ConditionFalse, planned, "mode is Plan: nothing is changed; see installDiff")
		return c.opts.Resync
	case clusterStatus.ExternalDNS == nil || clusterStatus.ExternalDNS.Digest != j.installDigest:
		return c.opts.Resync // the specification has changed since the job was started
	}

	clusterStatus.ExternalDNS.NamespaceReady = report.NamespaceReady
	c.emitInstallEvents(fwd, clusterStatus, report)
	switch report.State {
	case install.Installed:
		c.retries.Forget(r)
		clusterStatus.ExternalDNS.Baseline = v1alpha1.BaselineWorking
		set(metav1.ConditionTrue, string(install.Installed), report.Message)
		if report.Facts == nil {
			return c.opts.Resync
		}
		s.installFacts, s.nextInstallStep = report.Facts, now.Add(c.opts.Resync)
		return c.untilNextCheck(s.nextInstallStep, now)
	case install.Gone:
		c.retries.Forget(r)
		fwd.forgetInstall(clusterStatus)
		return c.opts.Resync
	case install.Failed:
		set(metav1.ConditionFalse, string(report.Reason), report.Message)
		return c.retries.When(r)
	}
	set(metav1.ConditionFalse, string(report.State), report.Message)
	untilNextStep := report.Again
	return untilNextStep
}

// emitInstallEvents creates Events for the result of a job.
func (c *Controller) emitInstallEvents(fwd *forwarding, clusterStatus *v1alpha1.ClusterStatus, r install.Report) {
	emit := func(reason rollout.EventReason, message string) {
		c.opts.Events.emit(fwd.object, rollout.Event{Reason: reason, Message: message}, clusterStatus.Name)
	}
	if action := r.Did; action != install.DoNothing {
		emit(installEvent+rollout.EventReason(action), r.Message)
	}
	if r.State == install.Failed {
		emit(installFailed, r.Message)
	}
	if mayHaveLeftRecords := r.Left; mayHaveLeftRecords {
		emit(recordsLeft, "records may be left in the DNS: "+r.Message)
	}
}

// setInstalled sets the condition ExternalDNS of the DNSForwarding.
func (fwd *forwarding) setInstalled(out *v1alpha1.DNSForwardingStatus) {
	if fwd.object.Spec.ExternalDNS == nil || fwd.deleting() {
		meta.RemoveStatusCondition(&out.Conditions, v1alpha1.ExternalDNSInstalled)
		return
	}

	installed, desired := 0, 0
	firstProblem := ""
	for _, clusterStatus := range fwd.clusterStatuses() {
		c := meta.FindStatusCondition(clusterStatus.Conditions, v1alpha1.ExternalDNSInstalled)
		if c == nil {
			continue
		}
		desired++
		if c.Status == metav1.ConditionTrue {
			installed++
		} else if firstProblem == "" {
			firstProblem = "; " + clusterStatus.Name + " is not: " + c.Reason + ": " + c.Message
		}
	}

	message := countOf(installed, desired) + " clusters have external-dns as specified" + firstProblem
	switch {
	case fwd.planning():
		fwd.setFalse(out, v1alpha1.ExternalDNSInstalled, planned, message)
	case installed == desired:
		fwd.setTrue(out, v1alpha1.ExternalDNSInstalled, string(install.Installed), message)
	default:
		fwd.setFalse(out, v1alpha1.ExternalDNSInstalled, "NotEverywhere", message)
	}
}
