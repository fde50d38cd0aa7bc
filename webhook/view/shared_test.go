package view_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// sharingClusters starts clusters that write one zone, each with an external-dns and an owner ID of its own.
func sharingClusters(t *testing.T, names ...string) []instance {
	var all []instance
	for _, name := range names {
		dns := newExternalDNS(t, one(), externaldns.Config{TXTOwnerID: name, ManagedDNSRecordTypes: []string{"A", "AAAA", "CNAME"}})
		dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: name})
		if len(all) > 0 {
			dns.zones = all[0].zones
		}
		all = append(all, instance{dns, name})
		all[len(all)-1].setShare(t, &policy.Share{Mode: policy.ShareAll})
	}
	return all
}

// setShare configures the cluster with one rule that has this share setting.
func (in *instance) setShare(t *testing.T, share *policy.Share) {
	s := one()
	s.views[0].Rules = []policy.Rule{{Action: policy.Keep, Share: share}}
	in.configure(t, s)
}

// runCycle runs one synchronization, and the webhook's periodic work.
func (in *instance) runCycle(t *testing.T) {
	t.Helper()
	in.synchronize(t)
	if err := in.webhook.UpdateSharedNames(t.Context()); err != nil {
		t.Error(err)
	}
}

// answers returns the addresses of a host.
func (in *instance) answers(t *testing.T, host string) string {
	t.Helper()
	listed, err := in.zones["public"].List(context.Background(), "example.org")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range listed {
		if r.Name == host && r.Type == "A" {
			return strings.Join(r.Values, " ")
		}
	}
	return ""
}

func TestClustersShareAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green", "red")
		blue, green, red := &all[0], &all[1], &all[2]
		want := func(when, addresses string) {
			t.Helper()
			for range 3 {
				for i := range all {
					all[i].runCycle(t)
				}
				time.Sleep(10 * time.Second)
			}
			if got := blue.answers(t, "www.example.org"); got != addresses {
				t.Errorf("%s: the answer is %q, want %q", when, got, addresses)
			}
			for i := range all {
				if changes := all[i].synchronize(t); changes != nil {
					t.Errorf("%s: the external-dns of %s still plans\n%s", when, all[i].namespace, describe(changes))
				}
			}
		}
		request := func(in *instance, addresses ...string) {
			var objects []object
			for _, address := range addresses {
				objects = append(objects, in.ingress("www", "www.example.org", address))
			}
			in.setObjects(objects)
		}

		blue.setShare(t, nil)
		red.setShare(t, nil)
		request(blue, "203.0.113.1")
		want("only blue requests the name", "203.0.113.1")

		request(green, "203.0.113.2")
		want("blue does not share yet", "203.0.113.1")
		blue.setShare(t, &policy.Share{Mode: policy.ShareAll})
		want("blue shares", "203.0.113.1 203.0.113.2")

		request(red, "203.0.113.3")
		want("red does not share", "203.0.113.1 203.0.113.2")
		if why := red.rig.Explain("www.example.org")[0].Why; !strings.Contains(why, "clusters blue, green already share") {
			t.Errorf("the third cluster reports %q", why)
		}

		red.setShare(t, &policy.Share{Mode: policy.ShareAll})
		want("red shares", "203.0.113.1 203.0.113.2 203.0.113.3")
		request(blue, "203.0.113.9")
		want("blue's address changes", "203.0.113.2 203.0.113.3 203.0.113.9")

		request(green)
		want("green deletes its object", "203.0.113.3 203.0.113.9")
		red.setShare(t, &policy.Share{Mode: policy.ShareFirst, Priority: 10})
		blue.setShare(t, &policy.Share{Mode: policy.ShareFirst, Priority: 20})
		want("red has priority", "203.0.113.3")

		withRed := all
		all = all[:2] // red fails, so its cycles no longer run
		time.Sleep(time.Minute)
		want("red's failure is not detected yet", "203.0.113.3")
		for range 20 {
			time.Sleep(30 * time.Second)
			blue.runCycle(t)
			green.runCycle(t)
		}
		want("blue takes over", "203.0.113.9")
		if notes := strings.Join(blue.rig.Notes(), "\n"); !strings.Contains(notes, "no heartbeat from cluster red") {
			t.Errorf("the excluded cluster is not reported: %q", notes)
		}

		all = withRed
		want("red recovers", "203.0.113.3")
		request(red)
		want("red deletes its object", "203.0.113.9")

		blue.setShare(t, nil)
		want("blue stops sharing", "203.0.113.9")
		request(blue)
		want("blue deletes the last object", "")
		if listed, _ := blue.zones["public"].List(t.Context(), "example.org"); len(listed) > 0 {
			t.Errorf("records remain: %v", listed)
		}
	})
}

