package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// expectation describes how a replica that has loaded the candidate, which is the new configuration, differs from others.
type expectation struct {
	// Hash that such a replica reports; empty: unknown.
	Hash string
	// Zones are listed with a forward plugin in its metrics, and Gone are not listed any more.
	Zones, Gone []string
	// ZonesDiffer: the previous configuration had other zones, so the zones alone are sufficient.
	ZonesDiffer bool
	// Written is when the candidate was written. A process that started after MountsFresh cannot have read an older file.
	Written, MountsFresh time.Time
	// Reloads is the longest time until a process loads a changed file. Zero: processes never reload.
	Reloads time.Duration
}

// isAfterWrite reports whether a time is after the candidate was written. Kubernetes' times have whole seconds.
func (e expectation) isAfterWrite(t time.Time) bool {
	return !t.Before(e.Written.Truncate(time.Second))
}

// mustHaveRead reports whether a process that has never reloaded must have read the candidate at its start: otherwise it
// would have reloaded by now.
func (e expectation) mustHaveRead(s sample) bool {
	neverReloaded := s.Metrics.Hash == ""
	reloadDeadline := e.Written.Add(staleMount + e.Reloads)
	return e.Reloads > 0 && neverReloaded && s.At.After(reloadDeadline)
}

// startedWithCandidate reports whether a process has read the candidate at its start.
func (e expectation) startedWithCandidate(s sample) bool {
	if !e.isAfterWrite(s.Started) {
		return false
	}
	isNewPod := e.isAfterWrite(s.Created)
	return isNewPod || s.Started.After(e.MountsFresh) || e.mustHaveRead(s)
}

// staleMount is how long a restarted container may see an old file, because the kubelet updates the mounts of an existing
// pod about once a minute.
const staleMount = 2 * time.Minute

// sinceWritten is for a candidate that some replicas may not have loaded yet.
func sinceWritten(t time.Time) expectation {
	return expectation{Written: t, MountsFresh: t.Add(staleMount)}
}

// sinceLoaded is for the stored state. After all replicas have loaded the candidate, their mounts are up to date.
func sinceLoaded(s *state) expectation {
	if s.Phase == settled && !s.Loaded.IsZero() {
		return expectation{Written: s.Written, MountsFresh: s.Loaded}
	}
	return sinceWritten(s.Written)
}

// forCandidate completes the expectation with the candidate's hash and zones. old is the server before the change.
func (e expectation) forCandidate(candidate *dialect.Candidate, now, old dialect.Server) expectation {
	e.Hash = predictHash(candidate)
	if now.Reload.Watched {
		e.Reloads = now.Reload.Interval + now.Reload.Jitter
	}
	if now.Site.Prometheus == "" || candidate == nil {
		return e // without metrics, or if another program renders the Corefile, the zones are unknown
	}
	before := shownZones(old.Corefile, old.Process)
	e.Zones = shownZones(candidate.Corefile, candidate.Process)
	e.ZonesDiffer = !slices.Equal(before, e.Zones)
	e.Gone = slices.DeleteFunc(before, func(z string) bool { return slices.Contains(e.Zones, z) })
	return e
}

// predictHash returns the hash that replicas will report for the candidate, or "" if it is unknown.
func predictHash(c *dialect.Candidate) string {
	if c == nil || c.Derived {
		return ""
	}
	if file, err := corefile.Parse(c.Corefile, c.Process); err == nil {
		if algorithm, sum, err := file.Hash(c.Site.Version); err == nil {
			return algorithm + ":" + sum
		}
	}
	return ""
}

// shownZones returns the zones that CoreDNS's metrics list with a forward plugin: the first one of each block with a
// prometheus plugin.
func shownZones(src []byte, p corefile.Process) []string {
	file, err := corefile.Parse(src, p)
	if err != nil {
		return nil
	}
	var zones []string
	for _, b := range file.Blocks() {
		if len(b.Keys) > 0 && slices.Contains(b.Plugins, "forward") && slices.Contains(b.Plugins, "prometheus") {
			zones = append(zones, canonicalZone(b.Keys[0].Zone))
		}
	}
	slices.Sort(zones)
	return slices.Compact(zones)
}

// canonicalZone returns a zone in lower case with a trailing dot, as in CoreDNS's metrics.
func canonicalZone(z string) string { return dns.CanonicalName(strings.TrimSpace(z)) }

// zonesOf returns the sorted zones of forwarding rules, as in CoreDNS's metrics.
func zonesOf(forwards []corefile.Forward) []string {
	var zones []string
	for _, f := range forwards {
		for _, z := range f.Zones {
			zones = append(zones, canonicalZone(z))
		}
	}
	slices.Sort(zones)
	return slices.Compact(zones)
}

// sample is the state of a replica at one time.
type sample struct {
	At       time.Time
	Pod      types.UID
	Created  time.Time // of the pod
	Started  time.Time // of the container that serves DNS; zero: it does not run
	Restarts int32
	Crashing bool
	Metrics  *metrics // nil: not available this time
}

