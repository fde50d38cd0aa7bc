package move_test

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/e2e/stack"
)

const defaultSeeds = 7

var (
	firstSeed = flag.Uint64("first", 1, "seed of the first scenario")
	seeds     = flag.Uint64("seeds", defaultSeeds, "number of scenarios; seven include all providers")
	clusters  = flag.Int("clusters", 1, "number of scenarios that run at a time, each with an API server")
	program   = flag.String("program", "", "path of the webhook's program; default: it is built from this checkout")
)

// property is what must be true in every scenario. Ownership records are not compared.
type property string

const (
	// Values, TTLs and properties stay the same in all zones.
	changesNothing property = "the move changes nothing"
	// After objects are changed, created and deleted, both copies are equal. Deletions are not delayed.
	namesFollow property = "names follow"
	// plan shows exactly the changes that then happen, with their properties.
	planIsTrue property = "the plan is true"
	// The old instances continue on our copy, and both copies stay equal.
	wayBack property = "there is a way back"
)

// maxRounds is the number of synchronizations after which both copies must be equal. A name that passes between instances needs several.
const maxRounds = 4

func TestTheConvertedReleasePublishesWhatExternalDNSDoes(t *testing.T) {
	var compared atomic.Uint64
	runScenarios(t, *seeds, generate, func(c *comparison) {
		c.compare()
		compared.Add(uint64(c.changes))
	})
	if compared.Load() == 0 {
		t.Error("no record has changed in any scenario")
	}
	t.Logf("%d changes of records were compared", compared.Load())
}

// runScenarios runs a test with the scenarios of a number of seeds.
func runScenarios(t *testing.T, count uint64, generate func(seed uint64) *scenario, test func(*comparison)) {
	t.Helper()
	webhook := *program
	if webhook == "" {
		webhook = stack.WebhookProgram(t)
	}

	var started atomic.Uint64
	var workers sync.WaitGroup
	for range *clusters {
		api := startCluster(t)
		workers.Go(func() {
			for {
				index := started.Add(1) - 1 // of the next scenario that no worker has taken
				if index >= count {
					return
				}
				seed := *firstSeed + index
				t.Run(fmt.Sprint(seed), func(t *testing.T) { test(&comparison{t: t, scenario: generate(seed), cluster: api, program: webhook}) })
			}
		})
	}
	workers.Wait()
}

// comparison is one run of a scenario.
type comparison struct {
	*scenario
	t       *testing.T
	cluster *cluster
	program string

	theirs, ours site // external-dns continues on the first, and the converted release on the second
	changes      int  // the number of records that were added or removed after the move

	// These fields are for the message about a failure.
	values, webhookLog string
	trace              strings.Builder
}

// compare publishes with external-dns, copies the zones, moves our copy to spokedns, changes the objects several times, and moves back.
func (c *comparison) compare() {
	c.theirs = newSite(c.t, c.scenario)
	c.publishExisting()
	c.publishHistory()
	c.ours = c.theirs.clone()
	r := c.convert()
	r.startProvider()
	planned := c.move(r)

	last := len(c.future) - 1
	for _, objects := range c.future[:last] {
		planned = c.followChange(r, objects, planned)
	}
	c.goBack(r, c.future[last])
}

// publishExisting writes the scenario's existing records. It uses an external-dns without a registry, which adds no ownership records.
func (c *comparison) publishExisting() {
	c.cluster.replace(c.t, dnsEndpoint("a", "existing", c.existing))
	visibilities := []string{public, private}
	if c.provider == "aws" || c.instances[0].visibility == anyVisibility {
		visibilities = []string{anyVisibility}
	}
	for _, visibility := range visibilities {
		if zoneNames(c.zones, visibility) != nil {
			flags := "--source=crd --registry=noop --policy=upsert-only " +
				"--managed-record-types=A --managed-record-types=TXT --managed-record-types=MX"
			c.synchronize(newerRelease, c.theirs, instance{visibility: visibility, flags: strings.Fields(flags)})
		}
	}
}

// publishHistory lets external-dns write the zones as they are before the move.
func (c *comparison) publishHistory() {
	for _, objects := range c.history {
		c.apply(objects)
		c.synchronize(c.scenario.release, c.theirs, c.instances...)
	}
	if len(recordsOf(c.theirs)) == 0 {
		c.fail(changesNothing, "external-dns has published nothing")
	}
}

// move follows the steps that convert has printed, checks that no record changes, and returns the plan.
func (c *comparison) move(r *release) plan {
	before := recordsOf(c.theirs)
	planned := r.plan()
	r.takeOver(changesNothing, stepForward)
	r.startWebhook()
	for round := 1; ; round++ {
		synchronized := r.synchronize()
		if strings.Contains(synchronized.stderr, "already up to date") {
			break
		}
		if round == maxRounds {
			c.fail(changesNothing, "each synchronization has changes or fails:\n%s", synchronized.stderr)
		}
	}
	if after := recordsOf(c.ours); !slices.Equal(before, after) {
		c.fail(changesNothing, "\nonly before: %v\nonly after: %v", onlyIn(before, after), onlyIn(after, before))
	}
	c.checkPlan(planned, before, before) // the plan must have no changes
	return planned
}