// Before a downgrade to a release without shared names, the clusters stop sharing one after the other. The last cluster then owns the name
// alone, and no TXT record for sharing remains.
func TestClustersCanStopSharingAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		runCycles := func() {
			for range 8 {
				for i := range all {
					all[i].runCycle(t)
				}
				time.Sleep(10 * time.Second)
				if all[0].answers(t, "www.example.org") == "" {
					t.Error("the name has no answer")
				}
			}
		}

		for i := range all {
			all[i].setObjects([]object{all[i].ingress("www", "www.example.org", fmt.Sprintf("203.0.113.%d", i+1))})
		}
		all[0].synchronize(t)
		runCycles()
		if got := all[0].answers(t, "www.example.org"); got != "203.0.113.1 203.0.113.2" {
			t.Fatalf("the answer is %q, want both", got)
		}

		for i := range all {
			all[i].setShare(t, nil)
		}
		runCycles()
		listed, err := all[0].zones["public"].List(t.Context(), "example.org")
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, r := range listed {
			names = append(names, r.Name+" "+strings.Join(r.Values, " "))
		}
		slices.Sort(names)
		want := []string{
			"a-www.example.org heritage=external-dns,external-dns/owner=green,external-dns/resource=ingress/green/www",
			"www.example.org 203.0.113.2",
		}
		if !slices.Equal(names, want) {
			t.Errorf("the zone has\n%s\nwant\n%s", strings.Join(names, "\n"), strings.Join(want, "\n"))
		}
	})
}

// Blue stops sharing and leaves the name to green, but still requests it. Then green deletes its object.
func TestARequestedNameOutlivesItsLastSharingCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		blue, green := &all[0], &all[1]
		blue.setObjects([]object{blue.ingress("www", "www.example.org", "203.0.113.1")})
		green.setObjects([]object{green.ingress("www", "www.example.org", "203.0.113.2")})
		runCycles := func() {
			for range 6 {
				blue.runCycle(t)
				green.runCycle(t)
				time.Sleep(10 * time.Second)
			}
		}

		runCycles()
		blue.setShare(t, nil)
		runCycles()
		green.setObjects(nil)
		for range 3 {
			green.runCycle(t)
			if got := blue.answers(t, "www.example.org"); got == "" {
				t.Error("the name has no answer, although blue requests it")
			}
			blue.runCycle(t)
			time.Sleep(10 * time.Second)
		}
	})
}

// Green fails, and a minute later blue removes share from its rule.
func TestANameIsNotLeftToAFailedCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		blue, green := &all[0], &all[1]
		blue.setObjects([]object{blue.ingress("www", "www.example.org", "203.0.113.1")})
		green.setObjects([]object{green.ingress("www", "www.example.org", "203.0.113.2")})
		for range 6 {
			blue.runCycle(t)
			green.runCycle(t)
			time.Sleep(10 * time.Second)
		}
		blue.setShare(t, nil)
		for range 200 {
			blue.runCycle(t)
			time.Sleep(30 * time.Second)
		}
		if got := blue.answers(t, "www.example.org"); got != "203.0.113.1" {
			t.Errorf("the answer %q of a failed cluster remains; blue reports %q", got, blue.rig.Explain("www.example.org")[0].Why)
		}
	})
}

