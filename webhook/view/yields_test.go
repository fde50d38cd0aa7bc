package view_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view"
)

// exercise is a cluster and its copy, which both request shop.
type exercise struct {
	t                *testing.T
	original, copied *spoke
	standby          *spoke // another replica of the copy
}

// withExercise runs a test after the copy has changed shop once. The original has not synchronized since.
func withExercise(t *testing.T, ofCopy string, test func(e *exercise)) {
	synctest.Test(t, func(t *testing.T) {
		all := startSpokes(t, "spoke-1", "spoke-1", "spoke-1")
		e := &exercise{t, all[0], all[1], all[2]}
		e.standby.cluster = e.copied.cluster
		setHeartbeat(heartbeatOn, all...)
		e.original.request("a internal shop 10.1.0.1")
		e.copied.request(ofCopy, "a internal exercise 10.2.0.1")
		test(e)
	})
}

const shopOfCopy = "a internal shop 10.2.0.1"

// undo lets the original write its records again, and the copy see that.
func (e *exercise) undo() { runSpokes(time.Minute, e.original, e.copied) }

// expectPeace checks that shop has an internal address after each synchronization of either cluster.
func (e *exercise) expectPeace(address string) {
	e.t.Helper()
	for range 40 { // this outlasts an hour, so the original renews its heartbeat
		for _, s := range []*spoke{e.copied, e.original} {
			runSpokes(time.Minute, s)
			s.expect("shop", noAddress, address)
		}
	}
}

// changeLeader lets the other replica of the copy continue with the stored state.
func (e *exercise) changeLeader() {
	continueWith(e.t, stateOf(e.t, e.copied.rig.Provider), e.standby.rig.Provider)
	e.standby.setObjects(e.copied.objects)
	e.copied, e.standby = e.standby, e.copied
}

func (e *exercise) editTarget() {
	e.copied.edit = func(s *setup) { s.targets["other"] = tree.Target{Static: []string{"203.0.113.99"}} }
	e.copied.reload()
}

func TestACopyYieldsANameWhoseChangeIsUndone(t *testing.T) {
	requests := map[string]string{"address": shopOfCopy, "type": "a internal shop lb.example.net", "view": "a public shop 10.2.0.1"}
	histories := map[string][]func(*exercise){
		"nothing else":         {(*exercise).undo},
		"an edit before":       {(*exercise).editTarget, (*exercise).undo},
		"an edit afterwards":   {(*exercise).undo, (*exercise).editTarget},
		"a new leader":         {(*exercise).undo, (*exercise).changeLeader},
		"the first one again":  {(*exercise).undo, (*exercise).changeLeader, (*exercise).undo, (*exercise).changeLeader},
		"a new leader between": {(*exercise).changeLeader, (*exercise).undo},
	}
	for difference, request := range requests {
		for name, steps := range histories {
			t.Run(difference+"/"+name, func(t *testing.T) {
				withExercise(t, request, func(e *exercise) {
					for _, step := range steps {
						step(e)
					}
					e.expectPeace("10.1.0.1")
					e.copied.expect("exercise", noAddress, "10.2.0.1")
					e.copied.expectReport(report.Refused, "this cluster's change was undone")
					check(e.t, "yielded by the original", string(stateOf(e.t, e.original.rig.Provider)["yielded"]), "")
				})
			})
		}
	}
}

func TestAYieldedNameFollowsOnlyTheOriginal(t *testing.T) {
	withExercise(t, shopOfCopy, func(e *exercise) {
		e.undo()
		e.original.request("a internal shop 10.1.0.2")
		e.copied.request("a internal shop 10.2.0.2", "a internal exercise 10.2.0.2")
		e.copied.expect("shop", noAddress, "10.1.0.2")
		e.copied.expect("exercise", noAddress, "10.2.0.2")
		e.copied.deleteIngresses()
		e.expectPeace("10.1.0.2")
	})
}

func TestAYieldEndsWithTheHeartbeatOfTheOriginal(t *testing.T) {
	withExercise(t, shopOfCopy, func(e *exercise) {
		e.undo()
		runSpokes(50*time.Minute, e.copied)
		e.changeLeader() // the hour does not begin again
		runSpokes(time.Minute, e.copied)
		e.copied.expect("shop", noAddress, "10.1.0.1")
		runSpokes(10*time.Minute, e.copied)
		e.copied.expect("shop", noAddress, "10.2.0.1")
		check(e.t, "stored", string(stateOf(e.t, e.copied.rig.Provider)["yielded"]), "")
	})
}

