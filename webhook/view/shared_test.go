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

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// Clusters that share a name publish their addresses together, and write heartbeats into the zone. After five minutes without a
// heartbeat, the others remove a cluster's addresses. The tests let a cluster fail by no longer running its cycles.

// sharingClusters starts clusters that write one zone, each with an external-dns and an owner ID of its own. They share all names.
func sharingClusters(t *testing.T, names ...string) []instance {
	var all []instance
	for _, name := range names {
		dns := newExternalDNS(t, one(), externaldns.Config{TXTOwnerID: name, ManagedDNSRecordTypes: []string{"A", "AAAA", "CNAME"}})
		dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: name})
		if len(all) > 0 {
			dns.zones = all[0].zones
		}
		all = append(all, instance{dns, name})
		all[len(all)-1].enableSharing(t)
	}
	return all
}

// setShare configures the cluster with one rule that has this share setting.
func (in *instance) setShare(t *testing.T, share *policy.Share) {
	s := one()
	s.views[0].Rules = []policy.Rule{{Action: policy.Keep, Share: share}}
	in.configure(t, s)
}

func (in *instance) enableSharing(t *testing.T) { in.setShare(t, &policy.Share{Mode: policy.ShareAll}) }

func (in *instance) disableSharing(t *testing.T) { in.setShare(t, nil) }

// requestWWWAt makes an Ingress for www.example.org with this address the only object of the cluster.
func (in *instance) requestWWWAt(address string) {
	in.setObjects([]object{in.ingress("www", "www.example.org", address)})
}

func (in *instance) deleteWWWIngress() { in.setObjects(nil) }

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

