package simulation

import (
	"fmt"
	"time"

	"github.com/spokedns/spokedns/internal/tenancy"
)

// workEvent is a chore, or a change of one object.
type workEvent struct {
	at        time.Duration
	chore     choreKind
	object    workObject
	isRemoval bool
}

func (e workEvent) String() string {
	o := e.object
	switch {
	case e.chore != "":
		return fmt.Sprintf("%v: %s", e.at, e.chore)
	case e.isRemoval:
		return fmt.Sprintf("%v: %s is gone", e.at, o.id())
	case o.isWaiting:
		return fmt.Sprintf("%v: apply %s (%s) for %s without an address", e.at, o.id(), o.purpose, o.Host)
	case o.isLeaving:
		return fmt.Sprintf("%v: %s is deleted, and waits for its finalizer", e.at, o.id())
	case o.kind == "crd":
		return fmt.Sprintf("%v: apply %s with %v", e.at, o.id(), o.records())
	}
	return fmt.Sprintf("%v: apply %s (%s) for %s with the address %q", e.at, o.id(), o.purpose, o.Host, o.address)
}

// workScript turns the jobs of a project into events.
type workScript struct {
	*project
	number, lastID int
	now            time.Duration
	events         []workEvent

	app, former workObject // the team's object, and the one before its last move
	isDeployed  bool
	guest       *workObject
}

func (p project) events(number int) []workEvent {
	s := &workScript{project: &p, number: number, now: p.Start}
	s.app = workObject{project: &p, purpose: teamApp, kind: "ingress", name: "app", address: s.newAddress()}
	switch {
	case p.IsMail:
		s.app.kind = "crd"
	case p.Carrier == redirectRoute || p.Carrier == "" && p.IsRoute:
		s.app.kind = "httproute"
	}
	if p.Carrier != "" {
		kind := map[purpose]string{redirectRoute: "httproute", controllerService: "service"}[p.Carrier]
		carrier := s.app
		carrier.purpose, carrier.kind, carrier.namespace, carrier.name = p.Carrier, kind, "platform", s.newName("carrier")
		s.apply(carrier)
		s.now += 20 * time.Second
	}
	s.deploy()
	for _, j := range p.Jobs {
		if s.now += j.Wait; !s.isDeployed {
			s.deploy()
		}
		s.do(j)
		switch hasMoved := j.Task == moveNamespace || j.Task == moveBack; { // the laws only protect a team that has had its host
		case hasMoved && s.guest != nil:
			s.now += settlingTime()
		case hasMoved && j.DeleteFirst:
			s.now += time.Second
		}
	}
	return s.events
}

func (s *workScript) newName(stem string) string {
	s.lastID++
	return fmt.Sprintf("%s%d-%d", stem, s.number, s.lastID)
}

func (s *workScript) newAddress() string {
	s.lastID++
	return fmt.Sprint("198.51.100.", 40*s.number+s.lastID)
}

// deploy gives the host to a new team. The guest of the former team leaves first, because it would own the host.
func (s *workScript) deploy() {
	s.dismissGuest()
	s.app.namespace, s.former, s.isDeployed = s.newName("team"), workObject{}, true
	s.create(s.app, 0, s.HasText)
}

func (s *workScript) do(j job) {
	next := s.app
	// A carrier stays with its load balancer and its kind, and so does the team.
	if j.NewAddress && s.Carrier == "" {
		next.address = s.newAddress()
	}
	if j.Finalizer > 0 {
		next.name = s.newName("app") // the former name is still in use
	}
	switch j.Task {
	case uninstallApp:
		s.remove(s.app, j, s.HasText)
		s.isDeployed = false
	case splitHost:
		// A guest with another answer would find that the carrier has the host whenever the team is away.
		if s.guest == nil && !s.IsMail && j.Guest != "" && (s.Carrier == "" || j.Guest == equalGuest && s.app.kind == "ingress") {
			s.now += settlingTime() // the team has the host first
			s.guest = &workObject{project: s.project, purpose: j.Guest, kind: "ingress", namespace: s.newName("guest"), name: "paths"}
			s.updateGuest()
		}
	case replaceObject, reinstallApp:
		j.DeleteFirst, j.TextLag = true, 0
		s.exchange(next, j, s.HasText && j.Task == reinstallApp)
	case switchKind:
		if !s.IsMail && s.Carrier == "" {
			next.kind = map[string]string{"ingress": "httproute", "httproute": "ingress"}[next.kind]
			s.exchange(next, j, false)
		}
	case moveNamespace, moveBack:
		next.namespace, next.name = s.newName("team"), s.newName("app")
		if j.Task == moveBack && s.former.namespace != "" {
			next.namespace, next.address = s.former.namespace, s.former.address
		}
		s.former = s.app
		s.exchange(next, j, s.HasText)
	}
}

// exchange replaces the team's object by the next one.
func (s *workScript) exchange(next workObject, j job, withText bool) {
	if j.DeleteFirst {
		// A host that its team has given up belongs to the guest, and nothing tells a late successor from an intruder.
		patience := defaultOptions().Rails.DeleteAfter
		if next.namespace == s.app.namespace {
			patience = tenancy.ReturnTime
		}
		if j.Gap+j.Delay >= patience && s.guest != nil && (s.guest.purpose != equalGuest || s.HasText) {
			s.dismissGuest()
		}
		s.remove(s.app, j, withText)
		s.now += j.Gap
		s.create(next, j.Delay, withText)
	} else {
		s.create(next, j.Delay, withText)
		s.now += j.Gap
		s.remove(s.app, j, withText)
	}
	s.app = next
	s.updateGuest()
	if withText {
		s.now += max(0, j.TextLag) // the job ends with the former TXT record
	}
}

func (s *workScript) create(o workObject, delay time.Duration, withText bool) {
	if withText {
		s.apply(o.text())
	}
	if delay > 0 && !s.IsMail {
		waiting := o
		waiting.isWaiting = true
		s.apply(waiting)
		s.now += delay
	}
	s.apply(o)
}

func (s *workScript) remove(o workObject, j job, withText bool) {
	if withText {
		s.now += max(0, -j.TextLag)
		s.removeAfter(j.TextLag, o.text())
	}
	if o.isLeaving = j.Finalizer > 0; o.isLeaving {
		s.apply(o)
	}
	if j.Finalizer != forEver {
		s.removeAfter(j.Finalizer, o)
	}
}

// updateGuest gives the guest the team's address, because both use the same load balancer.
func (s *workScript) updateGuest() {
	if s.guest != nil && s.guest.address != s.app.address {
		s.guest.address = s.app.address
		s.apply(*s.guest)
	}
}

func (s *workScript) dismissGuest() {
	if s.guest != nil {
		s.removeAfter(0, *s.guest)
		s.guest = nil
	}
}

func (s *workScript) apply(o workObject) {
	s.events = append(s.events, workEvent{at: s.now, object: o})
}

func (s *workScript) removeAfter(d time.Duration, o workObject) {
	s.events = append(s.events, workEvent{at: s.now + d, object: o, isRemoval: true})
}
