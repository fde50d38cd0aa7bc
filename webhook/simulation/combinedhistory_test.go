package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// combinedHistory is the input of a simulation with one combined target, to which a rule rewrites all names.
type combinedHistory struct {
	Target                        member
	Objects                       []ownAddress // each object requests one name; it exists throughout
	Labelled, TwoReplicas, Shared bool
	Steps                         []combinedStep
}

// member is a target with its own members.
type member struct {
	Kind    memberKind `shrink:"never"`
	Number  int        `shrink:"never"` // it is part of the target's name, and of its addresses
	Length  int        // of hostPart
	IsFixed bool       // hostPart has an address
	Members []member
}

type memberKind string

const (
	staticMember   memberKind = "static"
	checkedMember  memberKind = "checked"  // a static address with a check
	serviceMember  memberKind = "service"  // a Service with an address
	balancerMember memberKind = "balancer" // a Service with a host name
	lineMember     memberKind = "line"     // wanIP with IPv4
	dualLineMember memberKind = "dualline" // wanIP with IPv4, and a /56
	natMember      memberKind = "nat"
	ownMember      memberKind = "own" // resolve without a target
	firstMember    memberKind = "first"
	allMember      memberKind = "all"
	resolveMember  memberKind = "resolve"
	hostPartMember memberKind = "hostpart"
)

// ownAddress is the kind of address that an object has in its status.
type ownAddress string

const (
	mappedAddress   ownAddress = "mapped"   // an IPv4 address for which nat has a mapping
	unmappedAddress ownAddress = "unmapped" // an IPv4 address without a mapping
	bothFamilies    ownAddress = "dual"     // a mapped IPv4 address, and an IPv6 address
	ownHostName     ownAddress = "hostname"
)

// combinedStep is one event, and the time until the next one.
type combinedStep struct {
	Change  *sourceChange  `shrink:"whole"`
	Others  []sourceChange // they happen at the same time as Change
	Restart bool           // the leader restarts
	Reload  bool           // the view gets another TTL
	Outage  faultKind      // it lasts for this step, and begins before its change
	Wait    time.Duration
}

// sourceChange changes what a member without members depends on: a server, a Service, a ConfigMap or the answer to a lookup.
type sourceChange struct {
	Number    int
	Condition sourceCondition
	Moves     bool // the source gets new addresses
}

// ownHostSource is the number of the source that answers the objects' own host name.
const ownHostSource = 0

type sourceCondition string

const (
	works       sourceCondition = "works"
	isDown      sourceCondition = "down"        // the check fails, the Service has no address, or ipcontroller reports the line as down
	isDeleted   sourceCondition = "gone"        // the Service is deleted
	behindCGNAT sourceCondition = "cgnat"       // the line has an address that nobody can reach
	isUnknown   sourceCondition = "unknown"     // lookups fail, or the ConfigMap is deleted
	isMistyped  sourceCondition = "mistyped"    // an edit has given the check a port that never responds
	lacksPrefix sourceCondition = "prefix lost" // only the IPv4 address of the line is known
)

// isDead reports whether the webhook can know that nobody reaches the source.
func (c sourceCondition) isDead() bool { return c == isDown || c == isDeleted || c == behindCGNAT }

// source is the state of a source. Its generation increases with each move.
type source struct {
	condition  sourceCondition
	generation int
	wasDead    bool // it has been dead at some time
	wasUnknown bool
	// missedFailover means that a source has died after this one became unknown, so this one may have been unable to take over.
	missedFailover bool
	diedAt         time.Time
	diedTogether   bool // with another source, so its check may only just have begun to fail when that one was found dead
}

// sources has the sources that have changed, by their numbers. It is immutable.
type sources map[int]source

func (all sources) of(number int) source {
	if s, hasChanged := all[number]; hasChanged {
		return s
	}
	return source{condition: works}
}

func (all sources) after(c *sourceChange) sources {
	if c == nil {
		return all
	}
	s := all.of(c.Number)
	if s.condition == isMistyped && c.Condition != works { // the webhook cannot know that
		return all
	}
	s.condition, s.wasDead = c.Condition, s.wasDead || c.Condition.isDead()
	s.wasUnknown = s.wasUnknown || c.Condition == isUnknown || c.Condition == isMistyped
	if c.Moves {
		s.generation++
	}
	if c.Condition.isDead() {
		s.diedAt = time.Now()
	}
	next, detection := sources{}, combinedCheck().Every*time.Duration(combinedCheck().Failures)
	for number, other := range all {
		if number != c.Number && c.Condition.isDead() && time.Since(other.diedAt) < detection {
			s.diedTogether, other.diedTogether = true, true
		}
		other.missedFailover = other.missedFailover || other.wasUnknown && c.Condition.isDead()
		next[number] = other
	}
	next[c.Number] = s
	return next
}

