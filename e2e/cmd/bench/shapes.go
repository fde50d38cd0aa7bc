package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	// maxGrowth is how many times the time and the memory ten times the names may cost. For a new name, it is maxNewNameGrowth.
	maxGrowth, maxNewNameGrowth = 12, 2
	// A new name is at least this many times as fast as with external-dns. Among 10,000 names, the other two bounds apply.
	minNewNameSpeedup                = 5
	minUsualSpeedup, maxUsualNewName = 10, 50 * time.Millisecond
)

// shapeResult is what a solution needs for a cluster.
type shapeResult struct {
	firstSync, newName, newAddress samples
	plan, planOfFiles              cost
	memory                         float64 // the sum of the peaks of its processes, in MB
	cores, requestsPerMinute       float64 // during the changes
}

// allShapes measures each shape beside external-dns, at one size and at ten times that size.
func (b *bench) allShapes(ctx context.Context) (rows []row, _ error) {
	for _, s := range shapes() {
		large := b.nameCount * 3 / 10
		if s.changesPerSecond > 0 {
			large = b.nameCount
		}
		if len(b.shapes) > 0 && !slices.Contains(b.shapes, s.name) {
			continue
		}
		ofShape, err := b.measureSubject(ctx, b.stack.Dir, subject{s.name, func(b *bench, ctx context.Context) ([]row, error) {
			return b.measureShape(ctx, s, large/10, large)
		}})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.name, err)
		}
		rows = append(rows, ofShape...)
	}
	return rows, nil
}

func (b *bench) measureShape(ctx context.Context, s shape, sizes ...int) (rows []row, _ error) {
	c, err := b.startShapedCluster(ctx, s)
	if err != nil {
		return nil, err
	}
	var smaller *shapeResult
	for _, names := range sizes {
		if err := c.growTo(ctx, names); err != nil {
			return nil, err
		}
		peer, err := b.measureSolution(ctx, c, b.peer())
		if err != nil {
			return nil, err
		}
		ours, err := b.measureSolution(ctx, c, b.ours())
		if err != nil {
			return nil, err
		}
		if ours.planOfFiles, err = b.planOfFiles(ctx, c); err != nil {
			return nil, err
		}
		rows, smaller = append(rows, shapeRow(s, names, peer, ours, smaller)), ours
	}
	return rows, nil
}

// measureSolution measures several first synchronizations, and everything else after the last one.
func (b *bench) measureSolution(ctx context.Context, c *shapedCluster, p solution) (*shapeResult, error) {
	result := &shapeResult{}
	for turn := range b.slowRepeats() {
		isLast := turn == b.slowRepeats()-1
		if err := b.publishOnce(ctx, c, p, result, isLast); err != nil {
			return nil, fmt.Errorf("%s, %d names: %w", p.name, c.names, err)
		}
	}
	b.logf("  %s, %d names: %+v", p.name, c.names, *result)
	return result, nil
}

func (b *bench) publishOnce(ctx context.Context, c *shapedCluster, p solution, result *shapeResult, measuresAll bool) (err error) {
	var zones []zoneFile
	for _, name := range c.zones(c.names) {
		zones = append(zones, zoneFile{name: name})
	}
	var nameServers []string
	for range c.views {
		server, err := b.startBIND(ctx, zones...)
		if err != nil {
			return err
		}
		defer server.Stop()
		nameServers = append(nameServers, server.Addr)
	}

	var parts []*stack.Part
	start := func() (err error) {
		parts, err = p.start(ctx, c, nameServers)
		return err
	}
	err = result.firstSync.add(start, func() error { return c.awaitAll(ctx, nameServers) })
	if err == nil && measuresAll {
		err = b.measureChanges(ctx, c, nameServers, parts, result)
	}
	for _, part := range slices.DeleteFunc(parts, func(part *stack.Part) bool { return part == nil }) {
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, part.LogTail(5))
		}
		part.Stop()
	}
	if err != nil || !measuresAll {
		return err
	}
	plans, err := p.plans(ctx, c, nameServers)
	if err == nil {
		result.plan, err = runTogether(plans, noChanges, changesFound)
	}
	return err
}

// measureChanges measures new names and new addresses in turns, and what the processes need meanwhile.
func (b *bench) measureChanges(ctx context.Context, c *shapedCluster, nameServers []string, parts []*stack.Part, r *shapeResult) error {
	var pids []int
	for _, part := range parts {
		pids = append(pids, part.PID())
	}
	before, err := c.requests(ctx)
	if err != nil {
		return err
	}
	stop := c.changeSteadily(ctx)
	var added []*object
	cpu, took, err := cpuDuring(pids, func() error {
		for _, i := range rand.Perm(b.repeats) {
			created, changed := c.newObject(), c.requesters[rand.IntN(len(c.requesters))]
			added = append(added, created)
			if err := c.timeChange(ctx, &r.newName, spreadPause(i, b.repeats, time.Second), created, nameServers, c.create); err != nil {
				return err
			}
			changed.addressFrom.setAddress(randomAddress())
			write := func(ctx context.Context, o *object) error { return c.writeStatus(ctx, o.addressFrom) }
			if err := c.timeChange(ctx, &r.newAddress, spreadPause(i, b.repeats, time.Second), changed, nameServers, write); err != nil {
				return err
			}
		}
		return nil
	})
	after, requestsErr := c.requests(ctx)
	r.requestsPerMinute = (after - before) / took.Minutes()
	for i, pid := range pids {
		used, memoryErr := memoryOf(pid)
		r.memory, r.cores, err = r.memory+used.peak, r.cores+cpu[i].Seconds()/took.Seconds(), cmp.Or(err, memoryErr)
	}
	return cmp.Or(err, requestsErr, stop(), c.remove(ctx, added))
}

