package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// spokesResult is what package manyspokes measures for one cloud.
type spokesResult struct {
	PeerRequests, Requests, Throttled int
	Ready, NewName, Repair            time.Duration
}

// spokes counts the requests of many spokes to the fakes of the clouds. It runs a test, because only tests have simulated time.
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
	)
	spokes := max(b.nameCount/scale, 1)
	names := namesPerSpoke * spokes
	changes := changesPerSpoke * spokes
	test := exec.CommandContext(ctx, "go", "test", "-count=1", "-timeout=1h", "-run=TestSpokesWithTheExamples",
		"./webhook/internal/simulation/manyspokes", "-args", "-results="+dir,
		"-period=1h", fmt.Sprint("-spokes=", spokes), fmt.Sprint("-names=", names), fmt.Sprint("-changes=", changes))
	test.Dir = stack.Root()
	test.Stdout = b.progress
	test.Stderr = b.progress
	if err := test.Run(); err != nil {
		return nil, err
	}

	var rows []row
	clouds := []struct{ test, name string }{{"aws", "Route 53"}, {"azure", "Azure"}, {"google", "Google"}}
	for _, cloud := range clouds {
		content, err := os.ReadFile(filepath.Join(dir, cloud.test+".json"))
		if err != nil {
			return nil, err
		}
		var result spokesResult
		if err := json.Unmarshal(content, &result); err != nil {
			return nil, err
		}
		rows = append(rows, result.row(fmt.Sprintf("%s: %d spokes, %d names, %d changes", cloud.name, spokes, names, changes)))
	}
	return rows, nil
}

func (s spokesResult) row(work string) row {
	share := 100 * float64(s.Requests) / float64(s.PeerRequests)
	r := row{section: manySpokes, work: work, ours: []cell{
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