// process identifies the process that serves DNS. Its counters start at zero.
func (s sample) process() string { return fmt.Sprintf("%s/%d", s.Pod, s.Restarts) }

// rejections returns the numbers of rejected reloads, by process.
func rejections(seen round) map[string]float64 {
	counts := map[string]float64{}
	for _, r := range seen.Replicas {
		if r.Metrics != nil {
			counts[r.process()] = r.Metrics.Failed
		}
	}
	return counts
}

type replicaState string

const (
	waiting  replicaState = "waiting"  // it seems to run another configuration
	loaded   replicaState = "loaded"   // it runs the candidate
	rejected replicaState = "rejected" // it rejected the candidate, or crashed
	unseen   replicaState = "unseen"   // its configuration is unknown
)

// progress is the state of one replica according to all its samples.
type progress struct {
	State replicaState
	// earlierRejections is the number of rejected reloads of other configurations. Any further ones are due to the candidate.
	earlierRejections      float64
	knowsEarlierRejections bool

	last sample
	hits int // samples in a row that show the candidate
}

const requiredHits = 2

// add adds a sample. A replica has loaded the candidate after two consecutive samples show it, because CoreDNS reports the
// new hash shortly before it counts a rejected reload.
func (p progress) add(s sample, want expectation) progress {
	seenBefore := p.last.Pod != ""
	restartedSinceLastSample := seenBefore && s.Restarts > p.last.Restarts
	newPodRestarted := s.Restarts > 0 && want.isAfterWrite(s.Created)
	if seenBefore && s.process() != p.last.process() {
		p = p.forNewProcess()
	}
	p.last = s

	// A pod that was already crashing before the write says nothing about the candidate.
	candidateIsSuspect := restartedSinceLastSample || newPodRestarted || p.State == rejected
	if s.Crashing && candidateIsSuspect {
		return p.withShownState(rejected)
	}
	reported := s.Metrics
	if reported == nil {
		p.State = cmp.Or(p.State, unseen)
		return p
	}
	hasOtherHash := want.Hash != "" && reported.Hash != want.Hash
	if !p.knowsEarlierRejections || hasOtherHash {
		p.earlierRejections = reported.Failed
		p.knowsEarlierRejections = true
	}
	hasNewRejections := reported.Failed > p.earlierRejections
	return p.withShownState(stateInSample(s, want, hasNewRejections))
}

// forNewProcess returns the progress after a restart. The new process counts its rejections from zero, and has to show the candidate again.
func (p progress) forNewProcess() progress {
	next := progress{State: p.State, knowsEarlierRejections: true}
	if next.State == loaded {
		next.State = waiting
	}
	return next
}

// withShownState adopts the state of one sample: loaded only after requiredHits samples in a row, and any other state at once.
func (p progress) withShownState(shown replicaState) progress {
	if shown != loaded {
		p.State = shown
		p.hits = 0
		return p
	}
	p.hits++
	if p.hits >= requiredHits {
		p.State = loaded
	} else if p.State != loaded {
		p.State = waiting
	}
	return p
}

// stateInSample returns the state according to a single sample. failing: a reload of the candidate was rejected since it
// was written.
func stateInSample(s sample, want expectation, failing bool) replicaState {
	reported := s.Metrics
	if reported == nil {
		return unseen
	}
	isHashPredicted := want.Hash != ""
	hasReloaded := reported.Hash != "" // CoreDNS reports no hash before its first reload
	sameHash := isHashPredicted && reported.Hash == want.Hash
	mayBeCandidate := sameHash || !isHashPredicted
	switch {
	case failing && mayBeCandidate:
		return rejected
	case !want.matchesZones(reported.Zones): // this also happens while CoreDNS replaces its servers
		return waiting
	case sameHash:
		return loaded
	case isHashPredicted && hasReloaded: // it has read another file
		return waiting
	}

	// The zones match, but one of the two hashes is unknown.
	switch {
	case want.ZonesDiffer || want.startedWithCandidate(s):
		return loaded
	case !isHashPredicted:
		return unseen
	}
	return waiting
}

func (e expectation) matchesZones(zones map[string]bool) bool {
	for _, zone := range e.Zones {
		if !zones[zone] {
			return false
		}
	}
	for _, zone := range e.Gone {
		if zones[zone] {
			return false
		}
	}
	return true
}

func sampleOf(pod *corev1.Pod, container string) sample {
	s := sample{At: time.Now(), Pod: pod.UID, Created: pod.CreationTimestamp.Time}
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name != container {
			continue
		}
		s.Restarts = c.RestartCount
		if c.State.Running != nil {
			s.Started = c.State.Running.StartedAt.Time
		}
		exitedWithError := c.State.Terminated != nil && c.State.Terminated.ExitCode != 0
		isInCrashLoop := c.State.Waiting != nil && c.State.Waiting.Reason == "CrashLoopBackOff"
		s.Crashing = exitedWithError || isInCrashLoop
	}
	return s
}