// timeChange adds the time from a change until all views answer it. Before that, it waits for one interval of external-dns and a part of
// the next one, so that the changes are spread evenly over that interval.
func (c *shapedCluster) timeChange(
	ctx context.Context, times *samples, pause time.Duration, o *object, nameServers []string, change func(context.Context, *object) error,
) error {
	if err := sleep.For(ctx, time.Second+pause); err != nil {
		return err
	}
	return times.add(func() error { return change(ctx, o) }, func() error { return awaitHost(ctx, nameServers, o, o.hosts[0]) })
}

// awaitAll waits until all views have about a hundred of the names, with their ownership records. More queries would take processor time
// from the solution.
func (c *shapedCluster) awaitAll(ctx context.Context, nameServers []string) error {
	for _, server := range nameServers {
		for range 100 / len(nameServers) {
			o := c.requesters[rand.IntN(len(c.requesters))]
			host := o.hosts[rand.IntN(len(o.hosts))]
			if err := cmp.Or(awaitHost(ctx, []string{server}, o, host), awaitOwner(ctx, server, host)); err != nil {
				return err
			}
		}
	}
	return nil
}

func awaitHost(ctx context.Context, nameServers []string, o *object, host string) error {
	for _, server := range nameServers {
		if err := awaitAddress(ctx, server, host, o.addressFrom.address); err != nil {
			return err
		}
	}
	return nil
}

// shapeRow returns the figures of spokedns, each above that of external-dns. smaller is the result for a tenth of the names, or nil.
func shapeRow(s shape, names int, peer, ours, smaller *shapeResult) row {
	r := row{layout: columns, work: fmt.Sprintf("%s, %d names", s.name, names)}
	compare := func(label string, bound float64, peer, ours samples) {
		ratio := peer.median().Seconds() / ours.median().Seconds()
		r.ours = append(r.ours, textCell(label, "%s / %s = %.1f ×", formatDuration(peer.median()), formatDuration(ours.median()), ratio))
		if bound > 0 {
			r.targetMinSpeedup(bound, timeCell("external-dns's "+label, peer), timeCell("", ours))
		}
	}
	compare("first sync", s.firstSyncBound, peer.firstSync, ours.firstSync)
	compare("new name", minNewNameSpeedup, peer.newName, ours.newName)
	compare("new address", 2, peer.newAddress, ours.newAddress)
	if s.changesPerSecond > 0 && names >= usualNames {
		r.targetMinSpeedup(minUsualSpeedup, timeCell("external-dns's new name", peer.newName), timeCell("", ours.newName))
		r.targetWithin(maxUsualNewName, timeCell("new name", ours.newName))
		r.addTarget(ours.cores < peer.cores, fmt.Sprintf("%.2f ×", ours.cores/peer.cores), "cores < external-dns's")
	}
	r.ours = append(r.ours,
		textCell("memory", "%.0f / %.0f MB", peer.memory, ours.memory),
		textCell("cores", "%.2f / %.2f", peer.cores, ours.cores),
		textCell("requests a minute", "%.0f / %.0f", peer.requestsPerMinute, ours.requestsPerMinute),
		textCell("plan", "%s / %s, %.0f / %.0f MB",
			formatDuration(peer.plan.time), formatDuration(ours.plan.time), peer.plan.memory, ours.plan.memory),
		textCell("plan of files", "%s, %.0f MB", formatDuration(ours.planOfFiles.time), ours.planOfFiles.memory))
	if smaller != nil {
		growth, small := 0.0, smaller.costs()
		for i, large := range ours.costs() {
			growth = max(growth, large/small[i])
		}
		r.addTarget(growth <= maxGrowth, fmt.Sprintf("%.1f ×", growth), "each time and memory ≤ %d × that for a tenth", maxGrowth)
		r.targetMaxRatio(maxNewNameGrowth, timeCell("a new name among a tenth", smaller.newName), timeCell("", ours.newName))
	}
	return r
}

func (r *shapeResult) costs() []float64 {
	return []float64{
		r.firstSync.median().Seconds(), r.newName.median().Seconds(), r.newAddress.median().Seconds(), r.memory,
		r.plan.time.Seconds(), r.plan.memory, r.planOfFiles.time.Seconds(), r.planOfFiles.memory,
	}
}
