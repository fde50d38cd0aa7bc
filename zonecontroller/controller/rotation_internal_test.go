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

// fakeChannel is a control channel in the hands of a process.
type fakeChannel struct {
	p *process
	s *fakeServer
	c nameserver.RNDC
}

// takes says whether a controls statement has a key, with its secret.
func takes(controls string, k keyfile.Key) bool {
	_, list, _ := strings.Cut(controls, "keys {")
	return strings.Contains(controls, k.Statement()) && strings.Contains(list, fmt.Sprintf("%q;", k.Name))
}

func (p *process) channel(c nameserver.RNDC) (Channel, error) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	name, _, _ := strings.Cut(c.Address, ".")
	return &fakeChannel{p, p.w.servers["dns/"+name], c}, nil
}

// Status is of Channel.
func (f *fakeChannel) Status(context.Context) (rndc.Status, error) {
	f.s.mu.Lock()
	defer f.s.mu.Unlock()
	if !takes(f.s.controls, f.c.Key) {
		return rndc.Status{}, &rndc.Denied{Addr: f.c.Address, Key: f.c.Key.Name}
	}
	return rndc.Status{}, nil
}

// Reconfig is of Channel.
func (f *fakeChannel) Reconfig(ctx context.Context) error {
	if _, err := f.Status(ctx); err != nil {
		return err
	}
	return f.p.step("reconfig "+f.s.name, func() error {
		f.s.set(func() { f.s.controls = f.s.mounted })
		return nil
	})
}

// controlled makes two servers whose control channels share a key that is too old in a minute, and has its Secret come to them after a
// while.
func (w *world) controlled(arrives time.Duration) (secret *corev1.Secret, servers []*fakeServer) {
	key := keyfile.Key{Name: "rndc", Algorithm: "hmac-sha256", Secret: "c2VjcmV0"}
	controls := key.Statement() + "controls { inet * port 953 allow { 10.0.0.0/8; } keys { \"rndc\"; }; };\n"
	secret = &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace:   "dns",
			Name:        "control",
			Annotations: map[string]string{keySince: time.Now().Add(time.Minute - 720*time.Hour).Format(time.RFC3339)},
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
				o.Spec.Control.RNDC.RotateAfter = &metav1.Duration{Duration: 720 * time.Hour}
			}
		})
		s.set(func() { s.controls, s.mounted = controls, controls })
		servers = append(servers, s)
	}
	go func() {
		for w.t.Context().Err() == nil {
			now := w.secret()
			select {
			case <-w.t.Context().Done():
			case <-time.After(arrives):
			}
			for _, s := range servers {
				s.set(func() { s.mounted = string(now.Data["control.conf"]) })
			}
		}
	}()
	return secret, servers
}

func (w *world) secret() *corev1.Secret {
	var s corev1.Secret
	_ = w.api.Get(context.Background(), types.NamespacedName{Namespace: "dns", Name: "control"}, &s)
	return &s
}

func (w *world) serverIs(name, kind string) string {
	var s v1alpha1.DNSServer
	_ = w.api.Get(context.Background(), types.NamespacedName{Namespace: "dns", Name: name}, &s)
	return reason(s.Status.Conditions, kind)
}

// wantRotated checks that all have the new key, and nobody the one before.
func (w *world) wantRotated(servers []*fakeServer) {
	w.t.Helper()
	secret := w.secret()
	key, err := keyfile.Parse(secret.Data)
	if err != nil || !strings.HasPrefix(key.Name, "rndc-2000") || len(secret.Data) != 2 {
		w.t.Errorf("%v, key %s; %q", err, key.Name, secret.Data)
	}
	want := "\ncontrols { inet * port 953 allow { 10.0.0.0/8; } keys { \"" + key.Name + "\"; }; };\n"
	for _, s := range servers {
		if !strings.HasSuffix(s.controls, want) || strings.Count(s.controls, "secret") != 1 || !takes(s.controls, key) {
			w.t.Errorf("%s takes %s\nwant %s", s.name, s.controls, want)
		}
	}
}

