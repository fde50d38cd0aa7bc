package stack

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"time"
)

// ExternalDNSConfig describes how one external-dns runs.
type ExternalDNSConfig struct {
	Name       string        // of the process and its log; default "external-dns-<Owner>"
	Version    string        // "v0.24" (the default), "v0.20", or a variant of v0.24 from e2e/scripts/build-tools: "small" or "full"
	Cluster    *APIServer    // the cluster whose objects it reads, with the permissions from its documentation
	Kubeconfig string        // instead of Cluster; empty for sources that need no cluster
	WebhookURL string        // where our webhook serves the protocol
	Provider   []string      // flags that name another provider than the webhook
	Sources    []string      // default ingress and service
	Namespace  string        // the only namespace it watches; empty for all
	Owner      string        // --txt-owner-id; default "e2e"
	Registry   string        // default "txt"
	TXTPrefix  string        // of ownership records; default "_owner-%{record_type}.", which suits every name, the zone's own included
	NoPrefix   bool          // ownership records have external-dns's default names
	Wildcard   string        // replaces * in the names of ownership records; default "any"
	Policy     string        // default "sync"
	Interval   time.Duration // between two synchronizations; default 900 ms, which results in one a second
	ExtraArgs  []string
}

// ExternalDNS is a running external-dns.
type ExternalDNS struct {
	*Part
	URL string // of /metrics and /healthz
}

// ExternalDNS starts the real external-dns with the webhook provider. It uses a short interval instead of --events, which has a fixed delay
// of five seconds. It returns when external-dns serves its metrics, which can be before the first synchronization.
func (s *Stack) ExternalDNS(ctx context.Context, c ExternalDNSConfig) (*ExternalDNS, error) {
	program, err := Tool("external-dns-" + cmp.Or(c.Version, "v0.24"))
	if err != nil {
		return nil, err
	}
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	if c.Cluster != nil {
		if c.Kubeconfig, err = c.Cluster.ExternalDNSIdentity(ctx); err != nil {
			return nil, err
		}
	}

	owner := cmp.Or(c.Owner, "e2e")
	address := fmt.Sprintf("127.0.0.1:%d", port)
	args := c.Provider
	if args == nil {
		args = []string{"--provider=webhook", "--webhook-provider-url=" + c.WebhookURL}
	}
	args = append(args,
		"--metrics-address="+address,
		"--registry="+cmp.Or(c.Registry, "txt"),
		"--txt-owner-id="+owner,
		"--policy="+cmp.Or(c.Policy, "sync"),
		"--interval="+cmp.Or(c.Interval, 900*time.Millisecond).String(),
	)
	if c.Version == "v0.20" {
		args = append(args, "--annotation-prefix=external-dns.alpha.kubernetes.io/")
	} else {
		args = append(args, "--annotation-prefix=external-dns.kubernetes.io/", "--enable-legacy-annotation-prefix")
	}
	if !c.NoPrefix {
		args = append(args,
			"--txt-prefix="+cmp.Or(c.TXTPrefix, "_owner-%{record_type}."),
			"--txt-wildcard-replacement="+cmp.Or(c.Wildcard, "any"),
		)
	}
	if c.Kubeconfig != "" {
		args = append(args, "--kubeconfig="+c.Kubeconfig)
	}
	if c.Namespace != "" {
		args = append(args, "--namespace="+c.Namespace)
	}

	sources := c.Sources
	if len(sources) == 0 {
		sources = []string{"ingress", "service"}
	}
	for _, source := range sources {
		args = append(args, "--source="+source)
	}

	e := &ExternalDNS{URL: "http://" + address}
	ready := AnswersOK(http.DefaultClient, "http://"+address+"/healthz")
	cmd := exec.Command(program, append(args, c.ExtraArgs...)...)
	e.Part, err = s.Start(ctx, cmp.Or(c.Name, "external-dns-"+owner), ready, cmd)
	if err != nil {
		return nil, err
	}
	return e, nil
}

// Loops contains external-dns's synchronization counters.
type Loops struct {
	Begun   float64 // synchronizations that requested the webhook's records
	Idle    float64 // synchronizations that planned no change
	Applies float64 // requests to apply changes
	Errors  float64 // requests of any kind the webhook answered with an error
}

// Loops reads the counters.
func (e *ExternalDNS) Loops(ctx context.Context) (Loops, error) {
	m, err := Scrape(ctx, e.URL+"/metrics")
	if err != nil {
		return Loops{}, err
	}
	const prefix = "external_dns_webhook_provider_"
	return Loops{
		Begun:   m.Sum(prefix + "records_requests_total"),
		Idle:    m.Sum("external_dns_controller_no_op_runs_total"),
		Applies: m.Sum(prefix + "applychanges_requests_total"),
		Errors: m.Sum(prefix+"records_errors_total") + m.Sum(prefix+"applychanges_errors_total") +
			m.Sum(prefix+"adjustendpoints_errors_total"),
	}, nil
}
