package manyspokes

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	// reactionTime is enough for a spoke to start, and to see an object.
	reactionTime = 30 * time.Second
	// patience is how long a change may take even without a cache, in addition to its allowance.
	patience = 2 * time.Minute
)

// arrival is the result of a change that a user has waited for.
type arrival struct {
	change    string
	took      time.Duration
	allowance time.Duration // This documented delay is not due to the cache of records.
}

// user plays one story. It only knows its own acts and the zones at the service, and never asks a webhook.
type user struct {
	*run
	story
	ingress        // the object as the user wants it
	home    string // the subzone of the zones that must have the host

	wanted   map[string]string // the addresses of the last change, by the kind of zone
	arrivals []arrival
}

func (r *run) newUser(s story) *user {
	i := ingress{number: s.Number, address: fmt.Sprint("10.0.0.", s.Number), subzone: team}
	return &user{run: r, story: s, ingress: i, home: r.teamSubzone()}
}

func (u *user) apply(spoke int) {
	u.note("applies", "spoke", spoke, "ingress", fmt.Sprintf("%+v", u.ingress))
	u.spokes[spoke].apply(change{new: &u.ingress})
}

func (u *user) delete(spoke int) {
	u.note("deletes the object", "spoke", spoke)
	u.spokes[spoke].apply(change{old: &u.ingress})
}

func (u *user) publish(spoke int) {
	u.apply(spoke)
	u.await("the object is created", u.addresses())
}

func (u *user) put(r backend.RRset, kinds ...string) {
	u.note("writes", "record", r.Key, "values", r.Values, "zones", kinds)
	for _, kind := range kinds {
		u.cloud.put(zoneKey(kind, u.home), r)
	}
}

func (u *user) remove(r backend.RRset, kinds ...string) {
	u.note("removes", "record", r.Key, "zones", kinds)
	for _, kind := range kinds {
		u.cloud.remove(zoneKey(kind, u.home), r.Key)
	}
}

// damage changes or deletes the host's A record by hand.
func (u *user) damage(deletes bool, kinds ...string) {
	if manual := rrset(u.host(), "A", manualAddress); deletes {
		u.remove(manual, kinds...)
	} else {
		u.put(manual, kinds...)
	}
}

func (u *user) note(act string, args ...any) { u.log.Info("USER of "+u.host()+" "+act, args...) }

// published returns the host's addresses and CNAMEs by the kind of zone.
func (u *user) published() map[string]string {
	found := map[string]string{}
	for _, kind := range []string{public, private} {
		for _, r := range u.cloud.records(zoneKey(kind, u.home)) {
			if r.Name == u.host() && r.Type != "TXT" {
				found[kind] += strings.Join(r.Values, " ")
			}
		}
	}
	return found
}

func (u *user) await(change string, wanted map[string]string) { u.awaitWith(0, change, wanted) }

// awaitWith returns when the zones have exactly the wanted addresses, or when the user has given up.
func (u *user) awaitWith(allowance time.Duration, change string, wanted map[string]string) {
	began := time.Now()
	u.wanted = wanted
	for !maps.Equal(u.published(), wanted) {
		if time.Since(began) > patience+allowance {
			u.fail("%s: %s after %s, it still has %v instead of %v", u.host(), time.Since(began), change, u.published(), wanted)
			break
		}
		time.Sleep(time.Second)
	}
	u.note("has waited", "change", change, "took", time.Since(began))
	u.arrivals = append(u.arrivals, arrival{change: u.host() + ": " + change, took: time.Since(began), allowance: allowance})
}
