package view_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

// In these tests, request replaces all Ingresses of a cluster, each given as "namespace class host address". expect takes a host, its
// address in the view public, and its address in the view internal. Only the clusters that are passed to runSpokes work during that time.

const heartbeatOn, heartbeatOff = true, false

func setHeartbeat(on bool, spokes ...*spoke) {
	for _, s := range spokes {
		s.heartbeat = on
		s.reload()
	}
}

// owners returns a line for each owner in the internal view: its ID, number of names, state and version.
func (s *spoke) owners() string {
	var all []string
	for _, o := range s.rig.Names(status.Query{View: "internal"}).Owners {
		all = append(all, strings.TrimSpace(fmt.Sprintln(o.ID, o.Names, o.State, o.Version)))
	}
	return strings.Join(all, "\n")
}

// Each cluster sees the state of all owners: running with a recent heartbeat, late after an hour without one, silent after a day, and
// unknown if it writes none. A heartbeat is written every 15 to 20 minutes.
func TestEverySpokeListsAllOwners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-2", "spoke-3")
		first, second, third := all[0], all[1], all[2]
		silent := func() string {
			return fmt.Sprint(third.rig.counter(t, "spokedns_silent_owner_names", "view", "internal"))
		}

		setHeartbeat(heartbeatOn, first, second)
		first.request("a public www 10.1.0.1", "a internal wiki 10.1.0.1")
		second.request("a public shop 10.2.0.1")
		third.request("a internal old 10.3.0.1")
		before := second.rig.counter(t, "spokedns_backend_operations_total", "view", "public", "operation", "apply")
		runSpokes(2*time.Hour, all...)
		check(t, "owners", third.owners(), "spoke-1 2 running 1.2.3", "spoke-2 1 running 1.2.3", "spoke-3 1 unknown")
		check(t, "names of spoke-1 in both views", fmt.Sprint(third.rig.Names(status.Query{Owner: "spoke-1"}).Found), "3")
		check(t, "hosts", strings.Join(third.rig.Hosts(), " "), "old.example.org shop.example.org wiki.example.org www.example.org")
		if n := second.rig.counter(t, "spokedns_backend_operations_total", "view", "public", "operation", "apply") - before; n < 4 || n > 5 {
			t.Errorf("%v heartbeats were written in two hours, want 4 or 5", n)
		}

		second.deleteIngresses()            // its heartbeat goes with its last name
		runSpokes(time.Hour, second, third) // the first cluster is down from here on
		check(t, "owners after an hour", third.owners(), "spoke-1 2 late 1.2.3", "spoke-3 1 unknown")
		check(t, "silent names after an hour", silent(), "0")
		time.Sleep(23 * time.Hour)
		runSpokes(time.Minute, third)
		check(t, "silent names after a day", silent(), "2")

		third.expectNote(`owner "spoke-1" still has names, but has been silent for a day`)
		runSpokes(time.Minute, first, third)
		check(t, "silent names after the return", silent(), "0")
	})
}

// A second cluster has the owner ID of the first one. It must neither delete www, which it does not request, nor the public record of wiki,
// which its rules exclude. The first cluster can still delete its name old.
func TestACopiedOwnerIDDeletesNothingWhileTheFirstClusterRuns(t *testing.T) {
	for _, copyHasTheSetting := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			all := startSpokes(t, "spoke-1", "spoke-1")
			first, copied := all[0], all[1]
			setHeartbeat(heartbeatOn, first)
			setHeartbeat(copyHasTheSetting, copied)
			first.request("a public www 10.1.0.1", "a public wiki 10.1.0.1", "a public old 10.1.0.1")
			copied.request("a public new 10.2.0.1", "a internal wiki 10.1.0.1")
			first.request("a public www 10.1.0.1", "a public wiki 10.1.0.1")
			runSpokes(2*time.Hour, first, copied)
			time.Sleep(3 * time.Hour) // both are away, and the copy returns first
			runSpokes(30*time.Minute, copied)
			copied.expect("www", hubAddress, "10.1.0.1")
			copied.expect("wiki", hubAddress, "10.1.0.1")
			copied.expect("old", noAddress, noAddress)
			copied.expectNote(`another cluster has a heartbeat with the same owner ID "spoke-1"`)
			check(t, "deletions", fmt.Sprint(copied.rig.counter(t, "spokedns_changes_total", "op", "delete")), "0")
		})
	}
}

