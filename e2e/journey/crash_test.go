package journey_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// manyHosts returns n endpoints with distinct names and addresses.
func manyHosts(s *site, n int) []*endpoint.Endpoint {
	all := make([]*endpoint.Endpoint, n)
	for i := range all {
		address := fmt.Sprintf("10.%d.%d.%d", 100+i/(256*256), i/256%256, i%256) // counts up from 10.100.0.0
		all[i] = record(s, fmt.Sprintf("h%06d", i), "A", address)
	}
	return all
}

// sampledNames is how many names of manyHosts a test queries.
const sampledNames = 40

// What awaitPublished can wait for.
const (
	anySample  = 1
	allSamples = sampledNames
)

// countPublished queries evenly spaced names of manyHosts, and returns how many of them resolve.
func (v server) countPublished(ctx context.Context, n int) (int, error) {
	arrived := 0
	for k := range sampledNames {
		index := k * (n - 1) / (sampledNames - 1) // from the first host to the last
		host := fmt.Sprintf("h%06d", index)
		got, err := stack.Query(ctx, v.addr, v.name(host), "A")
		if err != nil {
			return 0, err
		}
		arrived += len(got)
	}
	return arrived, nil
}

// awaitPublished waits until the wanted number of samples from n hosts resolve. It fails if no further name is
// published within the time. The total time is not limited, because it depends on the load of the machine.
func (v server) awaitPublished(n, wanted int, within time.Duration) {
	v.Helper()
	arrived := 0
	for arrived < wanted {
		before := arrived
		v.must(stack.Eventually(v.ctx, within, func(ctx context.Context) (err error) {
			arrived, err = v.countPublished(ctx, n)
			if err == nil && arrived <= before {
				err = fmt.Errorf("%d of %d samples have arrived", arrived, sampledNames)
			}
			return err
		}))
	}
}

// checkIncomplete checks that some sampled names are still missing, which shows that the apply was interrupted.
func (v server) checkIncomplete(n int) {
	v.Helper()
	arrived, err := v.countPublished(v.ctx, n)
	v.must(err)
	if arrived == sampledNames {
		v.Error("all names are published: the apply was not interrupted")
	}
}

// The webhook is killed during an apply, and external-dns stops too. The test restarts both, as Kubernetes would.
func TestApplyResumesAfterAWebhookCrash(t *testing.T) {
	t.Parallel()
	for _, svc := range dnsServices() {
		t.Run(svc.name, func(t *testing.T) {
			t.Parallel()
			const n = 20_000
			s := newFaultySite(t)
			dns := svc.in(s)
			config := stack.WebhookConfig{
				ConfigYAML: setup{views: []view{{name: "public", backend: svc.slowBackend(s), rules: "- action: keep"}}}.yaml(s),
			}
			s.startWebhook(config)
			c := stack.NewConnector(s, record(s, "before", "A", "10.1.0.1"))
			s.startExternalDNS(c.ExternalDNS())
			dns.answers("before", "A", "10.1.0.1")

			c.Serve(append(manyHosts(s, n), record(s, "before", "A", "10.1.0.1"))...)
			dns.awaitPublished(n, anySample, waitTimeout)
			s.webhook.Kill()
			s.dns.Stop()
			dns.checkIncomplete(n)
			dns.answersNow("before", "A", "10.1.0.1")

			config.APIPort = s.webhook.APIPort
			config.Name = "webhook-again"
			s.startWebhook(config)
			again := c.ExternalDNS()
			again.Name = "external-dns-again"
			s.startExternalDNS(again)
			dns.awaitPublished(n, allSamples, 2*time.Minute)
			s.settle()
			dns.answersNow("before", "A", "10.1.0.1")
		})
	}
}

func TestApplyResumesAfterADNSServerRestart(t *testing.T) {
	t.Parallel()
	const n = 20_000
	run := func(t *testing.T, s *site, own *ownServer) {
		s.startWebhook(stack.WebhookConfig{
			ConfigYAML: setup{views: []view{{name: "public", backend: own.slowBackend, rules: "- action: keep"}}}.yaml(s),
		})
		before := record(s, "before", "A", "10.1.0.1")
		c := stack.NewConnector(s, before)
		s.startExternalDNS(c.ExternalDNS())
		own.answers("before", "A", "10.1.0.1")

		c.Serve(append(manyHosts(s, n), before)...)
		own.awaitPublished(n, anySample, waitTimeout)
		own.stop()
		s.awaitErrors()
		own.restart()
		own.awaitPublished(n, allSamples, 2*time.Minute)
		own.answersNow("before", "A", "10.1.0.1")
		s.settle()
	}
	t.Run("BIND", func(t *testing.T) {
		t.Parallel()
		s := newFaultySite(t)
		run(t, s, s.ownBIND())
	})
	t.Run("etcd", func(t *testing.T) {
		t.Parallel()
		s := newFaultySite(t)
		run(t, s, s.ownEtcd(stack.EtcdConfig{}))
	})
}

// The link is so slow that 100,000 names take longer than external-dns's request timeout. The webhook must write a part of them and respond
// before the timeout. The next synchronization continues from there.
func TestLargeApplyIsSpreadOverSynchronizations(t *testing.T) {
	for _, svc := range dnsServices() {
		t.Run(svc.name, func(t *testing.T) {
			const n = 100_000
			s := newFaultySite(t)
			dns := svc.in(s)
			s.startWebhook(stack.WebhookConfig{
				ConfigYAML: setup{views: []view{{name: "public", backend: svc.slowBackend(s), rules: "- action: keep"}}}.yaml(s),
			})
			c := stack.NewConnector(s, manyHosts(s, n)...)
			s.startExternalDNS(c.ExternalDNS())
			dns.awaitPublished(n, allSamples, 5*time.Minute)
			s.checkRunning()
			s.settle()
			l := s.loops()
			if l.Errors == 0 {
				t.Error("one call was enough: the link is too fast to show anything")
			}
			t.Logf("100,000 names took %g calls, %g of them unfinished", l.Applies, l.Errors)
		})
	}
}
