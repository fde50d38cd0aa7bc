package rollout

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// Each case adds the samples of one replica in order, and checks its final state. The written configuration has the hash "new".
// CoreDNS reports an empty hash until its first reload.
func TestProgress(t *testing.T) {
	written := time.Unix(10_000, 0)
	longBefore, soonAfter := written.Add(-time.Hour), written.Add(10*time.Second)
	longAfter := written.Add(3 * time.Minute) // the kubelet has updated the mounted file, and CoreDNS had time to reload it
	const zone = "openmcp.cluster."
	zones := func(names ...string) map[string]bool {
		set := map[string]bool{".": true}
		for _, n := range names {
			set[n] = true
		}
		return set
	}
	running := func(hash string, rejectedReloads float64, z map[string]bool) sample {
		return sample{Pod: "1", Created: longBefore, Started: longBefore, Metrics: &metrics{Hash: hash, Failed: rejectedReloads, Zones: z}}
	}
	inNewPod := func(created time.Time) sample {
		s := running("", 0, zones(zone))
		s.Pod, s.Created, s.Started = "2", created, soonAfter
		return s
	}
	restartedAt := func(started time.Time) sample {
		s := running("", 0, zones(zone))
		s.Restarts, s.Started = 1, started
		return s
	}
	longAfterRestart := func(hash string) sample {
		s := restartedAt(soonAfter)
		s.At = longAfter
		s.Metrics.Hash = hash
		return s
	}

	// The changes that were written.
	newZone := expectation{Hash: "new", Zones: []string{".", zone}, ZonesDiffer: true, Written: written, MountsFresh: written.Add(staleMount)}
	newUpstreams := newZone
	newUpstreams.ZonesDiffer = false
	newUpstreams.Reloads = 45 * time.Second
	sameSecond := newUpstreams
	sameSecond.Written = written.Add(400 * time.Millisecond) // Kubernetes' times have whole seconds
	removal := expectation{
		Hash: "new", Zones: []string{"."}, Gone: []string{zone}, ZonesDiffer: true, Written: written, MountsFresh: written.Add(staleMount),
	}
	unknownHash := newZone
	unknownHash.Hash = ""

	for name, c := range map[string]struct {
		expect  expectation
		samples []sample
		state   replicaState
	}{
		"loaded": {
			expect:  newZone,
			samples: []sample{running("old", 0, zones()), running("new", 0, zones(zone)), running("new", 0, zones(zone))},
			state:   loaded,
		},
		"seen once is not enough, the failure is counted a moment later": {
			expect:  newZone,
			samples: []sample{running("old", 0, zones()), running("new", 0, zones(zone))},
			state:   waiting,
		},
		"rejected: the hash is that of the candidate all the same": {
			expect:  newZone,
			samples: []sample{running("old", 0, zones()), running("new", 1, zones()), running("new", 1, zones())},
			state:   rejected,
		},
		"rejected, and the zones were there before": {
			expect:  newUpstreams,
			samples: []sample{running("old", 0, zones(zone)), running("new", 1, zones(zone)), running("new", 1, zones(zone))},
			state:   rejected,
		},
		"rejected between two samples": {
			expect:  newUpstreams,
			samples: []sample{running("old", 2, zones(zone)), running("new", 2, zones(zone)), running("new", 3, zones(zone))},
			state:   rejected,
		},
		"another writer's file was rejected in between": {
			expect: newZone,
			samples: []sample{
				running("old", 0, zones()),
				running("other", 1, zones()),
				running("new", 1, zones(zone)),
				running("new", 1, zones(zone)),
			},
			state: loaded,
		},
		"absent before the first reload": {
			expect:  newZone,
			samples: []sample{running("", 0, zones()), running("", 0, zones())},
			state:   waiting,
		},
		"between the old servers and the new": {
			expect:  newZone,
			samples: []sample{running("old", 0, zones()), running("new", 0, zones()), running("new", 0, zones())},
			state:   waiting,
		},
		"removed": {
			expect:  removal,
			samples: []sample{running("old", 0, zones(zone)), running("new", 0, zones()), running("new", 0, zones())},
			state:   loaded,
		},
		"not removed yet": {
			expect:  removal,
			samples: []sample{running("old", 0, zones(zone)), running("old", 0, zones(zone))},
			state:   waiting,
		},
		"hash unknown, zones match": {
			expect:  unknownHash,
			samples: []sample{running("", 0, zones()), running("x", 0, zones(zone)), running("x", 0, zones(zone))},
			state:   loaded,
		},
		"hash unknown, rejected": {
			expect:  unknownHash,
			samples: []sample{running("", 0, zones()), running("x", 1, zones()), running("x", 1, zones())},
			state:   rejected,
		},
		"no metrics": {
			expect:  newZone,
			samples: []sample{{Pod: "1", Started: longBefore}, {Pod: "1", Started: longBefore}},
			state:   unseen,
		},
		"missing metrics keep the state": {
			expect: newZone,
			samples: []sample{
				running("old", 0, zones()), running("new", 0, zones(zone)), running("new", 0, zones(zone)), {Pod: "1", Started: longBefore},
			},
			state: loaded,
		},
		"a new pod has read nothing else": {
			expect: newUpstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				inNewPod(soonAfter),
				inNewPod(soonAfter),
			},
			state: loaded,
		},
		"a restarted container may have read an old file": {
			expect: newUpstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				restartedAt(soonAfter),
				restartedAt(soonAfter),
			},
			state: waiting,
		},
		"a restarted container that would have reloaded an old file by now": {
			expect: newUpstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				longAfterRestart(""),
				longAfterRestart(""),
			},
			state: loaded,
		},
		"one that has reloaded another file": {
			expect: newUpstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				longAfterRestart("x"),
				longAfterRestart("x"),
			},
			state: waiting,
		},
		"a pod that was created in the second of the write": {
			expect: sameSecond,
			samples: []sample{
				running("old", 0, zones(zone)),
				inNewPod(written),
				inNewPod(written),
			},
			state: loaded,
		},
		"a container restarted when mounts were fresh": {
			expect: newUpstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				restartedAt(longAfter),
				restartedAt(longAfter),
			},
			state: loaded,
		},
		"crashes after the write": {
			expect: newZone,
			samples: []sample{
				running("old", 0, zones()),
				{Pod: "1", Restarts: 1, Crashing: true}, {Pod: "1", Restarts: 1, Crashing: true},
			},
			state: rejected,
		},
		"a new pod crashes after the write": {
			expect:  newZone,
			samples: []sample{{Pod: "2", Created: soonAfter, Restarts: 1, Crashing: true}},
			state:   rejected,
		},
		"crashed before the write": {
			expect:  newZone,
			samples: []sample{{Pod: "1", Restarts: 7, Crashing: true}, {Pod: "1", Restarts: 7, Crashing: true}},
			state:   unseen,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var p progress
			for _, s := range c.samples {
				p = p.add(s, c.expect)
			}
			if p.State != c.state {
				t.Errorf("got %s, want %s", p.State, c.state)
			}
		})
	}
}

func TestSampleOf(t *testing.T) {
	pod := &corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
		{Name: "sidecar", RestartCount: 9},
		{Name: "coredns", RestartCount: 2, State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}},
	}}}
	if s := sampleOf(pod, "coredns"); !s.Crashing || s.Restarts != 2 || !s.Started.IsZero() {
		t.Errorf("got %+v", s)
	}
}
