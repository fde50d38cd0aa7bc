package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// fleetHistory is the input of a simulation of several clusters with the same zones. Like history, it is plain data.
//
// It has only Ingresses and fixed rules, and its writes are atomic and take no time. Package share tests ready pods and overlapping writes.
type fleetHistory struct {
	Settings fleetSettings
	Spokes   []spokeSettings
	Steps    []fleetStep
}

// fleetSettings are the same in all clusters.
type fleetSettings struct {
	Exclusive bool // names.exclusive
	Heartbeat bool
	Encrypted bool // ownership records are encrypted
	ToHub     bool // the public view rewrites names to the hub
	Labelled  bool // external-dns requests the records below /labels
	LowLimit  bool // the limit already blocks two deletions
	TXTPrefix string
}

// spokeSettings describe a cluster at the start.
type spokeSettings struct {
	Name             string `shrink:"never"`
	Namespace        string // the namespace of its objects; the default is "a"
	Cached           bool   // its backends list the zones from a cache
	StateLease       bool
	Elected          bool // its webhook only leads while it renews the Lease, like one of two replicas
	Latency, MaxWait time.Duration
	Stopped          bool
	Share            sharing // the setting share of its rules
	Apps             []app
}

// sharing is a value of the annotation webhook-share: true, false or a priority. It is "" if nothing is set.
type sharing string

// app is an Ingress. A cluster has at most one for each host.
type app struct {
	Host    string  `shrink:"never"`
	Class   string  // "": only the internal view publishes it
	Address string  // the type of its addresses, see addressesOf
	Share   sharing // the value of its annotation webhook-share
}

const (
	bothViews  = "both"
	onlyPublic = "public"
)

// fleetStep is an event in one cluster, and the time until the next one. Its parts happen in the order of the fields.
type fleetStep struct {
	In           string `shrink:"never"`
	Stop         bool
	Rebuild      bool // it stops, and is replaced by a cluster with the same owner ID and objects
	DeleteAll    bool
	Delete       string
	Put          *app
	LoadBalancer loadBalancerState
	Share        sharing // its rules are reloaded with this setting
	Disconnect   []int   // it cannot reach these DNS servers
	Pause        bool    // its external-dns stops, while its webhook continues
	LoseAPI      bool    // its API server is unreachable
	Reconnect    bool    // ends Disconnect, Pause and LoseAPI
	Start        bool
	TakeOver     *takeOver
	Copy         bool // a cluster with the same owner ID and some of its objects runs for a while
	Wait         time.Duration
}

// loadBalancerState is whether the Ingresses of a cluster have their addresses. In a step, "" changes nothing.
type loadBalancerState string

const (
	loadBalancerLost loadBalancerState = "lost"
	loadBalancerBack loadBalancerState = "back"
)

// takeOver is a run of the command takeover.
type takeOver struct {
	From              string `shrink:"never"`
	DeleteUnrequested bool
	Stopped           bool // passes --stopped, provided that the cluster From has really stopped
}

// spokeState is the state of a cluster between two steps. It is immutable.
type spokeState struct {
	since        time.Time
	stopped      bool
	paused       bool
	lacksAPI     bool
	loadBalancer loadBalancerState
	unlimited    bool  // the limit on deletions is off
	unreachable  []int // the numbers of the DNS servers that it cannot reach
	share        sharing
	apps         []app
}

func (s spokeSettings) initialState() spokeState {
	return spokeState{stopped: s.Stopped, share: s.Share, apps: s.Apps}
}

func (s spokeState) after(step fleetStep) spokeState {
	if step.Start {
		s.stopped = false
	} else if step.Stop || step.Rebuild {
		s.stopped = true
	}
	if step.Pause {
		s.paused = true
	} else if step.Reconnect {
		s.paused = false
	}
	s.lacksAPI = step.LoseAPI || s.lacksAPI && !step.Reconnect
	s.loadBalancer = cmp.Or(step.LoadBalancer, s.loadBalancer)

	s.apps = slices.DeleteFunc(slices.Clone(s.apps), func(a app) bool {
		isReplaced := step.Put != nil && a.Host == step.Put.Host
		return step.DeleteAll || a.Host == step.Delete || isReplaced
	})
	if step.Put != nil {
		s.apps = append(s.apps, *step.Put)
	}
	if step.Share != "" {
		s.share = step.Share
	}
	if step.Disconnect != nil || step.Reconnect {
		s.unreachable = step.Disconnect
	}
	return s
}

// isSilent reports whether the cluster cannot write all its heartbeats.
func (s spokeState) isSilent() bool { return s.stopped || len(s.unreachable) > 0 }

func (s spokeState) works() bool { return !s.isSilent() && !s.paused && !s.lacksAPI }

// valid reports whether a history that was shrunk can still run.
func (h *fleetHistory) valid() bool {
	exists := func(name string) bool {
		return slices.ContainsFunc(h.Spokes, func(s spokeSettings) bool { return s.Name == name })
	}
	namesMissingCluster := func(s fleetStep) bool {
		takesFromMissing := s.TakeOver != nil && !exists(s.TakeOver.From)
		return !exists(s.In) || takesFromMissing
	}
	return len(h.Spokes) > 0 && !slices.ContainsFunc(h.Steps, namesMissingCluster)
}

// hosts returns all host names that occur in the history.
func (h *fleetHistory) hosts() (all []string) {
	for _, s := range h.Spokes {
		for _, a := range s.Apps {
			all = append(all, a.Host)
		}
	}
	for _, s := range h.Steps {
		if s.Put != nil {
			all = append(all, s.Put.Host)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// String returns the history as steps that a person can follow.
func (h *fleetHistory) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "settings: %s\n", compact(h.Settings))
	for _, s := range h.Spokes {
		fmt.Fprintf(&b, "cluster: %s\n", compact(s))
	}
	for i, s := range h.Steps {
		fmt.Fprintf(&b, "step %d: %s\n", i+1, compact(s))
	}
	return b.String()
}
