package controller

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

// fakeChannel is a process's connection to the control channel of a fakeServer.
type fakeChannel struct {
	process *process
	server  *fakeServer
	config  nameserver.RNDC
}

// acceptsKey reports whether a controls statement contains a key and its secret.
func acceptsKey(controls string, k keyfile.Key) bool {
	_, list, _ := strings.Cut(controls, "keys {")
	return strings.Contains(controls, k.Statement()) && strings.Contains(list, fmt.Sprintf("%q;", k.Name))
}

func (p *process) channel(c nameserver.RNDC) (Channel, error) {
	p.fixture.mu.Lock()
	defer p.fixture.mu.Unlock()
	name, _, _ := strings.Cut(c.Address, ".")
	return &fakeChannel{p, p.fixture.servers["dns/"+name], c}, nil
}

// Status implements Channel.
func (f *fakeChannel) Status(context.Context) (rndc.Status, error) {
	f.server.mu.Lock()
	defer f.server.mu.Unlock()
	if !acceptsKey(f.server.controls, f.config.Key) {
		return rndc.Status{}, &rndc.Denied{Addr: f.config.Address, Key: f.config.Key.Name}
	}
	return rndc.Status{}, nil
}

// Reconfig implements Channel.
func (f *fakeChannel) Reconfig(ctx context.Context) error {
	if _, err := f.Status(ctx); err != nil {
		return err
	}
	return f.process.step("reconfig "+f.server.name, func() error {
		f.server.withLock(func() { f.server.controls = f.server.mounted })
		return nil
	})
}

// serversWithSharedKey adds two servers whose shared control key is due for rotation in a minute. Secret updates reach them with a delay.
func (w *fixture) serversWithSharedKey(mountDelay time.Duration) (secret *corev1.Secret, servers []*fakeServer) {
	const rotateAfter = 720 * time.Hour
	key := keyfile.Key{Name: "rndc", Algorithm: "hmac-sha256", Secret: "c2VjcmV0"}
	controls := key.Statement() + "controls { inet * port 953 allow { 10.0.0.0/8; } keys { \"rndc\"; }; };\n"
	secret = &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace:   "dns",
			Name:        "control",
			Annotations: map[string]string{keySince: time.Now().Add(time.Minute - rotateAfter).Format(time.RFC3339)},
		},
		Data: map[string][]byte{"key": []byte(key.Statement()), "control.conf": []byte(controls)},
	}
	w.create(secret)
	for _, name := range []string{"a", "b"} {
		s := w.server(name, v1alpha1.Primary, func(o *v1alpha1.DNSServer) {
			o.Spec.Control = &v1alpha1.Control{
				RNDC: &v1alpha1.RNDC{Address: name + ".example.net:953", Key: v1alpha1.SecretReference{Name: "control"}},
			}
			if name == "a" {
				o.Spec.Control.RNDC.RotateAfter = &metav1.Duration{Duration: rotateAfter}
			}
		})
		s.withLock(func() { s.controls, s.mounted = controls, controls })
		servers = append(servers, s)
	}
	go func() { // simulates the kubelet, which mounts the Secret with a delay
		for w.t.Context().Err() == nil {
			snapshot := w.secret()
			select {
			case <-w.t.Context().Done():
			case <-time.After(mountDelay):
			}
			for _, s := range servers {
				s.withLock(func() { s.mounted = string(snapshot.Data["control.conf"]) })
			}
		}
	}()
	return secret, servers
}

func (w *fixture) secret() *corev1.Secret {
	var s corev1.Secret
	_ = w.api.Get(context.Background(), types.NamespacedName{Namespace: "dns", Name: "control"}, &s)
	return &s
}

func (w *fixture) serverCondition(name, kind string) string {
	var s v1alpha1.DNSServer
	_ = w.api.Get(context.Background(), types.NamespacedName{Namespace: "dns", Name: name}, &s)
	return reason(s.Status.Conditions, kind)
}

// wantRotated checks that all servers accept only the new key.
func (w *fixture) wantRotated(servers []*fakeServer) {
	w.t.Helper()
	secret := w.secret()
	key, err := keyfile.Parse(secret.Data)
	isNewKey := err == nil && strings.HasPrefix(key.Name, "rndc-2000") // the simulated clock starts in the year 2000
	hasLeftovers := len(secret.Data) != 2                              // only key and control.conf may remain
	if !isNewKey || hasLeftovers {
		w.t.Errorf("%v, key %s; %q", err, key.Name, secret.Data)
	}
	want := "\ncontrols { inet * port 953 allow { 10.0.0.0/8; } keys { \"" + key.Name + "\"; }; };\n"
	for _, s := range servers {
		hasOneKey := strings.HasSuffix(s.controls, want) && strings.Count(s.controls, "secret") == 1
		if !hasOneKey || !acceptsKey(s.controls, key) {
			w.t.Errorf("%s has loaded %s\nwant %s", s.name, s.controls, want)
		}
	}
}

