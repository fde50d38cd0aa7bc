package simulation

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// ordinaryHistory is a cluster with the default settings in which everybody means well. Its projects and chores run side by side.
type ordinaryHistory struct {
	KeepsAddresses bool // the public view has the objects' own addresses, and not the hub's
	TwoReplicas    bool
	Projects       []project
	Chores         []chore
	Previews       *previews
}

// project is what a team does with one host. It deploys at Start, and then does its jobs one after the other.
type project struct {
	Host       string  `shrink:"never"`
	IsMail     bool    `shrink:"never"` // it has the mail records of the host, and no address
	IsInternal bool    // no object is public
	IsRoute    bool    // it begins with an HTTPRoute, and not with an Ingress
	HasTTL     bool    // its objects have their own TTL
	HasText    bool    // a DNSEndpoint has a TXT record beside the host
	Carrier    purpose // an object of the platform that has the host first
	Start      time.Duration
	Jobs       []job
}

// job is valid in every state of its project, so that shrinking can remove any other job.
type job struct {
	Wait        time.Duration // before the job
	Task        task          `shrink:"never"`
	Guest       purpose       // for splitHost
	Gap         time.Duration // between the creation and the deletion, in either order
	Delay       time.Duration // until the new object has its address
	Finalizer   time.Duration // how long the deleted object stays with its address
	TextLag     time.Duration // how much later than the host's object the TXT record is deleted; it can be negative
	DeleteFirst bool
	NewAddress  bool
}

type task string

const (
	uninstallApp  task = "uninstall" // if another job follows, a new team first deploys the host
	reinstallApp  task = "reinstall"
	replaceObject task = "replace"
	splitHost     task = "split by paths"
	moveNamespace task = "move to a new namespace"
	moveBack      task = "move back"
	switchKind    task = "move between Ingress and HTTPRoute"
)

// previews are the names of a CI system. Some expire one batch after the other, and a clean-up deletes the others at once.
type previews struct {
	Batches, PerBatch int           `shrink:"never"`
	Every, Lifetime   time.Duration `shrink:"never"`
	CleanUp           time.Duration // after the last batch
	OwnNamespaces     bool
}

func (p *previews) events() (all []workEvent) {
	cleanUp := time.Duration(p.Batches)*p.Every + p.CleanUp
	for i := range p.Batches * p.PerBatch {
		name, at := fmt.Sprint("pr-", i), time.Duration(i/p.PerBatch)*p.Every
		o := workObject{project: &project{Host: name + "." + parentZone}, purpose: preview, kind: "ingress", namespace: "ci", name: name}
		if o.address = "198.51.100.250"; p.OwnNamespaces {
			o.namespace = name
		}
		all = append(all, workEvent{at: at, object: o}, workEvent{at: min(at+p.Lifetime, cleanUp), object: o, isRemoval: true})
	}
	return all
}

// chore is what the platform does to the webhook.
type chore struct {
	At   time.Duration
	Kind choreKind `shrink:"never"`
}

type choreKind string

const (
	restartPod choreKind = "restart"
	editTTL    choreKind = "edit the TTL"
	editHub    choreKind = "edit the hub's address"
	editRule   choreKind = "add or remove an unrelated rule"
)

// forEver is the time of a finalizer that is stuck.
const forEver = 1000 * time.Hour

func (h *ordinaryHistory) valid() bool { return len(h.Projects) > 0 }

func (h *ordinaryHistory) String() string {
	text := fmt.Sprintf("keeps addresses: %v, two replicas: %v\n%s\n", h.KeepsAddresses, h.TwoReplicas, compact(h.Projects))
	for _, e := range h.events() {
		text += fmt.Sprintln(e)
	}
	return text
}