// Beside the heartbeat of its predecessor, a cluster makes a name internal and deletes another. It has created both itself.
func TestARebuiltClusterWithdrawsWhatItHasCreated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1")
		former, rebuilt := all[0], all[1]
		setHeartbeat(heartbeatOn, all...)
		former.request("a public www 10.1.0.1")
		rebuilt.request("a public www 10.2.0.1", "a public payroll 10.2.0.1", "a public preview 10.2.0.1")
		rebuilt.request("a internal payroll 10.2.0.1")
		runSpokes(2*time.Minute, rebuilt)
		rebuilt.expect("payroll", noAddress, "10.2.0.1")
		rebuilt.expect("preview", noAddress, noAddress)
		rebuilt.expect("www", hubAddress, "10.2.0.1")
	})
}

// A clone makes one name internal, and deletes the object of another. Both records stay until they are confirmed. If the other cluster
// turns out to run, and writes them again, the same confirmation does not delete them twice.
func TestAnotherClustersRecordsNeedAConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1")
		first, second := all[0], all[1]
		setHeartbeat(heartbeatOn, all...)
		for _, s := range all {
			s.request("a public blog 10.1.0.1", "a public www 10.1.0.1", "a public api 10.1.0.1")
		}
		second.request("a internal blog 10.1.0.1")
		second.expectReport(report.StillPublished, "spokedns confirm")
		for _, label := range []string{"blog", "www", "api"} {
			second.expect(label, hubAddress, "10.1.0.1")
			if n := second.rig.Explain(label + ".example.org")[0]; n.Situation != status.Taken || !n.DeletionBlocked {
				t.Errorf("%s is not offered for a confirmation: %+v", label, n)
			}
		}
		check(t, "may need a confirmation", fmt.Sprint(second.rig.MayNeedConfirmation()), "true")

		confirmed := []view.Confirmation{{View: "public", Host: "blog.example.org"}, {View: "public", Host: "api.example.org"}}
		second.rig.UseConfirmations(confirmed)
		runSpokes(time.Minute, second)
		second.expect("blog", noAddress, "10.1.0.1")
		second.expect("api", noAddress, "10.1.0.1")
		second.expect("www", hubAddress, "10.1.0.1")

		runSpokes(time.Minute, first)
		runSpokes(30*time.Minute, second)
		second.expect("blog", hubAddress, "10.1.0.1")
		second.expect("api", hubAddress, "10.1.0.1")
		check(t, "confirmations that a restart would use again", fmt.Sprint(second.rig.UseConfirmations(confirmed)), "[]")
	})
}

// The user has agreed to a deletion, but has not seen that another cluster may use the name.
func TestOnlyAConfirmationForTheOtherClusterDeletesItsRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1")
		clone := all[1]
		setHeartbeat(heartbeatOn, all...)
		for _, s := range all {
			s.request("a public blog 10.1.0.1", "a public www 10.1.0.1")
		}
		clone.request("a public www 10.1.0.1")
		left := clone.confirm([]view.Confirmation{{View: "public", Host: "blog.example.org", Ground: "g", SeenAt: time.Now()}})
		check(t, "confirmations", fmt.Sprint(left), "[]")
		clone.expect("blog", hubAddress, "10.1.0.1")

		clone.confirm(clone.listed(status.Taken, ""))
		clone.expect("blog", noAddress, noAddress)
	})
}

func TestACloneKeepsItsRecordOnceTheOtherClusterHasWrittenIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1")
		production, clone := all[0], all[1]
		setHeartbeat(heartbeatOn, all...)
		production.request("a internal www 10.1.0.1")
		clone.request("a internal feature 10.2.0.1", "a internal test 10.2.0.1")
		clone.request("a internal feature 10.2.0.1", "a internal test 10.2.0.2")
		production.request("a internal www 10.1.0.1", "a internal feature 10.1.0.1")
		clone.deleteIngresses()
		clone.expect("feature", noAddress, "10.1.0.1")
		clone.expect("test", noAddress, noAddress)
	})
}

func TestACloneKeepsANameWhoseTypeItHasChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1")
		production, clone := all[0], all[1]
		setHeartbeat(heartbeatOn, all...)
		production.request("a internal www 10.1.0.1")
		clone.request("a internal www lb.example.net")
		clone.deleteIngresses()
		clone.expect("www", noAddress, "lb.example.net")
	})
}

func TestACacheDoesNotHideThatAnotherClustersHeartbeatIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1")
		former, rebuilt := all[0], all[1]
		setHeartbeat(heartbeatOn, all...)
		former.request("a public blog 10.1.0.1")
		records := former.list("public")
		rebuilt.cachePublicView()
		rebuilt.request("a internal blog 10.1.0.1")
		rebuilt.expect("blog", hubAddress, "10.1.0.1")

		heartbeat := &records[slices.IndexFunc(records, func(r backend.RRset) bool { return strings.HasPrefix(r.Name, "_clusters._") })]
		if err := former.zones["public"].Apply(t.Context(), "example.org", []backend.Change{{Old: heartbeat}}); err != nil {
			t.Fatal(err)
		}
		rebuilt.runSeconds(60)
		rebuilt.expect("blog", noAddress, "10.1.0.1")
	})
}