// TestRotation: the key is changed when it is too old, and every server is in control all the while.
func TestRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		_, servers := w.controlled(70 * time.Second)
		w.start(0, false)
		time.Sleep(50 * time.Second)
		if w.secret().Data["next"] != nil || w.serverIs("a", v1alpha1.KeyCurrent) != "True KeyInTime" ||
			w.serverIs("b", v1alpha1.KeyCurrent) != "none" {
			t.Errorf("too early: %q", w.secret().Data)
		}
		said := false
		for range 600 {
			time.Sleep(time.Second)
			said = said || w.serverIs("a", v1alpha1.KeyCurrent) == "False KeyNotTaken"
			for _, name := range []string{"a", "b"} {
				if is := w.serverIs(name, v1alpha1.Controlled); is != "True InControl" {
					t.Fatalf("%s is %s", name, is)
				}
			}
		}
		w.wantRotated(servers)
		if is := w.serverIs("a", v1alpha1.KeyCurrent); !said || is != "True KeyInTime" {
			t.Errorf("said %t, in the end %s", said, is)
		}
	})
}

// before reads a Secret as it was.
type before struct {
	client.Reader
	secret *corev1.Secret
}

func (b before) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	b.secret.DeepCopyInto(o.(*corev1.Secret))
	return nil
}

// TestRotationByAnother: servers that share a key all see to it, and that another one was faster is no trouble.
func TestRotationByAnother(t *testing.T) {
	w := newWorld(t)
	secret, _ := w.controlled(time.Second)
	old := secret.DeepCopy()
	if err := w.api.Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	var s v1alpha1.DNSServer
	if err := w.api.Get(t.Context(), types.NamespacedName{Namespace: "dns", Name: "a"}, &s); err != nil {
		t.Fatal(err)
	}
	c := New(w.api, Options{Log: slog.New(slog.DiscardHandler), Secrets: before{secret: old}})
	if is := c.rotate(t.Context(), &s, time.Now().Add(time.Hour)); !is.ready {
		t.Errorf("%+v", is)
	}
}

// TestRotationKilledAnywhere kills the process at every step, before it and after it; the next one goes on.
func TestRotationKilledAnywhere(t *testing.T) {
	for cut, killed := 2, true; killed; cut++ {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			_, servers := w.controlled(5 * time.Second)
			w.start(cut/2, cut%2 == 1)
			time.Sleep(3 * time.Minute)
			w.mu.Lock()
			killed = w.process.killed
			w.mu.Unlock()
			w.start(0, false)
			time.Sleep(3 * time.Minute)
			w.wantRotated(servers)
			if updates := strings.Count(strings.Join(w.steps, "\n"), "update *v1.Secret"); updates < 4 {
				t.Errorf("the Secret was written %d times, want every step seen: %q", updates, w.steps)
			}
		})
	}
}

// TestRotationThatCannotBe leaves the key as it is, and says why.
func TestRotationThatCannotBe(t *testing.T) {
	for name, c := range map[string]struct {
		arrives time.Duration
		change  func(w *world, s *corev1.Secret)
		is      string
	}{
		"named includes nothing": {10000 * time.Hour, func(*world, *corev1.Secret) {}, "False KeyNotTaken"},
		"no control.conf":        {time.Second, func(_ *world, s *corev1.Secret) { delete(s.Data, "control.conf") }, "False SecretMalformed"},
		"the key of updates": {time.Second, func(w *world, _ *corev1.Secret) {
			w.server("c", v1alpha1.Primary, func(o *v1alpha1.DNSServer) { o.Spec.TSIG = &v1alpha1.SecretReference{Name: "control"} })
		}, "False SecretMalformed"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				secret, _ := w.controlled(c.arrives)
				before := string(secret.Data["key"])
				c.change(w, secret)
				if err := w.api.Update(t.Context(), secret); err != nil {
					t.Fatal(err)
				}
				w.start(0, false)
				time.Sleep(time.Hour)
				if told := strings.Count(strings.Join(w.steps, "\n"), "reconfig"); told > 100 {
					t.Errorf("servers were told to read their configuration %d times in an hour", told)
				}
				if got := string(w.secret().Data["key"]); got != before {
					t.Errorf("the key became %s", got)
				}
				is, control := w.serverIs("a", v1alpha1.KeyCurrent), w.serverIs("a", v1alpha1.Controlled)
				if is != c.is || control != "True InControl" {
					t.Errorf("%s, %s; want %s", is, control, c.is)
				}
			})
		})
	}
}
