package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/config"
)

// intentHistory is the third kind of history: users change their objects and rules, and nothing fails. Its steps say what the users
// mean, so the expectations follow from the history alone, also after it was shrunk.
//
// Each name has one object, and the webhook sees each step before the next one.
type intentHistory struct {
	Installation installation
	Rails        config.Rails `shrink:"never"`
	Rewrites     bool         // the public view has the address of the target hub, and not those of the objects
	ListsPublic  bool         // the public view lists its hosts, and not those that it drops
	Exclusive    bool         // names.exclusive
	Workloads    []workload   // at the start
	Steps        []intent
}

// workload is an object with one host, which no other object requests.
type workload struct {
	Name        string `shrink:"never"`
	Kind        string `shrink:"never"`
	Namespace   string `shrink:"never"`
	DualStack   bool
	ServiceType string // "": LoadBalancer
	HiddenBy    hiding // never byHostList, which belongs to the configuration
	Deleted     bool
	Renamed     bool // it has its second host
	Readdressed bool // it has its second address, or its second Gateway
	Filtered    bool // --label-filter excludes it
	Addressless bool // its load balancer has no address, or its Gateway rejects it
	Paused      bool
}

// hiding is a way to make a name internal.
type hiding string

const (
	byLabel      hiding = "label"
	byClass      hiding = "class" // kinds without a class get the label
	byAnnotation hiding = "annotation"
	byHostList   hiding = "rule"
)

// mistake is an edit of the configuration that looks wrong. Its author either reverts it, or has meant it and confirms its removals.
type mistake string

const (
	mistypedRule   mistake = "a typing error in the public rule"
	privateTarget  mistake = "a private address in the public target"
	mistypedFilter mistake = "a typing error in --label-filter"
)

// intent is one thing that a user does, and the time until the next one.
type intent struct {
	Action    action `shrink:"never"`
	Value     string `shrink:"never"` // the argument of an action that has one
	Workloads []string
	Wait      time.Duration // if the action changes something, the run waits at least for the webhook's reaction
}

type action string

const (
	deleteObjects  action = "delete"
	applyObjects   action = "create"
	makeInternal   action = "make internal by" // the value is a hiding
	makePublic     action = "make public"
	readdress      action = "give another address to"
	rename         action = "give another host to"
	moveObjects    action = "move to namespace"
	setServiceType action = "set the type"
	filterOut      action = "filter out"
	filterIn       action = "stop filtering out"
	removeAddress  action = "remove the address of"
	returnAddress  action = "return the address of"
	pause          action = "pause"
	resume         action = "resume"
	moveHub        action = "give the target another address"
	makeMistake    action = "edit the configuration:" // the value is a mistake
	revertMistake  action = "revert the wrong edit"
	restartLeader  action = "restart the leader"
	confirm        action = "confirm" // the value is a namespace, or "" for all
)

// spec is what the users have specified between two steps. It is immutable.
type spec struct {
	workloads   []workload
	hiddenHosts []string // the hosts that are hidden byHostList
	hasMovedHub bool
	mistake     mistake
}

// specs returns the spec at the start, and after each step.
func (h *intentHistory) specs() []spec {
	all := []spec{{workloads: h.Workloads}}
	for i, step := range h.Steps {
		all = append(all, all[i].after(step))
	}
	return all
}

func (s spec) after(step intent) spec {
	s.workloads = slices.Clone(s.workloads)
	s.hiddenHosts = slices.Clone(s.hiddenHosts)
	switch step.Action {
	case moveHub:
		s.hasMovedHub = !s.hasMovedHub
	case makeMistake:
		s.mistake = cmp.Or(s.mistake, mistake(step.Value))
	case revertMistake:
		s.mistake = ""
	}
	for i, w := range s.workloads {
		canChange := !w.Deleted || step.Action == applyObjects
		if canChange && slices.Contains(step.Workloads, w.Name) {
			s.change(&s.workloads[i], step)
		}
	}
	return s
}