func TestAClusterRemembersWhatItHasCreatedBesideAnotherHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1", "spoke-1")
		former, rebuilt, restarted := all[0], all[1], all[2]
		restarted.cluster = rebuilt.cluster
		setHeartbeat(heartbeatOn, all...)
		former.request("a public www 10.1.0.1")
		rebuilt.request("a public preview 10.2.0.1")
		check(t, "stored by the first cluster", string(stateOf(t, former.rig.Provider)["created"]), "")

		continueWith(t, stateOf(t, rebuilt.rig.Provider), restarted.rig.Provider)
		restarted.deleteIngresses()
		restarted.expect("preview", noAddress, noAddress)
		restarted.expect("www", hubAddress, "10.1.0.1")
	})
}

// The webhook of a copy reads the corrected owner ID, while its external-dns still has the ID of the first cluster.
func TestCorrectingACopiedOwnerIDDeletesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1")
		first, copied := all[0], all[1]
		setHeartbeat(heartbeatOn, all...)
		first.request("a public www 10.1.0.1")
		copied.request("a public new 10.2.0.1")
		copied.ownership.TXTOwnerID = "spoke-2"
		copied.reload()
		runSpokes(10*time.Minute, copied)
		copied.expect("www", hubAddress, "10.1.0.1")
	})
}

// A new cluster replaces one with the same owner ID. It only deletes names after an hour without a heartbeat of the former one.
func TestARebuiltClusterUpdatesAtOnceAndDeletesLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1")
		former, rebuilt := all[0], all[1]
		setHeartbeat(heartbeatOn, all...)
		former.request("a public www 10.1.0.1", "a public old 10.1.0.1")
		rebuilt.request("a public www 10.2.0.1")
		rebuilt.expect("www", hubAddress, "10.2.0.1")
		rebuilt.expect("old", hubAddress, "10.1.0.1")
		runSpokes(70*time.Minute, rebuilt)
		rebuilt.expect("old", noAddress, noAddress)
		rebuilt.expectNote(noNotes)
	})
}

func TestAFailingHeartbeatIsReported(t *testing.T) {
	withTwoSpokes(t, func(_ *testing.T, s, _ *spoke) {
		s.request("a public www 10.1.0.1")
		setHeartbeat(heartbeatOn, s)
		public := s.failIn("public")
		public.failApply(errDown)
		runSpokes(time.Minute, s)
		s.expectNote("view public, zone example.org: the heartbeat _clusters.")
		public.repair()
		runSpokes(3*time.Minute, s)
		s.expectNote(noNotes)
	})
}

// A drained cluster deletes its heartbeat, too. Another cluster with its owner ID cannot be drained while that heartbeat exists.
func TestADrainEndsWithTheHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1")
		first, copied := all[0], all[1]
		for _, s := range all {
			s.change = func(c *view.Config) { c.MaxDeleteShare = 1 }
		}
		setHeartbeat(heartbeatOn, all...)
		first.request("a public www 10.1.0.1")
		copied.request("a public www 10.1.0.1")
		copied.setObjects([]object{{claim: copied.objects[0].claim}}) // external-dns no longer selects it
		runSpokes(time.Minute, copied)
		if err := copied.rig.Drained(); err == nil || !strings.Contains(err.Error(), "nothing is deleted") {
			t.Errorf("the copy reports %v, want why it deletes nothing", err)
		}
		copied.deleteIngresses()
		if err := copied.rig.Drained(); err != nil {
			t.Errorf("without the name's object, the copy reports %v", err)
		}
		copied.expect("www", hubAddress, "10.1.0.1")
		first.deleteIngresses()
		runSpokes(time.Minute, first)
		err := first.rig.Drained()
		left := first.list("public")
		if err != nil || len(left) > 0 {
			t.Errorf("the first cluster reports %v, and leaves %v", err, left)
		}
	})
}

// The copy has the first public name. If it wrote a heartbeat beside it, it would later take the first cluster's public names for its own.
func TestACopyWritesNoHeartbeatInAnotherZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1", "spoke-1")
		first, copied, restarted := all[0], all[1], all[2]
		restarted.cluster = copied.cluster
		setHeartbeat(heartbeatOn, all...)
		first.request("a internal wiki 10.1.0.1")
		copied.request("a public app 10.2.0.1")
		first.request("a internal wiki 10.1.0.1", "a public late 10.1.0.1")
		runSpokes(20*time.Minute, first)
		restarted.request("a public app 10.2.0.1")
		runSpokes(10*time.Minute, restarted)
		first.expect("late", hubAddress, "10.1.0.1")
	})
}