// events returns all that happens, in the order of time.
func (h *ordinaryHistory) events() (all []workEvent) {
	for i, p := range h.Projects {
		all = append(all, p.events(i)...)
	}
	if h.Previews != nil {
		all = append(all, h.Previews.events()...)
	}
	for _, c := range h.Chores {
		all = append(all, workEvent{at: c.At, chore: c.Kind})
	}
	slices.SortStableFunc(all, func(a, b workEvent) int { return cmp.Compare(a.at, b.at) })
	return all
}

func generateOrdinary(seed uint64) *ordinaryHistory {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 12))}
	h := &ordinaryHistory{KeepsAddresses: g.chance(50), TwoReplicas: g.chance(15)}
	for _, host := range some(g, pick(g, 1, 1, 2), "shop."+parentZone, "api."+parentZone) {
		h.Projects = append(h.Projects, g.project(project{
			Host: host, IsInternal: g.chance(20), HasText: g.chance(25), Carrier: maybe(g, 25, pick(g, redirectRoute, controllerService)),
		}))
	}
	if g.chance(35) {
		h.Projects = h.Projects[1:]
		atApex := []project{{Host: parentZone}, {Host: parentZone, IsMail: true}, {Host: "*." + parentZone}}
		for _, p := range some(g, pick(g, 2, 3, 3), atApex...) {
			h.Projects = append(h.Projects, g.project(p))
		}
	}

	if g.chance(12) { // up to 100 a minute
		h.Previews = &previews{
			Batches: 3 + g.IntN(5), PerBatch: pick(g, 5, 10, 25), Every: g.seconds(15, 25, 50), Lifetime: g.seconds(45, 90, 600),
			CleanUp: g.seconds(0, 20, 120), OwnNamespaces: g.chance(40),
		}
	}

	events := h.events()
	for range g.IntN(4) { // a chore matters most shortly after a change
		at := pick(g, events...).at + g.seconds(0, 1, 5, 20, 40, 90)
		h.Chores = append(h.Chores, chore{at, pick(g, restartPod, restartPod, restartPod, editTTL, editHub, editRule)})
	}
	return h
}

func (g *generator) seconds(values ...int) time.Duration {
	return time.Duration(pick(g, values...)) * time.Second
}

// project completes a project. Long times are rare, because they cost the most real time.
func (g *generator) project(p project) project {
	p.IsRoute, p.HasTTL, p.Start = g.chance(30), g.chance(50), g.seconds(0, 0, 5, 40, 120)
	for range pick(g, 0, 1, 2, 2, 3, 4) {
		j := job{
			Task: pick(g, uninstallApp, reinstallApp, reinstallApp, replaceObject, splitHost, moveNamespace, moveNamespace, switchKind),
			Wait: g.seconds(0, 5, 20, 45, 90, 120),
			Gap:  g.seconds(0, 2, 10, 25, 45, 120), Delay: g.seconds(0, 0, 3, 20, 60),
			Finalizer: maybe(g, 30, pick(g, 10*time.Second, 2*time.Minute, forEver)), TextLag: g.seconds(-40, -5, 0, 0, 5, 90),
			DeleteFirst: g.chance(35), NewAddress: g.chance(50),
		}
		switch isFirst := len(p.Jobs) == 0; {
		case j.Task == splitHost || isFirst && g.chance(25):
			j = job{Wait: j.Wait, Task: splitHost, Guest: pick(g, equalGuest, internalGuest, unpublishedGuest)}
		case j.Task == reinstallApp && g.chance(4):
			j.Gap = pick(g, 12*time.Minute, 50*time.Minute, 65*time.Minute)
		case j.Task == replaceObject:
			j = job{Wait: j.Wait, Task: j.Task, Gap: g.seconds(0, 1, 5), Delay: g.seconds(0, 3, 20)}
		case !isFirst && p.Jobs[len(p.Jobs)-1].Task == moveNamespace && g.chance(40):
			j.Task, j.Wait = moveBack, cmp.Or(maybe(g, 10, 65*time.Minute), j.Wait)
		}
		p.Jobs = append(p.Jobs, j)
	}
	return p
}
