package share

import (
	"strings"
	"testing"
	"time"
)

// move is a name that has moved from blue to green, and that green has just stopped sharing. Blue is still its standby.
type move struct {
	*world
	t           *testing.T
	blue, green *cluster
}

const (
	movedHost                 = "www.example.org"
	blueAddress, greenAddress = "203.0.113.1", "203.0.113.2"
)

func newMove(t *testing.T) *move {
	w := newZone(t)
	join := func(owner, address string, priority int) *cluster {
		c := &cluster{
			world: w, registry: registryOf(owner), monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
			wants: map[string]string{movedHost: address}, priority: priority, running: true,
		}
		w.clusters = append(w.clusters, c)
		return c
	}
	m := &move{world: w, t: t, green: join("green", greenAddress, 10), blue: join("blue", blueAddress, 20)}
	m.keepsAnswer(greenAddress, DefaultTimeout)
	m.green.unshared = true
	return m
}

func (m *move) answer() string { return strings.Join(m.existing(movedHost, "A").Values, " ") }

// keepsAnswer runs the clusters for some time, and checks the answer after each run of a cluster.
func (m *move) keepsAnswer(want string, d time.Duration) {
	m.t.Helper()
	for start := m.now; m.now.Sub(start) < d; m.now = m.now.Add(5 * time.Second) {
		for _, c := range m.clusters {
			c.run()
			if got := m.answer(); got != want {
				m.t.Fatalf("after %s, the answer is %s, want %s:\n%s", m.now.Sub(start), got, want, m.world)
			}
		}
	}
}

func (m *move) requireSoleOwner(c *cluster) {
	m.t.Helper()
	if z := m.zone(c.registry); z.lookup(movedHost) != nil || len(z.unshared(movedHost)) == 0 {
		m.t.Errorf("%s does not have the name for itself:\n%s", c.registry.Owner(), m.world)
	}
}

func TestANameDoesNotReturnToAClusterThatIsSlowToLeave(t *testing.T) {
	for name, isWebhookRunning := range map[string]bool{"its deletion is delayed": true, "its webhook is paused": false} {
		for _, delay := range []time.Duration{5 * time.Second, time.Minute, 4 * time.Minute} {
			t.Run(name+" for "+delay.String(), func(t *testing.T) {
				m := newMove(t)
				m.blue.running = isWebhookRunning
				m.keepsAnswer(greenAddress, delay)
				m.blue.running, m.blue.wants[movedHost] = true, ""
				m.keepsAnswer(greenAddress, 10*time.Second)
				m.requireSoleOwner(m.green)
			})
		}
	}
}

func TestAnAddressChangesWhileItsClusterAwaitsTheStandby(t *testing.T) {
	m := newMove(t)
	m.green.wants[movedHost] = "203.0.113.3"
	m.keepsAnswer("203.0.113.3", time.Minute)
}

// The standby fails during the wait, so it is not lost yet when the wait ends.
func TestANameIsNotLeftToAStandbyWithoutHeartbeats(t *testing.T) {
	m := newMove(t)
	m.keepsAnswer(greenAddress, 2*time.Minute)
	m.blue.running = false
	m.keepsAnswer(greenAddress, 2*DefaultTimeout)
	m.requireSoleOwner(m.green)
}

func TestANameStaysIfItsStandbyStopsSharingToo(t *testing.T) {
	m := newMove(t)
	m.keepsAnswer(greenAddress, time.Minute)
	m.blue.unshared = true
	m.keepsAnswer(greenAddress, 10*time.Second)
	m.requireSoleOwner(m.green)
}

func TestAStandbyThatStillRequestsTheNameGetsIt(t *testing.T) {
	m := newMove(t)
	m.keepsAnswer(greenAddress, DefaultTimeout-time.Minute)
	m.green.unshared = false // the next wait begins anew
	m.keepsAnswer(greenAddress, time.Minute)
	m.green.unshared = true
	m.keepsAnswer(greenAddress, DefaultTimeout)
	m.keepsAnswer(blueAddress, DefaultTimeout)
}

// A cluster that is the last one of any name keeps writing heartbeats, so each of its other names needs this protection.
func TestAnExcludedClusterOnlyReturnsWhenItKnowsItsObjects(t *testing.T) {
	m := newMove(t)
	m.green.unshared, m.green.running = false, false
	for start := m.now; m.now.Sub(start) < 2*DefaultTimeout; m.now = m.now.Add(5 * time.Second) {
		m.blue.run()
	}
	m.green.running, m.green.monitor.AwaitsObjects = true, true
	m.keepsAnswer(blueAddress, DefaultTimeout)
	m.green.monitor.AwaitsObjects = false
	m.keepsAnswer(greenAddress, time.Minute)
}