// A cluster stays in the answer while its webhook runs, even if other components there fail.
func TestARunningWebhookWritesHeartbeats(t *testing.T) {
	for name, disrupt := range map[string]func(t *testing.T, blue *instance, internal *flaky){
		"another view is down": func(_ *testing.T, _ *instance, internal *flaky) { internal.failList(errors.New("down")) },
		"a restart, and external-dns calls rarely": func(t *testing.T, blue *instance, _ *flaky) {
			blue.webhook = view.Switch{}
			blue.setShare(t, &policy.Share{Mode: policy.ShareAll})
		},
		"a reload that removes share": func(t *testing.T, blue *instance, _ *flaky) { blue.setShare(t, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := sharingClusters(t, "blue", "green")
				blue, green := &all[0], &all[1]
				internal := &flaky{}
				s := one()
				s.views[0].Rules = []policy.Rule{{Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareAll}}}
				s.views = append(s.views, policy.View{Name: "internal", Zones: []string{"example.org"}})
				blue.configure(t, s) // makes the zone
				internal.Backend = blue.zones["internal"]
				blue.zones["internal"] = internal
				blue.configure(t, s)
				blue.setObjects([]object{blue.ingress("www", "www.example.org", "203.0.113.1")})
				green.setObjects([]object{green.ingress("www", "www.example.org", "203.0.113.2")})
				for range 3 {
					blue.runCycle(t)
					green.runCycle(t)
				}
				disrupt(t, blue, internal)
				for range 240 {
					time.Sleep(5 * time.Second)
					_ = blue.webhook.UpdateSharedNames(t.Context()) // may fail for the other view
					green.runCycle(t)
					if got := green.answers(t, "www.example.org"); got != "203.0.113.1 203.0.113.2" {
						t.Fatalf("the answer is %q", got)
					}
				}
			})
		})
	}
}

// counted is a backend that counts how often it is listed.
type counted struct {
	backend.Backend
	lists int
}

func (c *counted) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	c.lists++
	return c.Backend.List(ctx, zone)
}

// A foreign record that has replaced a shared one is kept, and does not cause constant listings of the zone.
func TestImpossibleRepairIsRarelyRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		blue := &sharingClusters(t, "blue")[0]
		zone := blue.zones["public"].(*memory.Backend)
		service := &counted{Backend: zone}
		blue.zones["public"] = service
		blue.setShare(t, &policy.Share{Mode: policy.ShareAll})
		blue.setObjects([]object{blue.ingress("www", "www.example.org", "203.0.113.1")})
		for range 3 {
			blue.runCycle(t)
		}
		zone.Remove("example.org", backend.Key{Name: "www.example.org", Type: "A"})
		zone.Put("example.org", backend.RRset{
			Key:    backend.Key{Name: "www.example.org", Type: "CNAME"},
			TTL:    time.Hour,
			Values: []string{"theirs.example.net"},
		})
		service.lists = 0
		for range 120 {
			time.Sleep(5 * time.Second)
			if err := blue.webhook.UpdateSharedNames(t.Context()); err != nil {
				t.Error(err)
			}
		}
		if service.lists > 30 {
			t.Errorf("the zone was listed %d times in ten minutes", service.lists)
		}

		listed, _ := zone.List(t.Context(), "example.org")
		if !slices.ContainsFunc(listed, func(r backend.RRset) bool { return r.Type == "CNAME" }) {
			t.Error("the record was deleted")
		}
	})
}

// hangingWrites is a backend that reports the timeout of a write only when the caller's deadline has expired.
type hangingWrites struct{ backend.Backend }

func (h hangingWrites) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	err := h.Backend.Apply(ctx, zone, changes)
	if errors.Is(err, context.DeadlineExceeded) {
		<-ctx.Done()
	}
	return err
}

func TestSharedNamesAreUpdatedRightAfterAnOutage(t *testing.T) {
	outage := &backend.Error{Kind: backend.Temporary, Err: &backend.Unreachable{Server: "ns1", Err: errors.New("connection refused")}}
	for name, errs := range map[string]struct{ list, apply error }{
		"the listing fails": {list: outage},
		"the listing hangs": {list: context.DeadlineExceeded},
		"the write fails":   {apply: outage},
		"the write hangs":   {apply: context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			blue := &sharingClusters(t, "blue")[0]
			zone := blue.zones["public"].(*memory.Backend)
			service := &flaky{Backend: zone}
			blue.zones["public"] = hangingWrites{service}
			blue.setShare(t, &policy.Share{Mode: policy.ShareAll})
			blue.setObjects([]object{blue.ingress("www", "www.example.org", "203.0.113.1")})
			for range 3 {
				blue.runCycle(t)
			}
			zone.Remove("example.org", backend.Key{Name: "www.example.org", Type: "A"})
			time.Sleep(time.Minute)
			service.set(errs.list, errs.apply)
			limited, cancel := context.WithTimeout(t.Context(), 15*time.Second)
			defer cancel()
			if blue.webhook.UpdateSharedNames(limited) == nil {
				t.Fatalf("%s: the update reports no error", name)
			}

			service.repair()
			err := blue.webhook.UpdateSharedNames(t.Context())
			if got := blue.answers(t, "www.example.org"); err != nil || got != "203.0.113.1" {
				t.Errorf("%s: after the outage, the answer is %q and the error is %v, want the cluster's address", name, got, err)
			}
		})
	}
}

