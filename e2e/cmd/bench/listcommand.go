package main

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"time"
)

// listCommand measures `spokedns list` with a webhook that publishes a name for each Ingress. The stack has no kubelet, so kubectl exec is
// not included.
func (b *bench) listCommand(ctx context.Context) ([]row, error) {
	r := row{layout: comparison, work: fmt.Sprintf("spokedns list -A, %d names", b.nameCount)}
	c, err := b.startCluster(ctx)
	if err != nil {
		return nil, err
	}
	if err := b.createIngresses(ctx, c, b.nameCount); err != nil {
		return nil, err
	}
	in, err := b.install(ctx, c, c.webhook)
	if err != nil {
		return nil, err
	}
	defer in.stop()

	list := func(ctx context.Context) error {
		out, err := exec.CommandContext(ctx, c.webhook, "list", "-A", "--url="+in.webhook.Status).Output()
		if published := bytes.Count(out, []byte(" published ")); err == nil && published < b.nameCount {
			err = fmt.Errorf("%d names are listed as published, must be %d", published, b.nameCount)
		}
		return err
	}
	if err := poll(ctx, list); err != nil { // the names are pending until external-dns has read their records
		return nil, in.withLogs(err)
	}
	run := func(ctx context.Context) (time.Duration, error) { return elapsed(func() error { return list(ctx) }) }
	timings, err := b.interleave(ctx, r.work, contender{name: "spokedns", run: run})
	if err != nil {
		return nil, in.withLogs(err)
	}
	r.reason = "The time of `kubectl exec` is not included."
	r.ours = []cell{timeCell("", timings["spokedns"])}
	r.targetWithin(time.Second, r.ours[0])
	return []row{r}, nil
}