func TestKeyIsRotatedWithoutLosingControl(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		_, servers := w.serversWithSharedKey(70 * time.Second)
		w.start()
		time.Sleep(50 * time.Second) // the key is due after a minute
		if w.secret().Data["next"] != nil {
			t.Errorf("the next key exists too early: %q", w.secret().Data)
		}
		if w.serverCondition("a", v1alpha1.KeyCurrent) != "True KeyInTime" || w.serverCondition("b", v1alpha1.KeyCurrent) != "none" {
			t.Errorf("too early: %q", w.secret().Data)
		}
		// For ten minutes, both servers must stay under control. KeyNotTaken must be reported while the new key is not mounted yet.
		reported := false
		for range 600 {
			time.Sleep(time.Second)
			reported = reported || w.serverCondition("a", v1alpha1.KeyCurrent) == "False KeyNotTaken"
			for _, name := range []string{"a", "b"} {
				if got := w.serverCondition(name, v1alpha1.Controlled); got != "True InControl" {
					t.Fatalf("%s is %s", name, got)
				}
			}
		}
		w.wantRotated(servers)
		if got := w.serverCondition("a", v1alpha1.KeyCurrent); !reported || got != "True KeyInTime" {
			t.Errorf("KeyNotTaken reported: %t, final condition: %s", reported, got)
		}
	})
}

// staleReader returns an outdated version of a Secret.
type staleReader struct {
	client.Reader
	secret *corev1.Secret
}

func (b staleReader) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	b.secret.DeepCopyInto(o.(*corev1.Secret))
	return nil
}

// Each DNSServer that shares a key may rotate it.
func TestConcurrentRotationIsNotAnError(t *testing.T) {
	w := newFixture(t)
	secret, _ := w.serversWithSharedKey(time.Second)
	// The update stands for the rotation by another DNSServer. The controller reads the older version, so its own update conflicts.
	old := secret.DeepCopy()
	if err := w.api.Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	var s v1alpha1.DNSServer
	if err := w.api.Get(t.Context(), types.NamespacedName{Namespace: "dns", Name: "a"}, &s); err != nil {
		t.Fatal(err)
	}
	c := New(w.api, Options{Log: slog.New(slog.DiscardHandler), Secrets: staleReader{secret: old}})
	if got := c.rotate(t.Context(), &s, time.Now().Add(time.Hour)); !got.ready {
		t.Errorf("%+v", got)
	}
}

// The controller is killed before and after each step.
func TestRotationRecoversFromACrashAtAnyStep(t *testing.T) {
	killed := true // false once the process finishes before the step
	for step := 1; killed; step++ {
		for _, moment := range []bool{beforeStep, afterStep} {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				_, servers := w.serversWithSharedKey(5 * time.Second)
				w.startAndKill(step, moment)
				time.Sleep(3 * time.Minute)
				killed = w.process.dead()
				w.restart()
				time.Sleep(3 * time.Minute)
				w.wantRotated(servers)
				if updates := strings.Count(strings.Join(w.stepsSoFar(), "\n"), "update *v1.Secret"); updates < 4 {
					t.Errorf("the Secret was written %d times, want every step seen: %q", updates, w.stepsSoFar())
				}
			})
			if !killed {
				break
			}
		}
	}
}

func TestFailedRotationKeepsTheKeyAndReportsWhy(t *testing.T) {
	for name, c := range map[string]struct {
		mountDelay time.Duration
		change     func(w *fixture, s *corev1.Secret)
		want       string
	}{
		"named includes nothing": {
			mountDelay: 10000 * time.Hour, // the new key never reaches the servers
			change:     func(*fixture, *corev1.Secret) {},
			want:       "False KeyNotTaken",
		},
		"no control.conf": {
			mountDelay: time.Second,
			change:     func(_ *fixture, s *corev1.Secret) { delete(s.Data, "control.conf") },
			want:       "False SecretMalformed",
		},
		"also the TSIG key": {
			mountDelay: time.Second,
			change: func(w *fixture, _ *corev1.Secret) {
				w.server("c", v1alpha1.Primary, func(o *v1alpha1.DNSServer) { o.Spec.TSIG = &v1alpha1.SecretReference{Name: "control"} })
			},
			want: "False SecretMalformed",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newFixture(t)
				secret, _ := w.serversWithSharedKey(c.mountDelay)
				before := string(secret.Data["key"])
				c.change(w, secret)
				if err := w.api.Update(t.Context(), secret); err != nil {
					t.Fatal(err)
				}
				w.start()
				time.Sleep(time.Hour)
				if n := strings.Count(strings.Join(w.stepsSoFar(), "\n"), "reconfig"); n > 100 {
					t.Errorf("servers reloaded their configuration %d times in an hour", n)
				}
				if got := string(w.secret().Data["key"]); got != before {
					t.Errorf("the key became %s", got)
				}
				got := w.serverCondition("a", v1alpha1.KeyCurrent)
				control := w.serverCondition("a", v1alpha1.Controlled)
				if got != c.want || control != "True InControl" {
					t.Errorf("%s, %s; want %s", got, control, c.want)
				}
			})
		})
	}
}
