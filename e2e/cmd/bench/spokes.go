package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/e2e/stack"
)

// spokesResult is what package manyspokes measures for one cloud.
type spokesResult struct {
	PeerRequests, Requests, Throttled int
	Ready, NewName, Repair            time.Duration
}

// spokes counts the requests of many spokes to the fakes of the clouds. It runs tests, because only tests have simulated time.
func (b *bench) spokes(ctx context.Context) ([]row, error) {
	dir, err := os.MkdirTemp("", "spokedns-spokes-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	const (
		scale           = 250 // the default of -n results in 40 spokes
		namesPerSpoke   = 125
		changesPerSpoke = 5
		zonesPerSpoke   = 5
	)
	spokes := max(b.nameCount/scale, 1)
	names := namesPerSpoke * spokes
	changes := changesPerSpoke * spokes
	zones := zonesPerSpoke * spokes
	type service struct{ test, name string }
	clouds := []service{{"aws", "Route 53"}, {"azure", "Azure"}, {"google", "Google"}}
	run := func(folder, tests string, flags ...string) error {
		args := []string{"test", "-count=1", "-vet=off", "-timeout=1h", "-run=" + tests, ".", "-args", "-results=" + dir}
		test := exec.CommandContext(ctx, "go", append(args, flags...)...)
		test.Dir, test.Env = filepath.Join(stack.Root(), folder), append(os.Environ(), "GOGC=400")
		test.Stdout, test.Stderr = b.progress, b.progress
		return test.Run()
	}
	simulate := func(tests string) error {
		return run("webhook/simulation/manyspokes", tests, "-period=1h", fmt.Sprint("-spokes=", spokes),
			fmt.Sprint("-names=", names), fmt.Sprint("-changes=", changes), fmt.Sprint("-zones=", zones))
	}
	// A simulation uses one core. Cloudflare's provider runs in real time, so it runs alone.
	var simulations errgroup.Group
	err = simulate("^(TestOneIdleSpoke|TestOneRejectedRecord|TestManyZones)$")
	for _, cloud := range clouds {
		simulations.Go(func() error { return simulate("^TestSpokesWithTheDefaults$/^" + cloud.test + "$") })
	}
	if err := errors.Join(err, simulations.Wait(), run("e2e/backends", "^TestANewNameInALargeZoneAtCloudflare$")); err != nil {
		return nil, err
	}

	var errs []error
	read := func(name string) (result spokesResult) {
		content, err := os.ReadFile(filepath.Join(dir, name+".json"))
		errs = append(errs, cmp.Or(err, json.Unmarshal(content, &result)))
		return result
	}
	var rows []row
	for _, s := range slices.Concat(clouds, []service{{"gandi", "Gandi"}, {"chain", "chain"}}) {
		rows = append(rows, read("idle-"+s.test).oneSpokeRow(s.name+": one idle spoke", 100))
	}
	rows = append(rows, read("cloudflare").oneSpokeRow("Cloudflare: 4,000 records, only a new name", 100))
	rows = append(rows, read("zones").oneSpokeRow(fmt.Sprintf("Route 53: one spoke, %d zones, 60 new names", zones), 20))
	for _, cloud := range clouds {
		many := read(cloud.test)
		rows = append(rows,
			many.row(fmt.Sprintf("%s: %d spokes, %d names, %d changes", cloud.name, spokes, names, changes)),
			read("rejected-"+cloud.test).rejectedRow(cloud.name+": one spoke, one rejected record"))
	}
	return rows, errors.Join(errs...)
}

// share returns our requests as a percentage of the peer's.
func (s spokesResult) share() float64 { return 100 * float64(s.Requests) / float64(s.PeerRequests) }

// requestsRow returns a row whose target is at most a percentage of the peer's requests.
func (s spokesResult) requestsRow(work string, percent float64) row {
	share := s.share()
	r := row{layout: columns, work: work, ours: []cell{
		textCell("requests of the peer", "%d", s.PeerRequests), textCell("requests", "%d, or %.1f %%", s.Requests, share),
	}}
	r.addTarget(share <= percent, fmt.Sprintf("%.1f %%", share), "≤ %.0f %% of the peer's requests", percent)
	return r
}

func (s spokesResult) rejectedRow(work string) row {
	r := s.requestsRow(work, 100)
	r.ours = append(r.ours, textCell("a new name", "–"), textCell("the start", "–"))
	return r
}

func (s spokesResult) oneSpokeRow(work string, percent float64) row {
	r := s.requestsRow(work, percent)
	r.ours = append(r.ours, textCell("a new name", "%.1f s", s.NewName.Seconds()), textCell("the start", "%.0f s", s.Ready.Seconds()))
	r.targetWithin(15*time.Second, timeCell("a new name", samples{s.NewName}))
	r.targetWithin(3*time.Minute, timeCell("the start", samples{s.Ready}))
	return r
}

func (s spokesResult) row(work string) row {
	share := s.share()
	r := row{layout: columns, work: work, ours: []cell{
		textCell("requests of the peer", "%d", s.PeerRequests),
		textCell("requests", "%d, or %.1f %%", s.Requests, share),
		textCell("throttled", "%d", s.Throttled),
		textCell("a new name", "%.1f s", s.NewName.Seconds()),
		textCell("the start", "%.0f s", s.Ready.Seconds()),
		textCell("a repair", "%.1f min", s.Repair.Minutes()),
	}}
	r.addTarget(share <= 10, fmt.Sprintf("%.1f %%", share), "≤ 10 %% of the peer's requests")
	r.addTarget(s.Throttled == 0, fmt.Sprint(s.Throttled), "no request is throttled")
	r.targetWithin(15*time.Second, timeCell("a new name", samples{s.NewName}))
	r.targetWithin(10*time.Minute, timeCell("the start", samples{s.Ready}))
	r.targetWithin(20*time.Minute, timeCell("a repair", samples{s.Repair}))
	return r
}