// followChange applies the next objects, and checks that both copies change alike and as planned. It returns this step's plan.
func (c *comparison) followChange(r *release, objects []object, previous plan) plan {
	check(c.t, r.webhook.Freeze()) // until SIGCONT, because it would publish new addresses before the plan is made
	c.apply(objects)
	before := recordsOf(c.ours)
	planned := r.plan()
	if planned.exceedsLimit() {
		planned = r.raiseLimit()
	}
	check(c.t, r.webhook.Signal(syscall.SIGCONT))

	c.checkOutcome(previous, planned)
	c.expectEqual(namesFollow, func() bool { return r.synchronize().status == 0 })
	after := recordsOf(c.ours)
	c.checkPlan(planned, before, after)
	c.changes += len(onlyIn(before, after)) + len(onlyIn(after, before))
	return planned
}

// goBack lets the old instances continue on our copy, as docs/migrate/external-dns.md says.
func (c *comparison) goBack(r *release, objects []object) {
	r.webhook.Stop()
	instances := slices.Clone(c.instances)
	r.takeOver(wayBack, stepBack)
	for i, in := range instances {
		if flags := r.flagsToGoBack(in); flags != nil {
			instances[i].ownership = flags
		}
	}
	if etcd, isEtcd := c.ours.(*etcdSite); isEtcd {
		etcd.deleteGuards() // external-dns would take these keys of the webhook for values
	}
	c.apply(objects)
	c.expectEqual(wayBack, func() bool {
		c.synchronize(c.scenario.release, c.ours, instances...)
		return true
	})
}

// expectEqual synchronizes both copies until they are equal, and the synchronization of ours has succeeded.
func (c *comparison) expectEqual(p property, synchronizeOurs func() bool) {
	for round := 1; ; round++ {
		c.synchronize(c.scenario.release, c.theirs, c.instances...)
		succeeded := synchronizeOurs()
		want, got := recordsOf(c.theirs), recordsOf(c.ours)
		if succeeded && slices.Equal(want, got) {
			return
		}
		if round == maxRounds {
			c.fail(p, "\nonly with external-dns: %v\nonly on our copy: %v", onlyIn(want, got), onlyIn(got, want))
		}
	}
}

func (c *comparison) apply(objects []object) {
	var manifests []*unstructured.Unstructured
	c.trace.WriteString("objects:\n")
	for _, o := range objects {
		manifests = append(manifests, o.manifest())
		fmt.Fprintln(&c.trace, " ", o)
	}
	c.cluster.replace(c.t, manifests...)
}

// synchronize runs one synchronization of each instance with its own provider.
func (c *comparison) synchronize(version string, at site, instances ...instance) {
	for _, in := range instances {
		a := at.access(in.visibility)
		c.externalDNS(version, slices.Concat(a.platform, a.env), slices.Concat(a.flags, in.flags, in.ownership))
	}
}

var loggedError = regexp.MustCompile(`level=(error|fatal).*\n`)

func (c *comparison) externalDNS(version string, env, args []string) result {
	args = append(args, "--once", "--kubeconfig="+c.cluster.Kubeconfig, "--metrics-address=127.0.0.1:0")
	path := must(stack.Tool("external-dns-" + version))(c.t)
	r := c.run(env, path, args...)
	const maxTracedErrors = 2
	for _, line := range loggedError.FindAllString(r.stderr, maxTracedErrors) {
		c.trace.WriteString(args[0] + ": " + line)
	}
	return r
}

// result is what a program has printed, and its exit status.
type result struct {
	stdout, stderr string
	status         int
}

// run runs a program with only these variables. It ends soon, so it needs neither a garbage collector nor a second thread.
func (c *comparison) run(env []string, program string, args ...string) result {
	ctx, cancel := context.WithTimeout(c.t.Context(), 2*stack.Patience)
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(slices.Clip(env), "GOGC=off", "GOMEMLIMIT=1GiB", "GOMAXPROCS=1")
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if err := cmd.Run(); cmd.ProcessState == nil { // it has not started; a failure after that is in the status
		c.t.Fatal(err)
	}
	return result{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

// fail ends a scenario with everything that is needed to understand it.
func (c *comparison) fail(p property, format string, args ...any) {
	c.t.Helper()
	log := ""
	if c.webhookLog != "" {
		log = stack.LastLines(c.webhookLog, 100)
	}
	c.t.Fatalf("%q is violated: %s\n%s%s\nvalues:\n%s\n%s", p, fmt.Sprintf(format, args...), c.scenario, &c.trace, c.values, log)
}
