package move_test

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// plan is the output of `spokedns plan`.
type plan struct {
	Views []struct {
		Name  string
		Names []plannedName
	}
}

type plannedName struct {
	Host, Action, Why string
	Before, After     []plannedRecord
}

type plannedRecord struct {
	Type, SetID string
	TTL         int
	Values      []string
	Properties  map[string]string
}

// plan runs the plan command from the steps that convert has printed.
func (r *release) plan() (p plan) {
	planned := r.runPrinted(stepForward, "plan", "--output=json", "--all")[0] // convert prints one such command
	if err := json.Unmarshal([]byte(planned.stdout), &p); err != nil {
		r.fail(planIsTrue, "plan has failed: %s", planned.stderr)
	}
	return p
}

type viewAndHost = [2]string

// names returns the names that a plan has, by view and host.
func (p plan) names() map[viewAndHost]plannedName {
	all := map[viewAndHost]plannedName{}
	for _, v := range p.Views {
		for _, n := range v.Names {
			all[viewAndHost{v.Name, n.Host}] = n
		}
	}
	return all
}

// exceedsLimit reports whether a plan says that the limit on deletions must be raised.
func (p plan) exceedsLimit() bool {
	for _, n := range p.names() {
		if strings.Contains(n.Why, "rails.maxDeleteShare") {
			return true
		}
	}
	return false
}

// raiseLimit replaces the webhook by one without a limit on deletions, and returns its plan.
func (r *release) raiseLimit() plan {
	r.webhook.Kill()
	r.render(withoutDelays + ",config.rails.maxDeleteShare=1")
	planned := r.plan()
	r.startWebhook()
	return planned
}

// about returns what a plan says about a host in all views.
func (p plan) about(host string) []plannedName {
	all := slices.Collect(maps.Values(p.names()))
	return slices.DeleteFunc(all, func(n plannedName) bool { return n.Host != host })
}

func (n plannedName) changes() bool {
	return n.Action == "create" || n.Action == "change" || n.Action == "delete"
}

// checkPlan checks that exactly the planned names have changed at the service, and that they have the planned values.
func (c *comparison) checkPlan(p plan, before, after []record) {
	var planned, changed []string
	for _, r := range slices.Concat(onlyIn(before, after), onlyIn(after, before)) {
		changed = append(changed, r.name)
	}
	for _, n := range p.names() {
		if !n.changes() {
			continue
		}
		planned = append(planned, n.Host)
		if !slices.Contains(changed, n.Host) {
			c.fail(planIsTrue, "this has not happened: %+v", n)
		}
		c.checkPlannedRecordsExist(n, after)
	}
	for _, host := range changed {
		if !slices.Contains(planned, host) {
			c.fail(planIsTrue, "the change of %s was not planned: %+v", host, p.about(host))
		}
	}
}

// checkPlannedRecordsExist checks that the service has the first value of each record set that is planned for a name.
func (c *comparison) checkPlannedRecordsExist(n plannedName, after []record) {
	for _, set := range n.After {
		isPlanned := func(r record) bool {
			return r.name == n.Host && r.typ == set.Type && strings.HasSuffix(set.Values[0], r.value)
		}
		if !slices.ContainsFunc(after, isPlanned) {
			c.fail(planIsTrue, "%s lacks the planned record %+v", n.Host, set)
		}
	}
}

// checkOutcome checks that a later plan finds the records that an earlier one has announced, with their TTLs and properties.
func (c *comparison) checkOutcome(earlier, later plan) {
	laterNames := later.names()
	for key, name := range earlier.names() {
		laterName, exists := laterNames[key]
		if !exists {
			continue
		}
		announced, found := name.After, laterName.Before
		fillInDefaultTTLs(announced, found)
		if name.changes() && !reflect.DeepEqual(announced, found) {
			c.fail(planIsTrue, "%s was planned as %+v, but has %+v", key, announced, found)
		}
	}
}

// fillInDefaultTTLs copies the found TTL to each announced record that has none, because the service chooses the TTL of such a record.
func fillInDefaultTTLs(announced, found []plannedRecord) {
	for i := range min(len(announced), len(found)) {
		if announced[i].TTL == 0 {
			announced[i].TTL = found[i].TTL
		}
	}
}
