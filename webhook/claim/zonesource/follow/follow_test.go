package follow_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/claim/zonesource/follow"
	"github.com/spokedns/spokedns/webhook/dryrun/apiservertest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

func encode(t *testing.T, z v1alpha1.DNSZone) string {
	t.Helper()
	z.APIVersion, z.Kind = "dns.spokedns.io/v1alpha1", "DNSZone"
	text, err := json.Marshal(z)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func zone(name string) v1alpha1.DNSZone {
	return v1alpha1.DNSZone{
		ObjectMeta: metav1.ObjectMeta{
			Name:              name,
			Namespace:         "dns",
			Labels:            map[string]string{"team": "shop"},
			CreationTimestamp: metav1.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
		},
		Spec: v1alpha1.DNSZoneSpec{ZoneName: name + ".test"},
	}
}

// startSource runs a Source until the test ends. It must be called in a synctest bubble.
func startSource(t *testing.T, s *apiservertest.Server) *follow.Source {
	t.Helper()
	source, err := follow.New(s.Config(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		source.Run(ctx)
		close(done)
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
	return source
}

// TestObjects checks that the Source decodes DNSZones that were encoded with the types of the zonecontroller.
func TestObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one := zone("one")
		s := apiservertest.New(t, encode(t, one))
		s.Fail(apiservertest.Fault{Silent: true})
		source := startSource(t, s)
		if _, err := source.Objects(); err == nil || !strings.Contains(err.Error(), "not been read yet") {
			t.Errorf("before anything was read: %v", err)
		}

		s.Recover()
		want := zonesource.Object{
			Namespace: "dns", Name: "one", Labels: map[string]string{"team": "shop"},
			Created: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Zone: "one.test",
		}
		expect := func(label string, want ...zonesource.Object) {
			t.Helper()
			synctest.Wait()
			got, err := source.Objects()
			if err != nil {
				t.Errorf("%s: %v", label, err)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s: %s", label, diff)
			}
		}

		expect("listed", want)

		one.Status.Conditions = []metav1.Condition{
			{Type: "Accepted", Status: "True"},
			{Type: "Ready", Status: "False", Message: "1 of 2 servers serve it"},
		}
		s.Apply(encode(t, one))
		want.Message = "1 of 2 servers serve it"
		expect("not ready", want)

		for _, reason := range []string{"NotAccepted", v1alpha1.ReasonNoServers} {
			one.Status.Conditions[1].Reason = reason
			s.Apply(encode(t, one))
			want.Unaccepted = true
			expect(reason, want)
		}

		one.Spec.ChildNamespaces, one.Status.Servers = []string{"shop"}, []v1alpha1.ZoneServer{{Name: "dns/a"}}
		one.Status.Conditions[1] = metav1.Condition{Type: "Ready", Status: "True", Message: "2 of 2"}
		s.Apply(encode(t, one))
		want.ChildNamespaces, want.Servers, want.Unaccepted = []string{"shop"}, []string{"dns/a"}, false
		want.Ready, want.Message = true, "2 of 2"
		expect("ready", want)

		one.DeletionTimestamp = &metav1.Time{Time: time.Now()}
		one.Finalizers = []string{"example.org/other", v1alpha1.Finalizer}
		s.Apply(encode(t, one))
		expect("awaiting a confirmation", want)

		want.Leaving = true
		for label, change := range map[string]func(*v1alpha1.DNSZone){
			"confirmed":     func(z *v1alpha1.DNSZone) { z.Spec.DeletionPolicy = v1alpha1.Delete },
			"retained":      func(z *v1alpha1.DNSZone) { z.Spec.DeletionPolicy = v1alpha1.Retain },
			"being removed": func(z *v1alpha1.DNSZone) { z.Status.Conditions[1].Reason = "Deleting" },
			"removed":       func(z *v1alpha1.DNSZone) { z.Finalizers = z.Finalizers[:1] },
		} {
			changed := one.DeepCopy()
			change(changed)
			s.Apply(encode(t, *changed))
			expect(label, want)
		}

		s.Delete(encode(t, one))
		expect("gone")
	})
}

func TestObjectsExplainsWhyZonesAreUnknown(t *testing.T) {
	for label, row := range map[string]struct {
		code int
		down bool
		want string
	}{
		"no CRD":       {code: http.StatusNotFound, want: "the API server has no CRD of DNSZones; install it with kubectl"},
		"forbidden":    {code: http.StatusForbidden, want: "status 403 (needed: get, list and watch of dnszones.dns.spokedns.io)"},
		"unauthorized": {code: http.StatusUnauthorized, want: "status 401 (needed"},
		"broken":       {code: http.StatusInternalServerError, want: "cannot be read: status 500"},
		"no answer":    {down: true, want: "connection refused"},
	} {
		t.Run(label, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apiservertest.New(t, encode(t, zone("one")))
				s.Fail(apiservertest.Fault{Status: row.code, Down: row.down})
				source := startSource(t, s)
				unknown := func(when string) {
					t.Helper()
					if _, err := source.Objects(); err == nil || !strings.Contains(err.Error(), row.want) {
						t.Errorf("%s: %v, want %q", when, err, row.want)
					}
				}
				known := func(when string) {
					t.Helper()
					if got, err := source.Objects(); err != nil || len(got) != 1 {
						t.Errorf("%s: %v: %v", when, got, err)
					}
				}
				time.Sleep(time.Second)
				unknown("at first")
				s.Recover()
				time.Sleep(2 * listwatch.LastRetry)
				known("recovered")
				s.Fail(apiservertest.Fault{Status: row.code, Down: row.down})
				if row.down || row.code >= http.StatusInternalServerError {
					time.Sleep(listwatch.Patience / 2)
					known("shortly after the connection was lost")
				}
				time.Sleep(listwatch.Patience + 2*listwatch.LastRetry)
				unknown("lost")
				s.Recover()
				time.Sleep(2 * listwatch.LastRetry)
				known("recovered again")
			})
		})
	}
}

// An API server that has just started can deny requests until it has loaded its roles and keys.
func TestZonesStayKnownDuringABriefDenial(t *testing.T) {
	for _, code := range []int{http.StatusForbidden, http.StatusUnauthorized} {
		t.Run(http.StatusText(code), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apiservertest.New(t, encode(t, zone("one")))
				source := startSource(t, s)
				time.Sleep(time.Minute)

				s.Fail(apiservertest.Fault{Status: code})
				time.Sleep(listwatch.Patience / 2)
				if got, err := source.Objects(); err != nil || len(got) != 1 {
					t.Errorf("got %v, %v; want the zone that was read before", got, err)
				}
			})
		})
	}
}
