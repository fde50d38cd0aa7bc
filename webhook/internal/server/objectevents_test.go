package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// refTo returns a reference such as ingress/namespace/name.
func refTo(t *testing.T, object string) claim.Ref {
	t.Helper()
	ref, ok := claim.ParseRef(object)
	if !ok {
		t.Fatalf("%q is no reference to an object", object)
	}
	return ref
}

// text returns an Event as a single line.
func (e objectEvent) text() string {
	return fmt.Sprintf("%s %s %s: %s%s", e.object, e.typ, e.reason, e.message, e.why)
}

func TestEventsAboutRefusedNames(t *testing.T) {
	owner := &claim.Claim{Ref: refTo(t, "ingress/team-a/www")}
	other := &claim.Claim{Ref: refTo(t, "ingress/team-b/grab")}
	refused := []policy.Refusal{{Claim: other, Holder: owner, Host: "www.example.org"}, {Claim: other, Holder: owner, Host: "api.example.org"}}
	for i := range 7 {
		refused = append(refused, policy.Refusal{Claim: other, Host: fmt.Sprintf("%d.example.org", i)})
	}

	var got []string
	for _, event := range refusalEvents(refused) {
		got = append(got, event.text())
	}
	want := []string{
		"ingress/team-a/www Normal NameDefended: grab in namespace team-b requested names of this object, which is not allowed: " +
			"www.example.org, api.example.org",
		"ingress/team-b/grab Warning NameRefused: Not published, because namespace team-a owns the name: www.example.org, api.example.org",
		"ingress/team-b/grab Warning NameRefused: Not published, because namespace team-b is not allowed to use the name: " +
			"0.example.org, 1.example.org, 2.example.org, 3.example.org, 4.example.org and 2 more names",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Each synchronization creates a limited number of Events. The same Event is created again after an hour.
func TestEventsAreRepeatedAfterAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		created := make(chan objectEvent, 100)
		events := newObjectEvents(slog.New(slog.NewTextHandler(&log, nil)), func(_ context.Context, event objectEvent) error {
			created <- event
			if event.object.Namespace == "team-29" {
				return errors.New("events is forbidden")
			}
			return nil
		})
		var refused []policy.Refusal
		for i := range 30 {
			object := &claim.Claim{Ref: refTo(t, fmt.Sprintf("ingress/team-%02d/www", i))}
			refused = append(refused, policy.Refusal{Claim: object, Host: "www.example.org"})
		}

		for synchronization, want := range []int{20, 10, 0} { // at most maxEventsPerCall of the 30
			events.reportRefusals(t.Context(), refused)
			synctest.Wait()
			if got := len(created); got != want {
				t.Errorf("%d Events in synchronization %d, want %d", got, synchronization, want)
			}
			for len(created) > 0 {
				<-created
			}
			time.Sleep(time.Minute)
		}
		if n := strings.Count(log.String(), "events is forbidden"); n != 1 {
			t.Errorf("the missing permission is logged %d times, want once:\n%s", n, log.String())
		}

		time.Sleep(time.Hour)
		events.reportRefusals(t.Context(), refused[:1])
		synctest.Wait()
		if len(created) != 1 {
			t.Errorf("%d Events after an hour, want 1", len(created))
		}
	})
}

// An object gets one Event for all its names, even if the reason changes in every synchronization. Nodes get none.
func TestEventsAboutHeldNames(t *testing.T) {
	created := make(chan objectEvent, 100)
	events := newObjectEvents(slog.New(slog.DiscardHandler), func(_ context.Context, event objectEvent) error {
		created <- event
		return nil
	})
	www, node := refTo(t, "ingress/shop/www"), refTo(t, "node/n1")
	for _, age := range []string{"3m", "4m"} {
		events.reportNotices(t.Context(), []view.Notice{
			{Object: www, View: "public", Host: "a.example.org", State: view.Held, Why: "stale for " + age},
			{Object: www, View: "public", Host: "b.example.org", State: view.Held, Why: "stale for " + age},
			{Object: node, View: "public", Host: "n1.example.org", State: view.Held, Why: "stale for " + age},
		})
	}

	want := "ingress/shop/www Warning NameHeld: Records are kept unchanged, because the name is held " +
		"(view public): a.example.org, b.example.org: stale for 3m"
	if got := (<-created).text(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if len(created) != 0 {
		t.Errorf("got another Event: %s", (<-created).text())
	}
}

func TestEventsAboutIgnoredSettingsAndOtherZones(t *testing.T) {
	www := refTo(t, "ingress/shop/www")
	for want, notice := range map[string]view.Notice{
		"ingress/shop/www Warning NameDoubtful: Published, but a setting of the object was ignored (view public): www.example.org: why": {
			Object: www, View: "public", Host: "www.example.org", State: view.Published, Why: "why",
		},
		"ingress/shop/www Warning NameDoubtful: Not published, because of an annotation (view internal): www.example.org: why": {
			Object: www, View: "internal", Host: "www.example.org", State: view.Dropped, Why: "why", InNoView: true,
		},
		"ingress/shop/www Normal NameOutsideZones: Not published, because it is in none of the zones: www.example.net: why": {
			Object: www, Host: "www.example.net", State: view.Unasked, Why: "why",
		},
	} {
		if got := noticeEvents([]view.Notice{notice})[0].text(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestObjectWithManyNamesGetsOneEvent(t *testing.T) {
	var notices []view.Notice
	for i := range 100 {
		host := fmt.Sprintf("n%d.example.org", i)
		notices = append(notices, view.Notice{
			Object: refTo(t, "crd/shop/all"), View: "public", Host: host, State: view.LeftAlone,
			Why: "its ownership text a-" + host + " is of owner blue",
		})
	}
	got := noticeEvents(notices)
	want := "and 95 more names: among other reasons, its ownership text a-n0.example.org is of owner blue"
	if len(got) != 1 || !strings.HasSuffix(got[0].text(), want) {
		t.Errorf("got %d Events, the first is %q; want one that ends with %q", len(got), got[0].text(), want)
	}
}

// Events beyond the limit are created later only if the next synchronization does not report their names again.
func TestOnlyEventsAboutDroppedNamesAreDelayed(t *testing.T) {
	events := newObjectEvents(slog.New(slog.DiscardHandler), nil)
	var held, dropped []view.Notice
	for i := range maxEventsPerCall + 5 {
		object := refTo(t, fmt.Sprintf("ingress/shop/%d", i))
		held = append(held, view.Notice{Object: object, View: "public", Host: "www.example.org", State: view.Held})
		dropped = append(dropped, view.Notice{Object: object, View: "public", Host: "www.example.org", State: view.Dropped})
	}

	events.takeDue(noticeEvents(held), time.Now()) // returns all but 5 Events
	if got := events.takeDue(nil, time.Now()); len(got) > 0 {
		t.Errorf("%d Events about names that are no longer held, want none", len(got))
	}

	events.takeDue(noticeEvents(dropped), time.Now()) // returns all but 5 Events
	if got := events.takeDue(nil, time.Now()); len(got) != 5 {
		t.Errorf("%d delayed Events about names that a rule excludes, want 5", len(got))
	}
}
