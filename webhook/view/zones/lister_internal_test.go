package zones

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

func (s *site) fail(kind backend.Kind, zone string) {
	s.service.errs = map[string]error{zone: &backend.Error{Kind: kind, Zone: zone, Err: errors.New("failed")}}
}

// find sets how example.net is found: by a DNSZone in a state, as a zone that is "hosted" at the DNS service, or not if it is "gone".
func (s *site) find(state string) {
	found := []zonesource.Zone{{Name: "example.net", Object: "dns/net", State: zonesource.State(state)}}
	switch state {
	case "gone":
		found[0] = zonesource.Zone{Name: "example.org", State: zonesource.Ready}
	case "hosted":
		found[0].Object, found[0].State = "", zonesource.Ready
	}
	s.Found = func() (map[string][]zonesource.Zone, error) {
		return map[string][]zonesource.Zone{"public": found}, nil
	}
}

func (s *site) table(t *testing.T) string {
	t.Helper()
	var text strings.Builder
	if err := s.Table().Write(&text); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(text.String()), " ")
}

// Each step of a history is a synchronization, and they are a minute apart. With "!", example.net cannot be listed.
func TestHowAZoneJoinsAndLeavesItsView(t *testing.T) {
	messages := regexp.MustCompile("joined|no longer has|not in use|cannot be read|read again")
	for history, want := range map[string]struct {
		row, logged string
		joinedAt    int // This is the number of a step, or 0 if the zone has no such time.
	}{
		"configured configured":              {"published configuration", "", 0},
		"configured configured! configured!": {"waiting configuration", "cannot be read", 0},
		"configured! configured configured":  {"published configuration", "cannot be read, read again", 2},
		"hosted hosted":                      {"published domainFilter", "joined", 0},
		"gone hosted":                        {"published domainFilter", "joined", 2},
		"ready unready":                      {"published DNSZone dns/net", "joined", 1},
		"ready gone ready":                   {"published", "joined, no longer has, joined", 3},
		"ready leaving leaving":              {"waiting DNSZone dns/net its DNSZone is being deleted", "joined, no longer has, not in use", 0},
		"leaving refused":                    {"refused DNSZone dns/net it was rejected", "not in use, not in use", 0},
		"ready!":                             {"waiting DNSZone dns/net its DNSZone says it is ready", "not in use", 0},
		"unready! ready":                     {"published", "not in use, joined", 2},
		"ready reload reload ready":          {"published", "joined", 1},
		"ready move ready":                   {"published", "joined, joined", 3},
		"refused reload ready":               {"published", "not in use, joined", 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, start := newSite(ownership.Config{}), time.Now()
			if strings.HasPrefix(history, "configured") {
				s = newSite(ownership.Config{}, "example.net")
			}
			for step := range strings.FieldsSeq(history) {
				time.Sleep(time.Minute)
				if step == "reload" || step == "move" {
					old := s.Lister
					s.Lister = New(old.Config)
					s.Succeed(old, func(string) bool { return step == "move" })
					continue
				}
				state, fails := strings.CutSuffix(step, "!")
				if s.service.errs = nil; fails {
					s.fail(backend.Denied, "example.net")
				}
				if state != "configured" {
					s.find(state)
				}
				if _, err := s.Begin(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if table := s.table(t); !strings.Contains(table, "example.net "+want.row) || !strings.HasSuffix(table, "published configuration") {
				t.Errorf("%s: got %q, want %q", history, table, want.row)
			}
			expect(t, history, want.logged, strings.Join(messages.FindAllString(s.log.String(), -1), ", "))
			expect(t, history, fmt.Sprint(want.joinedAt), max(0, s.Zoning().Of[s.view.In("example.net")].Since.Sub(start).Minutes()))
			expect(t, history, fmt.Sprint(!strings.HasPrefix(want.row, "published")), s.Zoning().HasUnused())
		})
	}
}

func TestWhetherAnUnreadableZoneIsSkippedOrPausesAllChanges(t *testing.T) {
	for _, c := range []struct {
		registry, state string
		kind            backend.Kind
		pauses          bool
	}{
		{"txt", "hosted", backend.Temporary, false},
		{"crd", "unready", backend.Denied, true},
		{"dynamodb", "hosted", backend.Denied, true},
		{"dynamodb", "ready", backend.Temporary, true},
		{"dynamodb", "ready", backend.Denied, false},
		{"dynamodb", "unready", backend.Temporary, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(ownership.Config{Registry: c.registry})
			s.find(c.state)
			s.fail(c.kind, "example.net")
			_, err := s.Begin(t.Context())
			if isNoted := strings.Contains(fmt.Sprint(s.notes()), "paused since 2000-01-01"); (err != nil) != c.pauses || isNoted != c.pauses {
				t.Errorf("%+v: got %v and the notes %q", c, err, s.notes())
			}
			s.list(t, "")
			expect(t, c, "[]", s.notes())
		})
	}
}

