package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"time"

	"sigs.k8s.io/external-dns/provider"

	"github.com/spokedns/spokedns/e2e/stack"
)

// list measures how long external-dns's own client needs for the records of an unchanged zone, with their ownership records.
func (b *bench) list(ctx context.Context) ([]row, error) {
	r := row{work: fmt.Sprintf("the same %d names are listed again, without `/labels` in the webhook's URL", b.nameCount)}
	server, err := b.startBIND(ctx, zoneFile{name: hubZone, hosts: b.nameCount})
	if err != nil {
		return nil, err
	}
	w, err := b.stack.Webhook(ctx, stack.WebhookConfig{ConfigYAML: hubConfig(server.Addr, firstGeneration), Args: []string{"--no-kubernetes"}})
	if err != nil {
		return nil, err
	}
	body, err := stack.Get(ctx, http.DefaultClient, w.API+"/records")
	if err != nil {
		return nil, err
	}
	prepared := httptest.NewServer(&noopWebhook{body: []byte(body)})
	defer prepared.Close()

	var contenders []contender
	for name, url := range map[string]string{"prepared": prepared.URL, "spokedns": w.API} {
		client, err := webhookClient(ctx, url)
		if err != nil {
			return nil, err
		}
		contenders = append(contenders, contender{name: name, run: func(ctx context.Context) (time.Duration, error) {
			return listRepeatedly(ctx, client, recordsPerName*b.nameCount)
		}})
	}
	timings, err := b.interleave(ctx, r.work, contenders...)
	if err != nil {
		return nil, err
	}

	r.limits = []cell{timeCell("prepared bytes", timings["prepared"])}
	r.ours = []cell{timeCell("", timings["spokedns"])}
	r.targetMaxRatio(1.15, r.limits[0], r.ours[0])
	return []row{r}, nil
}

// listRepeatedly returns the average time of many lists, because the client collects garbage in only some of them.
func listRepeatedly(ctx context.Context, client provider.Provider, atLeast int) (time.Duration, error) {
	const times = 30
	start := time.Now()
	for range times {
		if err := listUpstream(ctx, client, atLeast); err != nil {
			return 0, err
		}
	}
	return time.Since(start) / times, nil
}
