package doctor

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/spokedns/spokedns/webhook/command/internal/pages"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/server/diagnosis"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

const settlingTime = 20 * time.Second // for an election and a synchronization

// awaitLeader returns what the running webhook reports. It waits for one that has just started, is publishing a change, or has not yet
// noticed that a zone is back. own are the results of the other checks.
func (d *doctor) awaitLeader(ctx context.Context, own []result) (found diagnosis.Report) {
	await(ctx, min(settlingTime, d.Timeout), func() bool {
		found = d.askLeader(ctx)
		return !found.Settling && !missesReadableZone(found.Checks, own)
	})
	return found
}

// withOwnChecks joins the report of the webhook and the checks of doctor. If both fail to use a zone, only the check remains, because it
// names the identity and has the advice for the error.
func withOwnChecks(judged, own []result) []result {
	judged = slices.DeleteFunc(judged, func(reported result) bool {
		i := slices.IndexFunc(own, func(c result) bool {
			isSameZone := c.View == reported.View && (c.Zone == "" || c.Zone == reported.Zone)
			isSameRequest := c.Check == "access" || c.Check == "write" && reported.Problem != "" && reported.Refusal == ""
			return isSameRequest && c.Status == failed && (isSameZone || reported.View == "")
		})
		if i < 0 || reported.Check != "zone" {
			return false
		}
		own[i].Problem, own[i].Hosts = cmp.Or(own[i].Problem, reported.Problem), append(own[i].Hosts, reported.Hosts...)
		own[i].AddAlerts(reported.Alerts...)
		return true
	})
	return append(judged, own...)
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
	address := d.URL
	if address == "" && d.isInPod() {
		address = d.localURL()
	}
	if address == "" {
		return aboutLeader(skipped, "the webhook is only simulated. Omit the configuration to check a release, or add --url", "")
	}
	found, err := pages.Diagnosis(ctx, address)
	// In the pod of helm test, no webhook listens.
	isTestPod := d.URL == "" && errors.Is(err, syscall.ECONNREFUSED)
	switch {
	case isTestPod:
		return d.askLeaseHolder(ctx)
	case err != nil:
		return aboutLeader(failed, "the webhook does not respond: "+err.Error(), "check its address and its log")
	}
	return found
}

// askLeaseHolder asks the leader from another pod, such as that of helm test.
func (d *doctor) askLeaseHolder(ctx context.Context) diagnosis.Report {
	const askInPod = "run `spokedns doctor`, which checks the pods, and asks from inside"
	if d.settings.Cluster == nil || d.file.Server.Lease == "" {
		return aboutLeader(skipped, "the running webhook has no Lease with its address", askInPod)
	}
	address, err := server.LeaderAddress(ctx, d.settings.Cluster, d.file.Server.Lease)
	if err != nil {
		missing := aboutLeader(failed, "no webhook leads: "+err.Error(), askInPod)
		missing.Settling = true
		return missing
	}
	found, err := pages.Diagnosis(ctx, "http://"+address)
	if err != nil { // a service mesh may not admit this pod
		return aboutLeader(warning, "the leader runs, but cannot be asked from here: "+err.Error(), askInPod)
	}
	return found
}

func aboutLeader(s status, message, fix string) diagnosis.Report {
	line := result{Status: s, Check: "leader", Message: message, Fix: fix}
	if s == failed {
		line.Alerts = []string{problem.ExternalDNSSilent.Definition().Alert}
	}
	return diagnosis.Report{Checks: []result{line}}
}

// localURL returns the address of the web pages in this pod.
func (d *doctor) localURL() string {
	host, port, _ := net.SplitHostPort(cmp.Or(d.file.Server.PagesListen, d.file.Server.MetricsListen))
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return "http://" + net.JoinHostPort(host, port)
}
