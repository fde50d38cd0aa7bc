package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// spoke is everything the demo runs: a spoke's API server, the two DNS services, and between them
// external-dns with our webhook.
type spoke struct {
	*stack.Stack
	api              *stack.APIServer
	program          string
	public, internal dnsService
	webhook          *stack.Webhook
	dns              *stack.ExternalDNS
	processes        []*stack.Part // must run as long as the demo
	exits            chan error    // reports the first one that exits unexpectedly
}

// hubAndSpoke is the default scene.
func hubAndSpoke(dir string) (string, scene) {
	return "one external-dns, one webhook, two audiences", newSpoke(dir)
}

func newSpoke(dir string) *spoke {
	return &spoke{Stack: stack.New(dir), exits: make(chan error, 1)}
}

func (s *spoke) exited() <-chan error { return s.exits }

// start brings everything up, one visible step after the other.
func (s *spoke) start(ctx context.Context, out *screen) error {
	err := out.steps(ctx, []step{
		{"build the webhook from this checkout", s.build},
		{"kube-apiserver with RBAC: the spoke's cluster", s.startCluster},
		{"BIND: the public DNS of example.org", s.startPublic},
		{"etcd and CoreDNS: the internal DNS of example.org", s.startInternal},
		{"spokedns webhook: two views, its own read-only identity", s.startWebhook},
		{"external-dns v0.24", s.externalDNS(stack.ExternalDNSConfig{Sources: []string{"ingress", "service", "gateway-httproute"}})},
	})
	if err != nil {
		return err
	}
	go cloud{s.api.Dynamic}.run(ctx)
	s.watch(ctx)
	return nil
}

func (s *spoke) build(ctx context.Context) (err error) {
	s.program, err = stack.Program(ctx, "webhook")
	return err
}

func (s *spoke) startCluster(ctx context.Context) error {
	gatewayAPI, err := stack.GatewayAPICRDs("standard")
	if err != nil {
		return err
	}
	s.api, err = s.APIServer(ctx, stack.APIServerConfig{CRDs: []string{gatewayAPI}})
	return err
}

func (s *spoke) startWebhook(ctx context.Context) (err error) {
	config, err := rules(s.public.backend, s.internal.backend)
	if err != nil {
		return err
	}
	s.webhook, err = s.Webhook(ctx, stack.WebhookConfig{Cluster: s.api, Patient: true, ConfigYAML: config})
	return err
}

// externalDNS returns a step that starts external-dns for the spoke's cluster and webhook.
func (s *spoke) externalDNS(c stack.ExternalDNSConfig) func(context.Context) error {
	return func(ctx context.Context) (err error) {
		c.Version = "small"
		c.Owner = "demo"
		c.Cluster = s.api
		c.WebhookURL = s.webhook.Labelled
		s.dns, err = s.ExternalDNS(ctx, c)
		return err
	}
}

// watch reports the first process that exits while the demo runs.
func (s *spoke) watch(ctx context.Context, controllers ...*stack.Part) {
	for _, p := range slices.Concat(s.processes, controllers, []*stack.Part{s.api.Part, s.webhook.Part, s.dns.Part}) {
		go func() {
			select {
			case <-ctx.Done():
			case <-p.Done():
				select {
				case s.exits <- fmt.Errorf("%s exited:\n%s", p.Name, p.LogTail(10)):
				default: // another exit has been reported already
				}
			}
		}()
	}
}

// play deploys the samples, and shows the answers and the rules' decisions.
func (s *spoke) play(ctx context.Context, out *screen) (bool, error) {
	apply := func(manifests string) error { return s.api.ApplyYAML(ctx, manifests) }
	rows, err := deploySamples(ctx, out, s.public.addr, s.internal.addr, 30*time.Second, apply)
	if err != nil {
		return false, fmt.Errorf("%w\n%s\n%s", err, s.webhook.LogTail(10), s.dns.LogTail(10))
	}
	if err := addDecisions(ctx, s.webhook.API, rows); err != nil {
		return false, fmt.Errorf("fetch the decisions of the rules: %w", err)
	}
	return show(out, rows), nil
}

// row is an expectation with the actual answers.
type row struct {
	expectation
	decision               decision
	gotPublic, gotInternal []string
	correct                bool
}

// deploySamples deploys the samples and waits for the answers of both servers.
func deploySamples(
	ctx context.Context, out *screen, publicDNS, internalDNS string, within time.Duration, apply func(manifests string) error,
) (rows []row, err error) {
	err = out.step("apply the samples: 2 Ingresses, 2 Gateways, 2 routes, Service", func() error {
		manifests, err := samples()
		if err != nil {
			return err
		}
		return apply(manifests)
	})
	if err != nil {
		return nil, err
	}

	err = out.step("wait until all answers are correct", func() error {
		return stack.Eventually(ctx, within, func(ctx context.Context) (err error) {
			rows, err = queryBoth(ctx, publicDNS, internalDNS)
			if err == nil && slices.ContainsFunc(rows, func(r row) bool { return !r.correct }) {
				err = errWrongAnswer
			}
			return err
		})
	})
	if errors.Is(err, errWrongAnswer) { // wrong answers are shown, not hidden
		err = nil
	}
	return rows, err
}

// queryBoth queries both servers for every host.
func queryBoth(ctx context.Context, publicDNS, internalDNS string) ([]row, error) {
	var rows []row
	for _, e := range expectations() {
		public, err := stack.Query(ctx, publicDNS, e.host, e.typ)
		if err != nil {
			return nil, err
		}
		internal, err := stack.Query(ctx, internalDNS, e.host, e.typ)
		if err != nil {
			return nil, err
		}
		correct := slices.Equal(public, strings.Fields(e.public)) && slices.Equal(internal, strings.Fields(e.internal))
		rows = append(rows, row{expectation: e, gotPublic: public, gotInternal: internal, correct: correct})
	}
	return rows, nil
}

// printNextSteps prints commands to try.
func (s *spoke) printNextSteps(out *screen) {
	kubeconfig, _ := filepath.Abs(s.api.Kubeconfig)
	out.printf("  Everything runs until Ctrl-C. Publish a name of your own, and query the public DNS server for it:\n\n")
	create := fmt.Sprintf("kubectl --kubeconfig=%s create ingress hello --class=public --rule='hello.example.org/*=hello:80'", kubeconfig)
	out.printf("    %s\n", out.bold(create))
	out.printf("    %s\n\n", out.bold(fmt.Sprintf("dig @127.0.0.1 -p %s +short hello.example.org", s.public.port())))
	out.printf("  See the reasons for an answer, or all names on %s\n\n", out.bold(s.webhook.Status+"/"))
	out.printf("    %s\n\n", out.bold(fmt.Sprintf("%s explain hello.example.org --url=%s", s.program, s.webhook.Status)))
	out.printf("  Change a rule in %s, and first preview the result:\n\n", s.webhook.ConfigFile)
	out.printf("    %s\n\n", out.bold(fmt.Sprintf("%s plan --config=%s --kubeconfig=%s", s.program, s.webhook.ConfigFile, kubeconfig)))
	details := fmt.Sprintf("Internal DNS: port %s. Metrics of the webhook: %s/metrics. Logs and settings: %s",
		s.internal.port(), s.webhook.Status, s.Dir)
	out.printf("  %s\n", out.dim(details))
}
