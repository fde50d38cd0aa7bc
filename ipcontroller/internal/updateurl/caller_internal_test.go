package updateurl

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// world is an API server and a service, for simulated time.
type world struct {
	t *testing.T

	mu       sync.Mutex
	address  netip.Addr // zero: there is no ConfigMap with addresses
	secret   *corev1.Secret
	stored   *corev1.ConfigMap
	readOnly bool
	answer   string
	delay    time.Duration
	calls    []string // the addresses that were sent
}

func inWorld(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		test(&world{t: t, address: first4, secret: secretWith("url", "https://a.example/?ip={ipv4}&token="+token), answer: "good"})
	})
}

// after makes a change, and lets time pass.
func (w *world) after(d time.Duration, change func()) {
	w.mu.Lock()
	change()
	w.mu.Unlock()
	time.Sleep(d)
	synctest.Wait()
}

func (w *world) wait(d time.Duration) { w.after(d, func() {}) }

// start runs a replica that believes to be the leader. stop does not wait for it.
func (w *world) start() (c *Caller, stop func()) {
	c = NewCallers(Config{
		Targets: []Target{{Secret: "service"}}, Secrets: secrets{w}, ConfigMaps: w, ConfigMap: wanip.DefaultName,
		MayCall: func(wanip.Leader) bool { return true }, Called: func(string, Status) {}, Checked: func(string, Status, Status) {},
	})[0]
	c.transport = func(template) http.RoundTripper { return w }
	ctx, stop := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	running.Go(func() { c.Run(ctx) })
	w.t.Cleanup(running.Wait)
	return c, stop
}

func (w *world) expect(c *Caller, state State, calls ...netip.Addr) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if c.Status().State != state || !slices.EqualFunc(w.calls, calls, func(got string, want netip.Addr) bool { return got == want.String() }) {
		w.t.Fatalf("%+v after the calls %v, want %s after %v", c.Status(), w.calls, state, calls)
	}
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	w.mu.Lock()
	w.calls = append(w.calls, r.URL.Query().Get("ip"))
	answer, delay := w.answer, w.delay
	w.mu.Unlock()
	select {
	case <-time.After(delay):
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(answer))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

type secrets struct{ *world }

func (s secrets) Get(_ context.Context, name string, _ metav1.GetOptions) (*corev1.Secret, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.secret == nil {
		return nil, apierrors.NewNotFound(corev1.Resource("secrets"), name)
	}
	return s.secret.DeepCopy(), nil
}

func (w *world) Get(_ context.Context, name string, _ metav1.GetOptions) (*corev1.ConfigMap, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch now := time.Now(); {
	case name == wanip.DefaultName && w.address.IsValid():
		found := wanip.Finding{Status: wanip.Verified, Addr: w.address, DetectedAt: now, VerifiedAt: now, ChangedAt: now}
		return wanip.Encode(wanip.State{IPv4: found, WrittenAt: now, Sequence: 1})
	case name == wanip.DefaultName+"-urls" && w.stored != nil:
		return w.stored.DeepCopy(), nil
	}
	return nil, apierrors.NewNotFound(corev1.Resource("configmaps"), name)
}

func (w *world) Create(ctx context.Context, cm *corev1.ConfigMap, _ metav1.CreateOptions) (*corev1.ConfigMap, error) {
	return w.Update(ctx, cm, metav1.UpdateOptions{})
}

func (w *world) Update(_ context.Context, cm *corev1.ConfigMap, _ metav1.UpdateOptions) (*corev1.ConfigMap, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.readOnly:
		return nil, errors.New("forbidden")
	case w.stored != nil && w.stored.ResourceVersion != cm.ResourceVersion:
		return nil, apierrors.NewConflict(corev1.Resource("configmaps"), cm.Name, nil)
	}
	w.stored = cm.DeepCopy()
	w.stored.ResourceVersion += "1"
	return cm, nil
}

func TestSeveralLeadersCallOnceForEachChange(t *testing.T) {
	inWorld(t, func(w *world) {
		w.delay = time.Second
		c, _ := w.start()
		w.start()
		w.start()
		w.wait(time.Hour)
		w.after(patience, func() { w.address = netip.Addr{} })
		w.expect(c, Waiting, first4)
		w.wait(time.Hour)
		w.expect(c, Stalled, first4)
		w.after(time.Hour, func() { w.address = first4 })
		w.after(time.Hour, func() { w.address = second4 })
		w.after(time.Hour, func() { w.address = first4 })
		w.expect(c, Accepted, first4, second4, first4)
	})
}

func TestWakeCallsBeforeTheNextCheck(t *testing.T) {
	inWorld(t, func(w *world) {
		c, _ := w.start()
		w.wait(time.Second)
		w.after(settleTime, func() {
			w.address = second4
			c.Wake()
		})
		w.expect(c, Accepted, first4, second4)
	})
}