// Otherwise, neither cluster would yield.
func TestAClusterThatReturnsAfterItWasReplacedIsTheCopy(t *testing.T) {
	withExercise(t, shopOfCopy, func(e *exercise) {
		runSpokes(70*time.Minute, e.copied)
		e.undo()
		e.expectPeace("10.2.0.1")
	})
}

func TestAConfirmationLetsACopyChangeANameOnceMore(t *testing.T) {
	withExercise(t, shopOfCopy, func(e *exercise) {
		early := []view.Confirmation{{View: "internal", Host: "shop.example.org", Ground: "yielded", SeenAt: time.Now().Add(-time.Second)}}
		e.undo()
		check(e.t, "may need a confirmation", fmt.Sprint(e.copied.rig.MayNeedConfirmation()), "true")
		check(e.t, "confirmations from before the yield", fmt.Sprint(e.copied.confirm(early)), "[]")
		e.copied.expect("shop", noAddress, "10.1.0.1")
		if n := e.copied.rig.Explain("shop.example.org")[1]; n.Situation != status.Taken || !n.Yielded {
			e.t.Errorf("shop is not offered for a confirmation: %+v", n)
		}

		confirmed := e.copied.listed(status.Taken, "")
		check(e.t, "confirmations", fmt.Sprint(e.copied.confirm(confirmed)), "[]")
		e.copied.expect("shop", noAddress, "10.2.0.1")
		e.undo()
		e.copied.confirm(confirmed)
		e.expectPeace("10.1.0.1")
	})
}

func TestAYieldEndsWithItsOwnerID(t *testing.T) {
	withExercise(t, shopOfCopy, func(e *exercise) {
		e.undo()
		e.copied.ownership.TXTOwnerID = "spoke-2"
		e.copied.reload()
		e.expectPeace("10.1.0.1") // external-dns still has the former ID

		e.standby.ownership.TXTOwnerID, e.standby.config.TXTOwnerID = "spoke-2", "spoke-2"
		e.standby.reload()
		e.changeLeader()
		e.undo()
		check(e.t, "stored", string(stateOf(e.t, e.copied.rig.Provider)["yielded"]), "")
	})
}

// setAddress edits the internal record of shop, as a user does.
func (e *exercise) setAddress(address string) {
	for _, r := range e.original.list("internal") {
		if r.Name == "shop.example.org" {
			edited := r
			edited.Values = []string{address}
			if err := e.original.zones["internal"].Apply(e.t.Context(), "example.org", []backend.Change{{Old: &r, New: &edited}}); err != nil {
				e.t.Fatal(err)
			}
		}
	}
}

func TestAClusterThatReplacesADeadOneYieldsNothing(t *testing.T) {
	withExercise(t, shopOfCopy, func(e *exercise) {
		for _, address := range []string{"10.1.0.1", "10.2.0.1", "10.1.0.1", "lb.example.net", "10.1.0.1", "lb.example.net", "10.2.0.1"} {
			e.copied.request("a internal shop " + address)
			e.copied.expect("shop", noAddress, address)
		}
		e.copied.expect("exercise", noAddress, noAddress)
		e.setAddress("10.9.9.9")
		e.copied.request(shopOfCopy, "a internal exercise 10.2.0.1")
		e.copied.expect("shop", noAddress, "10.2.0.1")
		e.copied.expect("exercise", noAddress, "10.2.0.1")
	})
}

func TestAnOutdatedListingYieldsNoNameForLong(t *testing.T) {
	withExercise(t, shopOfCopy, func(e *exercise) {
		e.setAddress("10.1.0.1")
		runSpokes(time.Minute, e.copied)
		e.setAddress("10.2.0.1")
		e.copied.request("a internal shop 10.2.0.2")
		e.copied.expect("shop", noAddress, "10.2.0.2")
	})
}

func TestTheOriginalNeverYields(t *testing.T) {
	withExercise(t, shopOfCopy, func(e *exercise) {
		for range 3 {
			e.setAddress("10.2.0.1")
			runSpokes(time.Minute, e.original)
			e.original.expect("shop", noAddress, "10.1.0.1")
		}
	})
}