// withoutZoneCuts is a service without zone cuts, like etcd: it also lists the records of a zone in its parent zones.
type withoutZoneCuts struct{ backend.Backend }

func (u withoutZoneCuts) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	all, err := u.Backend.List(ctx, "example.org")
	return slices.DeleteFunc(slices.Clone(all), func(r backend.RRset) bool { return !backend.InZone(r.Name, zone) }), err
}

func (u withoutZoneCuts) Apply(ctx context.Context, _ string, changes []backend.Change) error {
	return u.Backend.Apply(ctx, "example.org", changes)
}

// A cluster writes heartbeats only to its own zones. A cluster that also has the parent zone must not expect a heartbeat there.
func TestClustersWithDifferentZonesShareAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		all[0].zones["public"] = withoutZoneCuts{all[0].zones["public"]}
		for i, zones := range [][]string{{"example.org", "sub.example.org"}, {"sub.example.org"}} {
			s := one()
			s.views[0].Zones = zones
			s.views[0].Rules = []policy.Rule{{Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareAll}}}
			all[i].configure(t, s)
			all[i].setObjects([]object{all[i].ingress("www", "www.sub.example.org", fmt.Sprintf("203.0.113.%d", i))})
		}
		const lastJoiningRound = 3
		for round := range 40 {
			for i := range all {
				all[i].runCycle(t)
				if got := all[0].answers(t, "www.sub.example.org"); round > lastJoiningRound && got != "203.0.113.0 203.0.113.1" {
					t.Fatalf("round %d: the answer is %q", round, got)
				}
			}
			time.Sleep(30 * time.Second)
		}
	})
}

// Each cluster treats the other's records as its own, and replaces them.
func TestTwoClustersWithOneOwnerIDAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "blue")
		for i := range all {
			all[i].setObjects([]object{all[i].ingress("www", "www.example.org", fmt.Sprintf("203.0.113.%d", i+1))})
		}
		for range 5 {
			for i := range all {
				all[i].runCycle(t)
			}
			time.Sleep(10 * time.Second)
		}
		for i := range all {
			if !strings.Contains(all[i].rig.log.String(), "two sources request different values") {
				t.Errorf("cluster %d does not report that another one undoes its changes", i)
			}
		}
	})
}

// A cluster joins a shared name in its first synchronization, even if the last Adjust of its webhook came from another external-dns.
func TestJoiningNeedsOneSynchronization(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		blue, green := &all[0], &all[1]
		blue.setObjects([]object{blue.ingress("www", "www.example.org", "203.0.113.1")})
		blue.runCycle(t)
		blue.runCycle(t)
		green.runCycle(t)
		green.setObjects([]object{green.ingress("www", "www.example.org", "203.0.113.2")})
		green.rig.adjust(t)
		green.runCycle(t)
		if got := green.answers(t, "www.example.org"); got != "203.0.113.1 203.0.113.2" {
			t.Errorf("the answer is %q\n%s", got, green.rig.log)
		}
	})
}

func TestTheExclusionOfAClusterIsInTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		for i := range all {
			all[i].setObjects([]object{all[i].ingress("www", "www.example.org", fmt.Sprint("203.0.113.", i+1))})
			all[i].runCycle(t)
		}
		blue := &all[0]
		for range 20 {
			time.Sleep(30 * time.Second)
			blue.runCycle(t)
		}
		history := blue.rig.Explain("www.example.org")[0].History
		if len(history) != 2 || fmt.Sprint(history[0].Old, history[0].New) != "[203.0.113.1 203.0.113.2] [203.0.113.1]" {
			t.Errorf("want the exclusion and the creation: %+v", history)
		}
	})
}
