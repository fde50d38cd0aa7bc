package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spokedns/spokedns/webhook/internal/commandline"
	"github.com/spokedns/spokedns/webhook/internal/server/diagnosis"
)

const (
	settlingTime  = 20 * time.Second // for an election and a synchronization
	leaderTimeout = 15 * time.Second
	maxReportSize = 16 << 20
)

// checkLeader returns what the running webhook reports. It waits for one that has just started, is publishing a change, or has not yet
// noticed that a zone is back. own are the results of the other checks.
func (d *doctor) checkLeader(ctx context.Context, own []result) []result {
	var found diagnosis.Report
	await(ctx, min(settlingTime, d.Timeout), func() bool {
		found = d.askLeader(ctx)
		return !found.Settling && !missesReadableZone(found.Checks, own)
	})
	return found.Checks
}

// missesReadableZone reports whether the leader does not use a zone that doctor could read.
func missesReadableZone(leader, own []result) bool {
	for _, reported := range leader {
		isZoneProblem := reported.Check == "zone" && reported.Status != passed
		if isZoneProblem && hasAccess(own, reported.View, reported.Zone) {
			return true
		}
	}
	return false
}

// hasAccess reports whether a zone has passed the check "access".
func hasAccess(results []result, viewName, zoneName string) bool {
	return slices.ContainsFunc(results, func(c result) bool {
		return c.Check == "access" && c.Status == passed && c.View == viewName && c.Zone == zoneName
	})
}

func (d *doctor) askLeader(ctx context.Context) diagnosis.Report {
	pages := d.URL
	if pages == "" && d.settings.Invocation.Config == commandline.ChartConfig {
		pages = d.localURL()
	}
	if pages == "" {
		return aboutLeader(skipped, "no running webhook is asked. Omit the configuration to check a release, or add --url", "")
	}
	found, err := requestReport(ctx, pages)
	// In the pod of helm test, no webhook listens.
	isTestPod := d.URL == "" && errors.Is(err, syscall.ECONNREFUSED)
	switch {
	case isTestPod:
		return d.askLeaseHolder(ctx)
	case err != nil:
		return aboutLeader(failed, "the webhook does not respond (alert SpokednsNotSynced): "+err.Error(), "check its address and its log")
	}
	return found
}

// askLeaseHolder asks the leader from another pod, such as that of helm test.
func (d *doctor) askLeaseHolder(ctx context.Context) diagnosis.Report {
	const askInPod = "run `spokedns doctor`, which checks the pods, and asks from inside"
	if d.cluster == nil || d.file.Server.Lease == "" {
		return aboutLeader(skipped, "the running webhook has no Lease with its address", askInPod)
	}
	address, err := d.cluster.LeaderAddress(ctx)
	if err != nil {
		missing := aboutLeader(failed, "no webhook leads (alert SpokednsNotSynced): "+err.Error(), askInPod)
		missing.Settling = true
		return missing
	}
	found, err := requestReport(ctx, "http://"+address)
	if err != nil { // a service mesh may not admit this pod
		return aboutLeader(warning, "the leader runs, but cannot be asked from here: "+err.Error(), askInPod)
	}
	return found
}

func aboutLeader(s status, message, fix string) diagnosis.Report {
	return diagnosis.Report{Checks: []result{{Status: s, Check: "leader", Message: message, Fix: fix}}}
}

// localURL returns the address of the web pages in this pod.
func (d *doctor) localURL() string {
	host, port, _ := net.SplitHostPort(cmp.Or(d.file.Server.PagesListen, d.file.Server.MetricsListen))
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return "http://" + net.JoinHostPort(host, port)
}

func requestReport(ctx context.Context, pages string) (found diagnosis.Report, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(pages, "/")+diagnosis.Path, nil)
	if err != nil || request.URL.Host == "" {
		return found, errors.New("its address must be like http://127.0.0.1:8080")
	}
	withoutProxy := &http.Client{Timeout: leaderTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := withoutProxy.Do(request)
	if failure, hasURL := errors.AsType[*url.Error](err); hasURL {
		err = failure.Err // omits the URL, because its path can be from the Lease, which not every user may read
	}
	if err != nil {
		return found, err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotFound {
		return aboutLeader(warning, "the running webhook is an older release, or has its pages at another port", "finish the upgrade"), nil
	}
	err = json.NewDecoder(io.LimitReader(response.Body, maxReportSize)).Decode(&found)
	if err != nil || len(found.Checks) == 0 {
		return found, fmt.Errorf("the response (%s) is not from a webhook", response.Status)
	}
	return found, nil
}
