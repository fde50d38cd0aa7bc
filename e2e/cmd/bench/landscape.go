package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/e2e/stack"
)

// landscapeResult is what TestClustersJoinWhileSomeAreBroken measures.
type landscapeResult struct {
	AllJoin, OneMoreJoins                       time.Duration
	StatusBytes                                 int
	ClusterRequests, EtcdRequests, Cores        float64
	ControllerMemory, EtcdMemory, CoreDNSMemory int
}

// landscape measures the center of two landscapes. It runs a test, because the fake clusters belong to the suite fleet. Both run at the
// same time, because each mostly waits for the half hour between two full checks.
func (b *bench) landscape(ctx context.Context) ([]row, error) {
	sizes := []int{max(b.nameCount/100, 2), max(b.nameCount/10, 3)}
	rows := make([]row, len(sizes))
	runs, ctx := errgroup.WithContext(ctx)
	for i, clusters := range sizes {
		runs.Go(func() error {
			result, err := b.runLandscape(ctx, clusters)
			rows[i] = result.row(clusters)
			return err
		})
	}
	return rows, runs.Wait()
}

func (b *bench) runLandscape(ctx context.Context, clusters int) (result landscapeResult, err error) {
	file := filepath.Join(b.stack.Dir, fmt.Sprint(clusters, ".json"))
	test := exec.CommandContext(ctx, "go", "test", "-count=1", "-timeout=2h", "-vet=off", "-v", "-run=^TestClustersJoinWhileSomeAreBroken$")
	test.Dir = filepath.Join(stack.Root(), "e2e", "fleet")
	test.Env = append(os.Environ(), fmt.Sprint("CLUSTERS=", clusters), "FIGURES="+file)
	if !b.isQuick {
		test.Env = append(test.Env, "INTERVALS=default")
	}
	test.Stdout, test.Stderr = b.progress, b.progress
	if err := test.Run(); err != nil {
		return result, err
	}
	content, err := os.ReadFile(file)
	err = cmp.Or(err, json.Unmarshal(content, &result))
	return result, err
}

func (l landscapeResult) row(clusters int) row {
	r := row{layout: columns, work: fmt.Sprint(clusters, " clusters"), ours: []cell{
		textCell("all join", "%.1f min", l.AllJoin.Minutes()),
		textCell("one more joins", "%.0f s", l.OneMoreJoins.Seconds()),
		textCell("requests a minute to a cluster", "%.1f", l.ClusterRequests),
		textCell("to etcd", "%.0f", l.EtcdRequests),
		textCell("cores", "%.3f", l.Cores),
		textCell("status", "%d kB", l.StatusBytes/1e3),
		textCell("corednsconfig, etcd, CoreDNS", "%d, %d, %d MB", l.ControllerMemory/1e6, l.EtcdMemory/1e6, l.CoreDNSMemory/1e6),
	}}
	r.targetWithin(40*time.Second, timeCell("one more joins", samples{l.OneMoreJoins})) // discovery alone varies by 10 s
	r.addTarget(l.Cores <= 0.3, fmt.Sprintf("%.3f", l.Cores), "≤ 0.3 cores")
	const chartLimit = 512 << 20
	r.addTarget(l.ControllerMemory <= chartLimit, fmt.Sprintf("%d MB", l.ControllerMemory/1e6), "corednsconfig ≤ the chart's memory limit")
	return r
}