func TestStoppedReplicaCompletesItsCall(t *testing.T) {
	inWorld(t, func(w *world) {
		w.delay = 12 * time.Second
		_, stop := w.start()
		w.wait(time.Second)
		stop()
		next, _ := w.start()
		w.wait(time.Second)
		w.expect(next, Calling, first4)
		w.wait(time.Hour)
		w.expect(next, Accepted, first4)
	})
}

func TestRetriesHaveAGrowingDelay(t *testing.T) {
	inWorld(t, func(w *world) {
		w.answer = "servererror"
		c, _ := w.start()
		w.wait(449 * time.Second)
		w.expect(c, Failed, first4, first4, first4, first4) // after 0, 30, 90 and 210 seconds
		w.after(time.Hour, func() { w.answer = "good" })
		w.expect(c, Accepted, first4, first4, first4, first4, first4)
	})
}

func TestSilentServiceTimesOut(t *testing.T) {
	inWorld(t, func(w *world) {
		w.delay = time.Hour
		c, _ := w.start()
		w.wait(callTimeout)
		w.expect(c, Failed, first4)
		if !strings.HasPrefix(c.Status().Detail, "no response within") {
			t.Error(c.Status())
		}
	})
}

func TestPauseAfter911OutlastsARestartAndANewAddress(t *testing.T) {
	inWorld(t, func(w *world) {
		w.answer = "911"
		_, stop := w.start()
		w.wait(time.Minute)
		stop()
		c, _ := w.start()
		w.after(28*time.Minute, func() { w.address, w.answer = second4, "good" })
		w.expect(c, Failed, first4)
		w.wait(2 * time.Minute)
		w.expect(c, Accepted, first4, second4)
	})
}

func TestRefusalLastsUntilTheSecretChanges(t *testing.T) {
	inWorld(t, func(w *world) {
		w.answer = "badauth"
		c, _ := w.start()
		w.wait(time.Hour)
		w.after(time.Hour, func() { w.address, w.secret.Labels = netip.Addr{}, map[string]string{"a": "b"} })
		w.expect(c, Refused, first4)
		w.after(48*time.Hour, func() { w.address, w.answer = second4, "good" })
		w.expect(c, Refused, first4)
		w.after(checkInterval, func() { w.secret.Data["password"] = []byte("right") })
		w.expect(c, Accepted, first4, second4)
		w.after(checkInterval, func() { w.secret = nil })
		w.expect(c, Invalid, first4, second4)
	})
}

func TestNoCallIsRepeatedWhileNothingCanBeStored(t *testing.T) {
	inWorld(t, func(w *world) {
		w.readOnly, w.delay = true, 12*time.Second
		c, _ := w.start()
		w.wait(time.Hour)
		w.expect(c, Failed)
		w.after(checkInterval+time.Second, func() { w.readOnly = false })
		w.after(time.Hour, func() { w.readOnly = true }) // during the call
		w.expect(c, Failed, first4)
		w.after(time.Hour, func() { w.readOnly = false })
		w.expect(c, Accepted, first4)
	})
}

func TestNewLeaderWaitsForAResultThatAnOutageHasDelayed(t *testing.T) {
	inWorld(t, func(w *world) {
		w.delay = 2 * time.Second
		w.start()
		w.wait(time.Second)
		w.after(time.Minute, func() { w.readOnly = true }) // during the call
		w.after(0, func() { w.readOnly = false })
		next, _ := w.start()
		w.wait(time.Hour)
		w.expect(next, Accepted, first4)
	})
}

func TestCallWithoutAResultIsRepeated(t *testing.T) {
	inWorld(t, func(w *world) {
		w.delay = 2 * time.Second
		_, stop := w.start()
		w.wait(time.Second)
		stop()
		w.after(time.Minute, func() { w.readOnly = true })
		w.after(0, func() { w.readOnly = false })
		next, _ := w.start()
		w.wait(firstRetry)
		w.expect(next, Accepted, first4, first4)
	})
}

func TestStoppedReplicaKeepsTheRecordOfAURLThatAnUpgradeHasAdded(t *testing.T) {
	inWorld(t, func(w *world) {
		w.delay = 2 * time.Second
		_, stop := w.start()
		w.wait(time.Second)
		stop()
		w.after(time.Minute, func() { w.stored.Data["added"] = "{}" })
		if w.stored.Data["added"] == "" {
			t.Error(w.stored.Data)
		}
	})
}

func TestInvalidAndObsoleteRecordsAreReplaced(t *testing.T) {
	inWorld(t, func(w *world) {
		w.stored = &corev1.ConfigMap{Data: map[string]string{"service": "{", "removed": "{}"}}
		w.stored.ResourceVersion = "1"
		c, _ := w.start()
		w.wait(time.Hour)
		w.expect(c, Accepted, first4)
		if len(w.stored.Data) != 1 || strings.Contains(w.stored.String(), token) {
			t.Error(w.stored.Data)
		}
	})
}
