package share

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

const sharedHost = "www.example.org"

// blueAndGreen returns two clusters that have shared a name for a while. The clock of blue is ahead by skew.
func blueAndGreen(t *testing.T, skew time.Duration) (blue, green *cluster) {
	w := newZone(t)
	for _, c := range [][2]string{{"blue", "203.0.113.1"}, {"green", "203.0.113.2"}} {
		w.clusters = append(w.clusters, &cluster{
			world: w, registry: registryOf(c[0]), monitor: HeartbeatMonitor{Timeout: DefaultTimeout},
			wants: map[string]string{sharedHost: c[1]}, running: true,
		})
	}
	w.clusters[0].skew = skew
	w.runFor(10 * time.Minute)
	return w.clusters[0], w.clusters[1]
}

// Whatever blue's clock shows, green excludes blue only after it has stopped. If the clock is right, no restart of green delays that.
func TestRestartsNeitherDelayNorCauseAFailover(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		const step = 5 * time.Second
		blue, green := blueAndGreen(t, rapid.SampledFrom([]time.Duration{0, 0, -time.Hour, -4 * time.Minute, time.Hour}).Draw(rt, "skew"))
		stop := green.now.Add(time.Duration(rapid.IntRange(0, 60).Draw(rt, "steps until blue stops")) * step)
		restartsEvery := rapid.IntRange(1, 70).Draw(rt, "steps between restarts")
		for i := 1; green.now.Sub(stop) < DefaultTimeout+green.monitor.Interval(); i++ {
			blue.running = green.now.Before(stop)
			if i%restartsEvery == 0 {
				stored := green.monitor.silences("public")
				green.monitor = HeartbeatMonitor{Timeout: DefaultTimeout}
				green.monitor.resume(stored)
			}
			green.run()
			blue.run()
			isEarly := blue.running || blue.skew >= 0 && green.now.Sub(stop) < DefaultTimeout-2*green.monitor.Interval()
			if isEarly && len(green.monitor.Lost()) > 0 {
				rt.Fatalf("blue is lost %v after its stop", green.now.Sub(stop))
			}
			green.now = green.now.Add(step)
		}
		if got := green.existing(sharedHost, "A").Values; blue.skew <= 0 && !slices.Equal(got, []string{"203.0.113.2"}) {
			rt.Errorf("the answer is still %q", got)
		}
	})
}

func TestAnOutageOfTheZoneExcludesNoCluster(t *testing.T) {
	for outage := time.Minute; outage < 2*DefaultTimeout; outage += 10 * time.Second {
		blue, green := blueAndGreen(t, 0)
		green.now = green.now.Add(outage)
		blue.running = false // it needs a minute longer to recover
		green.runFor(time.Minute + time.Second)
		if got := green.existing(sharedHost, "A").Values; len(got) != 2 {
			t.Errorf("after an outage of %v, the answer is %q", outage, got)
		}
	}
}

// Green has judged blue as gone, and has planned its deletion. Then blue returns.
func TestADeletionSparesAClusterThatHasJustReturned(t *testing.T) {
	for name, comeBack := range map[string]func(blue *cluster){
		"completely": (*cluster).maintain,
		"without ready pods": func(blue *cluster) {
			blue.checksReadiness = true
			blue.restart(podsNotReady)
			blue.maintain()
		},
		"with a new address, and no heartbeat yet": func(blue *cluster) {
			blue.wants[sharedHost] = "203.0.113.3"
			blue.synchronize()
		},
		"during the write": func(blue *cluster) { blue.beforeWrite = blue.maintain },
	} {
		blue, green := blueAndGreen(t, 0)
		blue.running = false
		green.runFor(10 * time.Minute)
		judged := green.monitor.checked

		blue.running = true
		comeBack(blue)
		err := judged.Apply(t.Context(), slog.New(slog.DiscardHandler), green, green.planHost(judged, sharedHost, ""), nil)
		if got := green.existing(sharedHost, "A"); err != nil || got == nil || got.Values[0] != blue.wants[sharedHost] {
			t.Errorf("blue returns %s: the answer is %v (error: %v), want its address", name, got, err)
		}
	}
}