// change applies a step to one of its workloads.
func (s *spec) change(w *workload, step intent) {
	switch step.Action {
	case deleteObjects, applyObjects:
		w.Deleted = step.Action == deleteObjects
	case makeInternal:
		if hiding(step.Value) != byHostList {
			w.HiddenBy = hiding(step.Value)
		} else if !slices.Contains(s.hiddenHosts, w.host()) {
			s.hiddenHosts = append(s.hiddenHosts, w.host())
		}
	case makePublic:
		w.HiddenBy = ""
		s.hiddenHosts = slices.DeleteFunc(s.hiddenHosts, func(host string) bool { return host == w.host() })
	case readdress:
		w.Readdressed = !w.Readdressed
	case rename:
		w.Renamed = !w.Renamed
	case moveObjects:
		w.Namespace = step.Value
	case setServiceType:
		if w.Kind == "service" {
			w.ServiceType = strings.TrimPrefix(step.Value, "LoadBalancer")
		}
	case filterOut, filterIn:
		w.Filtered = step.Action == filterOut
	case removeAddress, returnAddress:
		w.Addressless = step.Action == removeAddress
	case pause, resume:
		w.Paused = step.Action == pause
	}
}

// hosts returns the first and the second host of a workload.
func (w workload) hosts() []string {
	return []string{w.Name + "." + parentZone, w.Name + "-preview." + parentZone}
}

func (w workload) host() string {
	if w.Renamed {
		return w.hosts()[1]
	}
	return w.hosts()[0]
}

// lacksAddress reports whether a workload waits for an address or a Gateway. The addresses in a spec cannot be lost.
func (w workload) lacksAddress() bool { return w.Addressless && w.Kind != "crd" && w.ServiceType == "" }

// requester returns the object that requests a host.
func (s spec) requester(host string) (_ workload, exists bool) {
	i := slices.IndexFunc(s.workloads, func(w workload) bool { return !w.Deleted && w.host() == host })
	if i < 0 {
		return workload{}, false
	}
	return s.workloads[i], true
}

func (s spec) isInternal(w workload) bool {
	return w.HiddenBy != "" || slices.Contains(s.hiddenHosts, w.host())
}

// hosts returns all host names that can occur in the history.
func (h *intentHistory) hosts() (all []string) {
	for _, w := range h.Workloads {
		all = append(all, w.hosts()...)
	}
	return all
}

// valid reports whether a history that was shrunk can still run.
func (h *intentHistory) valid() bool {
	lacksSource := func(w workload) bool { return !slices.Contains(h.Installation.Sources, claim.Source(w.Kind)) }
	isInvalid := func(s spec) bool {
		lacksTarget := s.mistake == privateTarget && !h.Rewrites
		return lacksTarget || h.base(s).check(h.configuration(s)) != nil
	}
	return len(h.Workloads) > 0 && !slices.ContainsFunc(h.Workloads, lacksSource) && !slices.ContainsFunc(h.specs(), isInvalid)
}

// String returns the history as steps that a person can follow.
func (h *intentHistory) String() string {
	var b strings.Builder
	start := h.specs()[0]
	fmt.Fprintf(&b, "installation: %s\nconfiguration: %s\n", compact(h.base(start).Installation), compact(h.configuration(start)))
	for _, w := range h.Workloads {
		fmt.Fprintf(&b, "at the start: %s\n", compact(w))
	}
	for i, step := range h.Steps {
		fmt.Fprintf(&b, "step %d: %s\n", i+1, step)
	}
	return b.String()
}

func (step intent) String() string {
	text := strings.Join(strings.Fields(string(step.Action)+" "+step.Value+" "+strings.Join(step.Workloads, ", ")), " ")
	if step.Wait > 0 {
		text += "; wait " + step.Wait.String()
	}
	return text
}