func TestAListingBeforeAWriteSkipsNoZone(t *testing.T) {
	s := newSite(ownership.Config{}, "example.net")
	s.list(t, "www A 1 > unchanged")
	expect(t, "readable", "map[public:true]", s.Readable())
	s.fail(backend.Denied, "example.org")
	snapshot, err := s.ListBeforeWrite(t.Context())
	if err == nil || !snapshot.Has(s.view, "www.example.org", "A") || !strings.Contains(s.table(t), "example.org unreadable since") {
		t.Errorf("got %v and %s, want an error with the former records", err, s.table(t))
	}
	expect(t, "readable", "map[public:false]", s.Readable())
	expect(t, "errors", "1", testutil.ToFloat64(s.Metrics.Operations.WithLabelValues("public", "", "example.org", "list", "error")))
	expect(t, "zones", "2", testutil.ToFloat64(s.Metrics.Zones.WithLabelValues("public", "published")))
	expect(t, "records", "1", testutil.ToFloat64(s.Metrics.Records.WithLabelValues("public", "example.org")))
}

func TestASnapshotIsCurrentUntilAWrite(t *testing.T) {
	for registry, want := range map[string]string{"txt": "true false", "crd": "false false"} {
		s := newSite(ownership.Config{Registry: registry}, "example.net")
		first := s.list(t, "www A 1")
		before, _ := s.Current(t.Context())
		done := s.Writing()
		expect(t, "writing", "true", s.IsWriting())
		done()
		expect(t, "writing", "false", s.IsWriting())
		after, _ := s.Current(t.Context())
		expect(t, registry, want, before == first, after == first)
		expect(t, "the same records", "true false", after.Records == first.Records, s.list(t, "www A 2").Records == first.Records)
	}
}

func TestWholeOnlyAddsWantedZonesThatWereUnreadable(t *testing.T) {
	for _, c := range []struct {
		state    string
		isWanted bool
		zones    string
	}{{"ready", true, "2"}, {"ready", false, "1"}, {"refused", true, "1"}} {
		s := newSite(ownership.Config{})
		s.find(c.state)
		s.fail(backend.Denied, "example.net")
		partial, _ := s.Begin(t.Context())
		s.service.errs = nil
		whole, err := s.Whole(t.Context(), partial, func(ViewZone) bool { return c.isWanted })
		expect(t, c, c.zones+" <nil>", len(whole.Contents), err)
	}
}

func TestAZoneThatLeavesDuringASynchronizationIsNotChanged(t *testing.T) {
	for state, want := range map[string]string{"ready": "false", "unready": "false", "leaving": "true", "refused": "true", "gone": "true"} {
		s := newSite(ownership.Config{})
		s.find("ready")
		s.list(t, "")
		s.find(state)
		expect(t, state, want+" <nil>", s.Departed()(s.view.In("example.net")) != nil, s.Departed()(s.view.In("example.org")))
		s.Found = func() (map[string][]zonesource.Zone, error) { return nil, errors.New("forbidden") }
		expect(t, "unknown zones", "<nil> forbidden", s.Departed()(s.view.In("example.net")), s.Ready())
	}
}

// cachingService lists one zone a second in the background, in the requested order. Its refreshes fail, and say what they got.
type cachingService struct {
	service
	start    time.Time
	hasCache bool
}

func (s *cachingService) Prefetch(zones []string) []string {
	return zones[min(len(zones), int(time.Since(s.start).Seconds())):]
}

func (s *cachingService) UsesCache() bool { return s.hasCache }

func (s *cachingService) Refresh(ctx context.Context, _ string, keys []backend.Key) error {
	deadline, _ := ctx.Deadline()
	return fmt.Errorf("%d keys in %v", len(keys), time.Until(deadline))
}

func TestZonesWithRequestedNamesAreListedFirst(t *testing.T) {
	for _, c := range []struct {
		registry string
		awaits   bool
		want     string
	}{
		{"txt", false, "[b.test]"},
		{"txt", true, "[b.test example.org]"},
		{"crd", false, "[a.test b.test example.org]"},
		{"dynamodb", false, "[a.test b.test example.org]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(ownership.Config{Registry: c.registry}, "a.test", "b.test")
			s.view.Backend, s.AwaitsRequested = &cachingService{start: time.Now()}, c.awaits
			s.Requested = func() iter.Seq[string] { return slices.Values([]string{"www.b.test", "www.example.org"}) }
			var listed []string
			for _, content := range s.list(t, "").Contents {
				listed = append(listed, content.Zone)
			}
			expect(t, c, c.want, listed)
			time.Sleep(time.Minute)
			expect(t, "later, without a message", "3", len(s.list(t, "").Contents), &s.log)
		})
	}
}

