package rollout

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

func TestProgress(t *testing.T) {
	written := time.Unix(10_000, 0)
	old, fresh := written.Add(-time.Hour), written.Add(10*time.Second)
	late := written.Add(3 * time.Minute)
	const zone = "openmcp.cluster."
	zones := func(names ...string) map[string]bool {
		m := map[string]bool{".": true}
		for _, n := range names {
			m[n] = true
		}
		return m
	}
	running := func(hash string, failed float64, z map[string]bool) sample {
		return sample{Pod: "1", Created: old, Started: old, Metrics: &metrics{Hash: hash, Failed: failed, Zones: z}}
	}
	with := func(m sample, f func(*sample)) sample {
		f(&m)
		return m
	}

	first := expectation{Hash: "new", Zones: []string{".", zone}, ZonesDiffer: true, Written: written, MountsFresh: written.Add(staleMount)}
	upstreams := first
	upstreams.ZonesDiffer, upstreams.Reloads = false, 45*time.Second
	sameSecond := upstreams
	sameSecond.Written = written.Add(400 * time.Millisecond)
	restarted := func(m *sample) { m.Restarts, m.Started, m.At = 1, fresh, written.Add(3*time.Minute) }
	removal := expectation{
		Hash: "new", Zones: []string{"."}, Gone: []string{zone}, ZonesDiffer: true, Written: written, MountsFresh: written.Add(staleMount),
	}
	unknown := first
	unknown.Hash = ""

	for name, c := range map[string]struct {
		want    expectation
		samples []sample
		state   replicaState
	}{
		"loaded": {
			want:    first,
			samples: []sample{running("old", 0, zones()), running("new", 0, zones(zone)), running("new", 0, zones(zone))},
			state:   loaded,
		},
		"seen once is not enough, the failure is counted a moment later": {
			want:    first,
			samples: []sample{running("old", 0, zones()), running("new", 0, zones(zone))},
			state:   waiting,
		},
		"rejected: the hash is that of the candidate all the same": {
			want:    first,
			samples: []sample{running("old", 0, zones()), running("new", 1, zones()), running("new", 1, zones())},
			state:   rejected,
		},
		"rejected, and the zones were there before": {
			want:    upstreams,
			samples: []sample{running("old", 0, zones(zone)), running("new", 1, zones(zone)), running("new", 1, zones(zone))},
			state:   rejected,
		},
		"rejected between two samples": {
			want:    upstreams,
			samples: []sample{running("old", 2, zones(zone)), running("new", 2, zones(zone)), running("new", 3, zones(zone))},
			state:   rejected,
		},
		"another writer's file was rejected in between": {
			want: first,
			samples: []sample{
				running("old", 0, zones()),
				running("other", 1, zones()),
				running("new", 1, zones(zone)),
				running("new", 1, zones(zone)),
			},
			state: loaded,
		},
		"absent before the first reload": {
			want:    first,
			samples: []sample{running("", 0, zones()), running("", 0, zones())},
			state:   waiting,
		},
		"between the old servers and the new": {
			want:    first,
			samples: []sample{running("old", 0, zones()), running("new", 0, zones()), running("new", 0, zones())},
			state:   waiting,
		},
		"removed": {
			want:    removal,
			samples: []sample{running("old", 0, zones(zone)), running("new", 0, zones()), running("new", 0, zones())},
			state:   loaded,
		},
		"not removed yet": {
			want:    removal,
			samples: []sample{running("old", 0, zones(zone)), running("old", 0, zones(zone))},
			state:   waiting,
		},
		"hash unknown, zones match": {
			want:    unknown,
			samples: []sample{running("", 0, zones()), running("x", 0, zones(zone)), running("x", 0, zones(zone))},
			state:   loaded,
		},
		"hash unknown, rejected": {
			want:    unknown,
			samples: []sample{running("", 0, zones()), running("x", 1, zones()), running("x", 1, zones())},
			state:   rejected,
		},
		"no metrics": {
			want:    first,
			samples: []sample{{Pod: "1", Started: old}, {Pod: "1", Started: old}},
			state:   unseen,
		},
		"missing metrics keep the state": {
			want:    first,
			samples: []sample{running("old", 0, zones()), running("new", 0, zones(zone)), running("new", 0, zones(zone)), {Pod: "1", Started: old}},
			state:   loaded,
		},
		"a new pod has read nothing else": {
			want: upstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				with(running("", 0, zones(zone)), func(m *sample) { m.Pod, m.Created, m.Started = "2", fresh, fresh }),
				with(running("", 0, zones(zone)), func(m *sample) { m.Pod, m.Created, m.Started = "2", fresh, fresh }),
			},
			state: loaded,
		},
		"a restarted container may have read an old file": {
			want: upstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				with(running("", 0, zones(zone)), func(m *sample) { m.Restarts, m.Started = 1, fresh }),
				with(running("", 0, zones(zone)), func(m *sample) { m.Restarts, m.Started = 1, fresh }),
			},
			state: waiting,
		},
		"a restarted container that would have reloaded an old file by now": {
			want: upstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				with(running("", 0, zones(zone)), restarted),
				with(running("", 0, zones(zone)), restarted),
			},
			state: loaded,
		},
		"one that has reloaded another file": {
			want: upstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				with(running("x", 0, zones(zone)), restarted),
				with(running("x", 0, zones(zone)), restarted),
			},
			state: waiting,
		},
		"a pod that was created in the second of the write": {
			want: sameSecond,
			samples: []sample{
				running("old", 0, zones(zone)),
				with(running("", 0, zones(zone)), func(m *sample) { m.Pod, m.Created, m.Started = "2", written, fresh }),
				with(running("", 0, zones(zone)), func(m *sample) { m.Pod, m.Created, m.Started = "2", written, fresh }),
			},
			state: loaded,
		},
		"a container restarted when mounts were fresh": {
			want: upstreams,
			samples: []sample{
				running("old", 0, zones(zone)),
				with(running("", 0, zones(zone)), func(m *sample) { m.Restarts, m.Started = 1, late }),
				with(running("", 0, zones(zone)), func(m *sample) { m.Restarts, m.Started = 1, late }),
			},
			state: loaded,
		},
		"crashes after the write": {
			want: first,
			samples: []sample{
				running("old", 0, zones()),
				{Pod: "1", Restarts: 1, Crashing: true}, {Pod: "1", Restarts: 1, Crashing: true},
			},
			state: rejected,
		},
		"a new pod crashes after the write": {
			want:    first,
			samples: []sample{{Pod: "2", Created: fresh, Restarts: 1, Crashing: true}},
			state:   rejected,
		},
		"crashed before the write": {
			want:    first,
			samples: []sample{{Pod: "1", Restarts: 7, Crashing: true}, {Pod: "1", Restarts: 7, Crashing: true}},
			state:   unseen,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var s progress
			for _, m := range c.samples {
				s = s.add(m, c.want)
			}
			if s.State != c.state {
				t.Errorf("got %s, want %s", s.State, c.state)
			}
		})
	}
}

func TestSampleOf(t *testing.T) {
	pod := &corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
		{Name: "sidecar", RestartCount: 9},
		{Name: "coredns", RestartCount: 2, State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}},
	}}}
	if m := sampleOf(pod, "coredns"); !m.Crashing || m.Restarts != 2 || !m.Started.IsZero() {
		t.Errorf("got %+v", m)
	}
}