// The answer follows the clusters as they join a name, change their addresses and priorities, fail, recover, and leave.
func TestClustersShareAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green", "red")
		blue, green, red := &all[0], &all[1], &all[2]
		settleAndExpect := func(when, addresses string) {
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

		blue.disableSharing(t)
		red.disableSharing(t)
		blue.requestWWWAt("203.0.113.1")
		settleAndExpect("only blue requests the name", "203.0.113.1")

		green.requestWWWAt("203.0.113.2")
		settleAndExpect("blue does not share yet", "203.0.113.1")
		blue.enableSharing(t)
		settleAndExpect("blue shares", "203.0.113.1 203.0.113.2")

		red.requestWWWAt("203.0.113.3")
		settleAndExpect("red does not share", "203.0.113.1 203.0.113.2")
		if why := red.rig.Explain("www.example.org")[0].Why; !strings.Contains(why, "clusters blue, green already share") {
			t.Errorf("the third cluster reports %q", why)
		}

		red.enableSharing(t)
		settleAndExpect("red shares", "203.0.113.1 203.0.113.2 203.0.113.3")
		blue.requestWWWAt("203.0.113.9")
		settleAndExpect("blue's address changes", "203.0.113.2 203.0.113.3 203.0.113.9")

		green.deleteWWWIngress()
		settleAndExpect("green deletes its object", "203.0.113.3 203.0.113.9")
		red.setShare(t, &policy.Share{Mode: policy.ShareFirst, Priority: 10}) // the lower number wins
		blue.setShare(t, &policy.Share{Mode: policy.ShareFirst, Priority: 20})
		settleAndExpect("red has priority", "203.0.113.3")

		withRed := all
		all = all[:2] // red fails, so its cycles no longer run
		time.Sleep(time.Minute)
		settleAndExpect("red's failure is not detected yet", "203.0.113.3")
		for range 20 { // ten minutes, twice the timeout for heartbeats
			time.Sleep(30 * time.Second)
			blue.runCycle(t)
			green.runCycle(t)
		}
		settleAndExpect("blue takes over", "203.0.113.9")
		if notes := strings.Join(blue.rig.Notes(), "\n"); !strings.Contains(notes, "no heartbeat from cluster red") {
			t.Errorf("the excluded cluster is not reported: %q", notes)
		}

		all = withRed
		settleAndExpect("red recovers", "203.0.113.3")
		red.deleteWWWIngress()
		settleAndExpect("red deletes its object", "203.0.113.9")

		blue.disableSharing(t)
		settleAndExpect("blue stops sharing", "203.0.113.9")
		blue.deleteWWWIngress()
		settleAndExpect("blue deletes the last object", "")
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
			all[i].requestWWWAt(fmt.Sprintf("203.0.113.%d", i+1))
		}
		all[0].synchronize(t) // blue creates the name
		runCycles()
		if got := all[0].answers(t, "www.example.org"); got != "203.0.113.1 203.0.113.2" {
			t.Fatalf("the answer is %q, want both", got)
		}

		for i := range all {
			all[i].disableSharing(t)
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

// Blue stops sharing and leaves the name to green, but still requests it. Then green deletes its object. The name must have an
// answer at all times.
func TestARequestedNameOutlivesItsLastSharingCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		blue, green := &all[0], &all[1]
		blue.requestWWWAt("203.0.113.1")
		green.requestWWWAt("203.0.113.2")
		runCycles := func() {
			for range 6 {
				blue.runCycle(t)
				green.runCycle(t)
				time.Sleep(10 * time.Second)
			}
		}

		runCycles()
		blue.disableSharing(t)
		runCycles()
		green.deleteWWWIngress()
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

// Both clusters share a name for a minute. Then green fails, and blue stops sharing. In the end, the name must have blue's address.
func TestANameIsNotLeftToAFailedCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		blue, green := &all[0], &all[1]
		blue.requestWWWAt("203.0.113.1")
		green.requestWWWAt("203.0.113.2")
		for range 6 {
			blue.runCycle(t)
			green.runCycle(t)
			time.Sleep(10 * time.Second)
		}
		blue.disableSharing(t)
		for range 200 { // 100 minutes without green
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
			blue.webhook = view.Switch{} // a new process
			blue.enableSharing(t)
		},
		"a reload that removes share": func(t *testing.T, blue *instance, _ *flaky) { blue.disableSharing(t) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := sharingClusters(t, "blue", "green")
				blue, green := &all[0], &all[1]

				// Blue gets a second view, whose backend can fail.
				internal := &flaky{}
				s := one()
				s.views[0].Rules = []policy.Rule{{Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareAll}}}
				s.views = append(s.views, policy.View{Name: "internal", Zones: []string{"example.org"}})
				blue.configure(t, s) // creates the backend
				internal.Backend = blue.zones["internal"]
				blue.zones["internal"] = internal
				blue.configure(t, s) // uses the wrapped backend

				blue.requestWWWAt("203.0.113.1")
				green.requestWWWAt("203.0.113.2")
				for range 3 {
					blue.runCycle(t)
					green.runCycle(t)
				}

				disrupt(t, blue, internal)
				for range 240 { // 20 minutes, four times the timeout for heartbeats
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
		blue.enableSharing(t) // reloads, to use the wrapped backend
		blue.requestWWWAt("203.0.113.1")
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
		for range 120 { // ten minutes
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

// A shared record is lost, and an outage prevents its repair. The first update after the outage must restore it, without a pause.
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
			blue.enableSharing(t) // reloads, to use the wrapped backend
			blue.requestWWWAt("203.0.113.1")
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
		for round := range 40 { // 20 minutes, so that a missing heartbeat would be noticed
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
			all[i].requestWWWAt(fmt.Sprintf("203.0.113.%d", i+1))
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
		blue.requestWWWAt("203.0.113.1")
		blue.runCycle(t)
		blue.runCycle(t)
		green.runCycle(t)
		green.requestWWWAt("203.0.113.2")
		green.rig.adjust(t) // the other external-dns, which requests nothing
		green.runCycle(t)
		if got := green.answers(t, "www.example.org"); got != "203.0.113.1 203.0.113.2" {
			t.Errorf("the answer is %q\n%s", got, green.rig.log)
		}
	})
}

// Green fails after it has joined the name. The latest entry in blue's history must be the removal of green's address.
func TestTheExclusionOfAClusterIsInTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := sharingClusters(t, "blue", "green")
		for i := range all {
			all[i].requestWWWAt(fmt.Sprint("203.0.113.", i+1))
			all[i].runCycle(t)
		}
		blue := &all[0]
		for range 20 { // ten minutes, twice the timeout for heartbeats
			time.Sleep(30 * time.Second)
			blue.runCycle(t)
		}
		history := blue.rig.Explain("www.example.org")[0].History
		if len(history) != 2 || fmt.Sprint(history[0].Old, history[0].New) != "[203.0.113.1 203.0.113.2] [203.0.113.1]" {
			t.Errorf("want the exclusion and the creation: %+v", history)
		}
	})
}