func TestWhatIsRefreshedInHalfOfTheTime(t *testing.T) {
	for _, c := range []struct {
		host                string
		hasCache, wholeZone bool
		want                string
	}{
		{"new.example.org", true, false, "6 keys in 5s"}, // These are A, AAAA and CNAME with their ownership records.
		{"www.example.org", true, false, "9 keys in 5s"},
		{"www.example.org", true, true, "0 keys in 5s"},
		{"www.example.org", false, true, ""},
		{"www.example.net", true, false, ""},
		{"w w.example.org", true, false, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, refresh := newSite(ownership.Config{}), Refresh{}
			snapshot := s.list(t, "www MX 1; old-mx-www TXT owner=me")
			s.view.Backend = &cachingService{hasCache: c.hasCache}
			if c.wholeZone {
				refresh.AddZone(s.view.In("example.org"))
			}
			refresh.AddName(snapshot, s.Registry, s.view, c.host)
			var got []any
			for _, err := range refresh.Run(within(t, 10*time.Second)) {
				got = append(got, err)
			}
			expect(t, c, c.want, got...)
		})
	}
}

func TestUnknownZonesPauseChangesSinceTheFirstFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(ownership.Config{})
		expect(t, "only configured zones", "<nil> <nil>", s.Ready(), s.Departed()(s.view.In("example.org")))
		s.Found = func() (map[string][]zonesource.Zone, error) { return nil, errors.New("forbidden") }
		for range 2 {
			_, err := s.Begin(t.Context())
			expect(t, s.notes(), "view: list of zones: forbidden true", err, strings.Contains(fmt.Sprint(s.notes()), "2000-01-01 00:00:00"))
			time.Sleep(time.Minute)
		}
		expect(t, s.table(t), "true", strings.HasSuffix(s.table(t), "cannot be read: forbidden"))
	})
}

func TestTheFirstListingAlwaysFindsTheZones(t *testing.T) {
	s := newSite(ownership.Config{})
	s.find("ready")
	snapshot, err := s.Current(t.Context())
	expect(t, "zones", "2 <nil>", len(snapshot.Contents), err)
	expect(t, "an unknown zone has left", "true", s.Departed()(s.view.In("other.test")) != nil)
}

func TestEachNewReasonForARefusedZoneIsLogged(t *testing.T) {
	s := newSite(ownership.Config{})
	for _, why := range []string{"one", "one", "one", "two"} {
		s.Found = func() (map[string][]zonesource.Zone, error) {
			return map[string][]zonesource.Zone{"public": {{Name: "example.net", State: zonesource.Refused, Why: why}}}, nil
		}
		s.list(t, "")
	}
	expect(t, &s.log, "2", strings.Count(s.log.String(), "not in use"))
}

func TestANameOutsideTheDomainFilterHasNoZone(t *testing.T) {
	s := newSite(ownership.Config{})
	s.view.Names = endpoint.NewDomainFilter([]string{"dev.example.org"})
	for name, want := range map[string]string{"dev.example.org": "example.org true", "www.example.org": "false"} {
		zone, ok := s.Zoning().ZoneOf(s.view, name)
		expect(t, name, want, zone, ok)
	}
}

func TestANewChildZoneHidesTheNamesInItsParent(t *testing.T) {
	s := newSite(ownership.Config{})
	for _, c := range []struct{ zone, want string }{{"other.example.org", "true"}, {"sub.example.org", "false"}} {
		s.Found = func() (map[string][]zonesource.Zone, error) {
			return map[string][]zonesource.Zone{"public": {{Name: c.zone, State: zonesource.Ready}}}, nil
		}
		expect(t, c, c.want, s.list(t, "www.sub A 1").Has(s.view, "www.sub.example.org", "A"))
	}
}

func TestASkippedZoneIsNotListedWhileItsServerIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		z := newTwoViews(t, 1)
		z.internal.freeze()
		z.CheckServers(t.Context())
		z.expectZones(t, budget, onlyPublicZone)
		start := time.Now()
		z.expectZones(t, budget, onlyPublicZone)
		expect(t, "the wait", "0s", time.Since(start))
		z.public.freeze()
		_, err := z.Begin(t.Context())
		expect(t, err, "true", strings.Contains(fmt.Sprint(err), "view internal: zone z0.example"))
	})
}