// recovered returns the same sources, which all work.
func (all sources) recovered() sources {
	for number := range all {
		all = all.after(&sourceChange{Number: number, Condition: works})
	}
	return all
}

func (m member) name() string { return fmt.Sprint(m.Kind, m.Number) }

// flattened returns the member itself, and all members below it.
func (m member) flattened() []member {
	all := []member{m}
	for _, below := range m.Members {
		all = append(all, below.flattened()...)
	}
	return all
}

const mistypedPort = 433

// combinedCheck is the check of a checkedMember.
func combinedCheck() *tree.Check {
	return &tree.Check{TCP: 443, Every: 3 * time.Second, Failures: 2}
}

// target returns the settings of the member.
func (m member) target() tree.Target {
	var names []string
	for _, below := range m.Members {
		names = append(names, below.name())
	}
	only := strings.Join(names, "")
	nameServers := []string{lookupServer}
	return map[memberKind]tree.Target{
		staticMember:   {Static: []string{sourceIPv4(m.Number, 0)}},
		checkedMember:  {Static: []string{sourceIPv4(m.Number, 0)}, Check: combinedCheck()},
		serviceMember:  {Service: &tree.Object{Namespace: "infra", Name: m.name()}},
		balancerMember: {Service: &tree.Object{Namespace: "infra", Name: m.name()}},
		lineMember:     {WANIP: &tree.WANIP{Namespace: "infra", Name: m.name()}},
		dualLineMember: {WANIP: &tree.WANIP{Namespace: "infra", Name: m.name()}},
		natMember:      {NAT: map[string]string{"198.51.100.0/28": fmt.Sprintf("198.19.%d.0/28", m.Number)}},
		ownMember:      {Resolve: &tree.Resolve{NameServers: nameServers}},
		firstMember:    {First: names},
		allMember:      {All: names},
		resolveMember:  {Resolve: &tree.Resolve{Target: only, NameServers: nameServers}},
		hostPartMember: {HostPart: &tree.HostPart{Prefix: only, Length: m.Length, Address: map[bool]string{true: fixedHostPart}[m.IsFixed]}},
	}[m.Kind]
}

// combinedHost returns the name that an object requests. The first one is the apex, unless the target can be a CNAME.
func (h *combinedHistory) combinedHost(object int) string {
	if object == 0 && !h.Target.mayBeHostName() && !h.Shared {
		return parentZone
	}
	return fmt.Sprintf("app%d.%s", object, parentZone)
}

func (m member) mayBeHostName() bool {
	return m.Kind == balancerMember || m.Kind != resolveMember && slices.ContainsFunc(m.Members, member.mayBeHostName)
}

// asHistory returns the installation, the configuration and the objects.
func (h *combinedHistory) asHistory() *history {
	rule := policy.Rule{Action: policy.Rewrite, Target: h.Target.name()}
	if h.Shared {
		rule.Share = &policy.Share{Mode: policy.ShareAll}
	}
	plain := &history{
		Installation: installation{
			Sources: []string{"ingress"}, Owner: "spoke", TXTPrefix: "_owner-%{record_type}.", SlowInterval: true, MaxWait: 10 * time.Second,
			StateLease: true, Labelled: h.Labelled, TwoReplicas: h.TwoReplicas,
		},
		Config: configuration{
			Views:   []viewSettings{{Name: "public", TTL: 10 * time.Second, Rules: []policy.Rule{rule}}},
			Targets: tree.Targets{},
		},
	}
	for _, m := range h.Target.flattened() {
		plain.Config.Targets[m.name()] = m.target()
	}
	for i, own := range h.Objects {
		plain.Objects = append(plain.Objects, object{
			Name: fmt.Sprint("o", i), Kind: "ingress", Namespace: "a", Class: "nginx", Hosts: []string{h.combinedHost(i)}, Addresses: own.of(i),
		})
	}
	return plain
}

func (h *combinedHistory) valid() bool {
	lacksMembers := func(m member) bool {
		return len(m.Members) == 0 && slices.Contains([]memberKind{firstMember, allMember, resolveMember, hostPartMember}, m.Kind)
	}
	plain := h.asHistory()
	return !slices.ContainsFunc(h.Target.flattened(), lacksMembers) && plain.check(plain.Config) == nil
}

// String returns the history as steps that a person can follow.
func (h *combinedHistory) String() string {
	text := fmt.Sprintf("target: %s\nobjects: %v; labelled: %t; two replicas: %t; shared: %t\n",
		compact(h.Target), h.Objects, h.Labelled, h.TwoReplicas, h.Shared)
	for i, s := range h.Steps {
		text += fmt.Sprintf("step %d: %s\n", i+1, compact(s))
	}
	return text
}
