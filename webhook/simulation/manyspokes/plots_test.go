package manyspokes

import (
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// These plots have requirements for the history.
const (
	childZone         = "a child zone is created"
	permissionGranted = "a permission is granted"
)

// These values differ from those with which a story begins.
const (
	manualAddress = "192.0.2.99"
	manualAlias   = "manual.example.net"
	otherAddress  = "10.9.9.9"
	otherAlias    = "balancer.example.net"
)

// plots returns what can happen in a story. Each call of await is a change that a user waits for.
func plots() map[string]func(*user) {
	return map[string]func(*user){
		"a manual record is deleted to make room": (*user).makeRoom,
		"a leftover ownership record is deleted":  (*user).deleteLeftover,
		"a manual record is taken over":           (*user).takeOver,
		"a pause ends after a manual change":      (*user).endPause,
		"another cluster releases a name":         (*user).awaitRelease,
		"a name moves between clusters":           (*user).move,
		"a type changes":                          (*user).changeType,
		childZone:                                 (*user).createChildZone,
		permissionGranted:                         (*user).grantPermission,
		"a name is made internal":                 (*user).makeInternal,
		"an address changes, and the object ends": (*user).readdressAndDelete,
	}
}

// makeRoom deletes a manual record that keeps the name from being published. In the variant, that record is a CNAME.
func (u *user) makeRoom() {
	manual := rrset(u.host(), "A", manualAddress)
	if u.Variant {
		manual = rrset(u.host(), "CNAME", manualAlias)
	}
	u.put(manual, u.Kinds...)
	time.Sleep(u.Lead)
	u.apply(u.Spoke)
	time.Sleep(u.Wait)
	u.remove(manual, u.Kinds...)
	u.await("the manual record is deleted", u.addresses())
}

// deleteLeftover deletes the ownership record of a removed cluster. In the variant, that cluster has also left its address.
func (u *user) deleteLeftover() {
	const removedSpoke = 9
	leftovers := []backend.RRset{u.ownership(removedSpoke)}
	if u.Variant {
		leftovers = append(leftovers, rrset(u.host(), "A", manualAddress))
	}
	for _, r := range leftovers {
		u.put(r, u.Kinds...)
	}
	time.Sleep(u.Lead)
	u.apply(u.Spoke)
	for _, r := range slices.Backward(leftovers) {
		time.Sleep(u.Wait / 2)
		u.remove(r, u.Kinds...)
	}
	u.await("the ownership record is deleted", u.addresses())
}

// takeOver writes the ownership records that the command takeover writes. That is another process, so the webhook's cache lacks them. In
// the variant, the command runs at once after the object is created.
func (u *user) takeOver() {
	u.put(rrset(u.host(), "A", manualAddress), u.Kinds...)
	time.Sleep(u.Lead)
	u.apply(u.Spoke)
	if !u.Variant {
		time.Sleep(u.Wait)
	}
	u.put(u.ownership(u.Spoke), u.Kinds...)
	u.await("the record is taken over", u.addresses())
}

// endPause lets the webhook restore a record that was changed during a pause. In the variant, the record was deleted.
func (u *user) endPause() {
	u.publish(u.Spoke)
	u.isPaused = true
	u.apply(u.Spoke)
	time.Sleep(reactionTime + u.Lead)
	u.damage(u.Variant, u.Kinds...)
	damaged := u.published()
	time.Sleep(u.Wait)
	if got := u.published(); !maps.Equal(got, damaged) {
		u.fail("%s: has changed from %v to %v during its pause", u.host(), damaged, got)
	}
	u.isPaused = false
	u.apply(u.Spoke)
	u.await("the pause ends", u.addresses())
}

// awaitRelease requests a name that the other spoke has, until that one deletes it. In the variant, the other spoke has it only internally.
func (u *user) awaitRelease() {
	u.isInternal = u.Variant
	u.publish(1 - u.Spoke)
	time.Sleep(u.Lead)
	u.address, u.isInternal = otherAddress, false
	u.apply(u.Spoke)
	time.Sleep(u.Wait)
	u.delete(1 - u.Spoke)
	u.await("the owner deletes its object", u.addresses())
}

// move deletes the object in one spoke, and then creates it in the other. In the variant, it also moves back.
func (u *user) move() {
	u.publish(1 - u.Spoke)
	moveTo := func(spoke int, address string) {
		time.Sleep(u.Lead)
		u.delete(1 - spoke)
		time.Sleep(u.Wait)
		u.address = address
		u.apply(spoke)
		u.await("the object moves to "+ownerOf(spoke), u.addresses())
	}
	first := u.address
	moveTo(u.Spoke, otherAddress)
	if u.Variant {
		moveTo(1-u.Spoke, first)
	}
}

// changeType replaces an address with a CNAME, and back. In the variant, a manual TXT record is in the way of the CNAME at first.
func (u *user) changeType() {
	text := rrset(u.host(), "TXT", "verification")
	if u.Variant {
		u.put(text, private)
	}
	u.publish(u.Spoke)
	time.Sleep(u.Lead)
	first := u.address
	u.address = otherAlias
	u.apply(u.Spoke)
	if u.Variant {
		time.Sleep(u.Wait)
		u.remove(text, private)
	}
	u.await("the address becomes a CNAME", u.addresses())
	u.address = first
	u.apply(u.Spoke)
	u.await("the CNAME becomes an address", u.addresses())
}

// createChildZone creates a zone, and then a name in it. In the variant, the name exists first, and may take the documented 15 minutes.
func (u *user) createChildZone() {
	u.subzone = u.name() + "."
	u.home = ""
	var allowance time.Duration
	if u.Variant {
		u.publish(u.Spoke)
		time.Sleep(u.Wait)
		allowance = 15 * time.Minute
	}
	u.home = u.subzone
	u.cloud.addZone(public, u.home)
	u.cloud.addZone(private, u.home)
	if !u.Variant {
		time.Sleep(u.Lead)
		u.apply(u.Spoke)
	}
	u.awaitWith(allowance, "the name has a new zone", u.addresses())
}

// grantPermission allows a write that was denied. In the variant, it is the change of an existing name.
func (u *user) grantPermission() {
	if u.Variant {
		u.publish(u.Spoke)
	}
	u.gates[u.Spoke].setForbidden(u.host(), true)
	u.address = otherAddress
	u.apply(u.Spoke)
	time.Sleep(u.Wait)
	u.gates[u.Spoke].setForbidden(u.host(), false)
	// One run may make an attempt just after this moment, and the other just before. The back-off doubles, so its current delay is about as
	// long as all former ones together.
	u.awaitWith(u.Wait, "the permission is granted", u.addresses())
}

// makeInternal removes a name from the public zone. In the variant, somebody has changed the public record.
func (u *user) makeInternal() {
	u.publish(u.Spoke)
	time.Sleep(u.Lead)
	if u.Variant {
		u.damage(false, public)
	}
	time.Sleep(u.Wait)
	u.isInternal = true
	u.apply(u.Spoke)
	u.await("the name is made internal", u.addresses())
}

// readdressAndDelete changes and deletes records that somebody has changed. In the variant, the first manual change is a deletion.
func (u *user) readdressAndDelete() {
	u.publish(u.Spoke)
	if slices.Contains(u.Kinds, private) { // The public record keeps its address, so nobody waits for that.
		u.damage(u.Variant, private)
	}
	time.Sleep(u.Lead)
	u.address = otherAddress
	u.apply(u.Spoke)
	u.await("the address changes", u.addresses())
	u.damage(false, u.Kinds...)
	time.Sleep(u.Wait)
	u.delete(u.Spoke)
	u.await("the object is deleted", nil)
}
